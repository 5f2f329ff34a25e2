/** Loads that ask one member for more memory than its cgroup has. */
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { connect, type ClientHttp2Session, type ClientHttp2Stream } from 'node:http2';
import { createSecureContext } from 'node:tls';
import { sleep } from '../../../node/src/foundation/platform/testing/waiting.ts';
import { grpcMessage } from '../../../node/src/store/rpc/testing/raw-client.ts';
import * as rpc from '../../../node/src/foundation/wire/gen/rpc.ts';
import { encode, type Codec } from '../../../node/src/foundation/wire/index.ts';
import { EtcdctlCluster } from '../../support/etcdctl-cluster.ts';
import { scratchDirectory } from '../../support/paths.ts';
import { limitMemory } from './cgroups.ts';

const MIB = 1024 * 1024;
const VALUE = Buffer.alloc(1_000_000, 'x');
const LIST = { key: Buffer.from('list/'), rangeEnd: Buffer.from('list0') };
const { put, range } = rpc.KVService;

/** Each client has a TLS connection. Readers list 5 MB, and writers put 1 MB. */
export const MEMORY_LOADS = [
  { name: 'memory-watchers', watchers: 3300, stalled: 200, readers: 0, writers: 150 },
  { name: 'memory-mixed', watchers: 0, stalled: 40, readers: 200, writers: 400 },
];

export interface MemoryOutcome {
  readonly isKilled: boolean;
  readonly failures: readonly string[];
  /** Without file pages, which the kernel can reclaim. */
  readonly peakMib: number;
  readonly bystanderMaxMs: number;
}

function call<T>(
  session: ClientHttp2Session,
  { path, request }: { path: string; request: Codec<T> },
  fields: Partial<T>,
): ClientHttp2Stream {
  return session
    .request({ ':method': 'POST', ':path': path, 'content-type': 'application/grpc' })
    .on('error', () => {})
    .end(grpcMessage(encode(request, request.create(fields))));
}

/** Resolves with the error, or with '' on success. */
const errorOf = (stream: ClientHttp2Stream) =>
  new Promise<string>((resolve) => {
    const onHeaders = ({ 'grpc-status': status, 'grpc-message': text }: Record<string, unknown>) =>
      status !== undefined && resolve(status === '0' ? '' : String(text));
    stream.resume().on('response', onHeaders).on('trailers', onHeaders);
    stream.on('close', () => resolve(`closed with code ${stream.rstCode}`));
  });

export async function measureMemory(
  binary: string,
  load: (typeof MEMORY_LOADS)[number],
): Promise<MemoryOutcome> {
  await using cleanup = new AsyncDisposableStack();
  const hosts = [{ address: '127.0.0.1', command: cleanup.use(limitMemory(512 * MIB)).command }];
  const directory = scratchDirectory(load.name);
  const cluster = await EtcdctlCluster.start({ binary, directory, members: 1, hosts });
  const member = cleanup.adopt(cluster.member(0), (one) => one.kill());
  const { caFile, certFile, keyFile } = cluster.clientTls!;
  const [ca, cert, key] = [caFile, certFile, keyFile].map((path) => readFileSync(path));
  const secureContext = createSecureContext({ ca, cert, key });
  const dial = async (count: number, use?: (session: ClientHttp2Session) => Promise<unknown>) => {
    const sessions: ClientHttp2Session[] = [];
    while (sessions.length < count) {
      const session = connect(member.clientUrl, { secureContext }).on('error', () => {});
      sessions.push(cleanup.adopt(session, (one) => one.destroy()));
      await once(session, 'remoteSettings');
      await use?.(session);
    }
    return sessions;
  };
  const errors: string[] = [];
  let peakMib = 0;
  let bystanderMaxMs = 0;
  let isOver = false;
  try {
    const bystander = (await dial(1))[0]!;
    const write = async (session: ClientHttp2Session, name: string, value = VALUE) =>
      errors.push(await errorOf(call(session, put, { key: Buffer.from(name), value })));
    for (let i = 0; i < 5; i++) await write(bystander, `list/${i}`);
    const createRequest = rpc.WatchCreateRequest.create({ key: Buffer.from('watched') });
    const watch = (one: ClientHttp2Session) =>
      once(call(one, rpc.WatchService.watch, { createRequest }), 'data');
    const watchers = await dial(load.watchers, watch);
    const readers = await dial(load.readers);
    const writers = await dial(load.writers);
    for (const one of await dial(load.stalled)) call(one, range, LIST);
    void Promise.allSettled([
      ...readers.map(async (one) => errors.push(await errorOf(call(one, range, LIST)))),
      ...writers.map((one, i) => write(one, `written/${i}`)),
      write(bystander, 'watched', VALUE.subarray(0, 10_000)),
    ]).then(() => (isOver = true));
    for (; !isOver; await sleep(50)) {
      const beganMs = performance.now();
      await write(bystander, 'bystander', VALUE.subarray(0, 10_000));
      bystanderMaxMs = Math.max(bystanderMaxMs, performance.now() - beganMs);
      const status = readFileSync(`/proc/${member.pid}/status`, 'utf8');
      peakMib = Math.max(peakMib, Number(/RssAnon:\s*(\d+)/.exec(status)?.[1] ?? 0) / 1024);
    }
    if (watchers.some(({ destroyed }) => destroyed)) errors.push('a watcher was disconnected');
  } catch (error) {
    errors.push(String(error));
  }
  // A killed process is reported after its connections have closed.
  await sleep(1000);
  const failures = [...new Set(errors)].filter(Boolean);
  return { isKilled: !member.isRunning, failures, peakMib, bystanderMaxMs };
}
