// Whatever a member keeps of a request must be a copy. A view would keep a whole network buffer, or
// Node's buffer pool, alive.
import { mkdtempSync, rmSync } from 'node:fs';
import { connect, type ClientHttp2Session } from 'node:http2';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { SILENT_LOGGER } from '../../../node/src/foundation/base/index.ts';
import { freePorts } from '../../../node/src/foundation/platform/testing/ports.ts';
import { eventually } from '../../../node/src/foundation/platform/testing/waiting.ts';
import { buildConfig } from '../../../node/src/store/server-flags/index.ts';
import { startMember, type RunningMember } from '../../../node/src/store/server/start-member.ts';
import * as rpc from '../../../node/src/foundation/wire/gen/rpc.ts';
import { ElectionService } from '../../../node/src/foundation/wire/gen/v3election.ts';
import { LockService } from '../../../node/src/foundation/wire/gen/v3lock.ts';
import { encode, type Method } from '../../../node/src/foundation/wire/index.ts';

const ROUNDS = 5;
const COUNT = 20;
/** A network buffer and the pool have 64 KiB each. */
const MAX_BYTES_EACH = 16 * 1024;

const directory = mkdtempSync(join(tmpdir(), 'binnacle-retained-'));
let running: RunningMember;
let url: string;
const sessions: ClientHttp2Session[] = [];

beforeAll(async () => {
  const [client, peer] = (await freePorts(2)).map((port) => `http://127.0.0.1:${port}`);
  const flags = {
    'data-dir': join(directory, 'data'),
    'listen-client-urls': client!,
    'advertise-client-urls': client!,
    'listen-peer-urls': peer!,
    'unsafe-no-fsync': 'true',
    'audit-log-path': join(directory, 'audit.log'),
    'bcrypt-cost': '4',
    'snapshot-count': '10',
    'snapshot-catchup-entries': '1',
  };
  const onFatal = (error: unknown) => expect.fail(String(error));
  const config = buildConfig(new Map(Object.entries(flags)));
  running = await startMember(config, SILENT_LOGGER, { onFatal, onRemoved() {} });
  await eventually('the member serves', () => running.isServing);
  url = client!;
  sessions.push(connect(url));
});

afterAll(async () => {
  for (const session of sessions) session.destroy();
  await running.stop();
  rmSync(directory, { recursive: true });
});

/** Resolves when the call has ended, which a stream or a waiting call never does. */
function send<Req>(method: Method<Req, unknown>, request: Partial<Req>, session = sessions[0]!) {
  const message = encode(method.request, method.request.create(request));
  const frame = Buffer.alloc(5 + message.length);
  frame.writeUInt32BE(message.length, 1);
  frame.set(message, 5);
  const headers = { ':method': 'POST', ':path': method.path, 'content-type': 'application/grpc' };
  const stream = session.request(headers).on('error', () => {});
  if (method.kind === 'bidiStream') stream.write(frame);
  else stream.end(frame);
  return new Promise((resolve) => stream.resume().on('close', resolve));
}

/** Fills the network buffer of the request before it, and makes Node start a new pool. */
async function pad(): Promise<void> {
  const compare = [rpc.Compare.create({ key: Buffer.alloc(1), value: Buffer.alloc(50_000) })];
  await send(rpc.KVService.txn, { compare });
  for (let bytes = 0; bytes < Buffer.poolSize; bytes += 1024) Buffer.allocUnsafe(1024);
}

async function bufferBytes(): Promise<number> {
  setFlagsFromString('--expose-gc');
  const collect = runInNewContext('gc') as () => void;
  // Buffers are freed in the background, after the collection that finds them.
  for (let round = 0; round < 3; round++) await sleep(30).then(() => collect());
  return process.memoryUsage().arrayBuffers;
}

let leases = 0n;
async function lease(): Promise<bigint> {
  await send(rpc.LeaseService.leaseGrant, { id: ++leases, ttl: 600 });
  return leases;
}

let logins = 0;
async function enableAuthentication(): Promise<void> {
  const { userAdd, roleAdd, userGrantRole, authEnable } = rpc.AuthService;
  for (let i = 0; i < ROUNDS * COUNT; i++) await send(userAdd, { name: `u${i}`, password: 'p' });
  await send(userAdd, { name: 'root', password: 'p' });
  await send(roleAdd, { name: 'root' });
  await send(userGrantRole, { user: 'root', role: 'root' });
  await send(authEnable, {});
}

type Use = (name: Buffer) => Promise<unknown> | void;
const USES: Record<string, Use> = {
  'a key prefix': (key) => void send(rpc.KVService.range, { key }),
  'a connection in the audit log': (key) => {
    sessions.push(connect(url));
    return send(rpc.KVService.range, { key: key.subarray(0, 1) }, sessions.at(-1));
  },
  'a watcher': (key) =>
    void send(rpc.WatchService.watch, { createRequest: rpc.WatchCreateRequest.create({ key }) }),
  'an observer of an election': (name) => void send(ElectionService.observe, { name }),
  'a call that waits for a lock': async (name) => {
    await send(LockService.lock, { name, lease: await lease() });
    void send(LockService.lock, { name, lease: await lease() });
  },
  'a candidate': async (name) => {
    await send(ElectionService.campaign, { name, lease: await lease() });
    void send(ElectionService.campaign, { name, value: name, lease: await lease() });
  },
  // This comes last, because the other calls carry no token.
  'a verified password': async () => {
    if (logins === 0) await enableAuthentication();
    await send(rpc.AuthService.authenticate, { name: `u${logins++}`, password: 'p' });
  },
};

test.each(Object.entries(USES))('%s keeps no large buffer alive', async (kind, use) => {
  const growths: number[] = [];
  let before = await bufferBytes();
  for (let round = 0; round < ROUNDS; round++) {
    for (let i = 0; i < COUNT; i++) {
      await use(Buffer.from(`/${kind.replaceAll(' ', '-')}-${round}-${i}/name/x`));
      await pad();
    }
    const after = await bufferBytes();
    growths.push(after - before);
    before = after;
  }
  // The median ignores the buffers that background work allocates and frees now and then.
  const median = growths.sort((a, b) => a - b)[Math.floor(ROUNDS / 2)];
  expect(median).toBeLessThan(COUNT * MAX_BYTES_EACH);
});
