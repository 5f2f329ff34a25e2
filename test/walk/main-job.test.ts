// A new user's first session, with real processes: start three members, write, read, watch, lose
// the leader, stop, and restart. Edge cases are tested in node/src/tools/local and
// test/integration.
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { Client, compare, op } from '../../node/src/foundation/client/index.ts';
import { freePortRange } from '../../node/src/foundation/platform/testing/ports.ts';

const BINNACLE = fileURLToPath(new URL('../../node/bin/binnacle', import.meta.url));
const STEP = { timeout: 300_000 };

interface Status {
  readonly endpoints: string[];
  readonly caFile: string;
  readonly certFile: string;
  readonly keyFile: string;
  readonly members: { readonly role: string; readonly pid: number }[];
}

let directory: string;
const run = async (...args: string[]): Promise<string> =>
  (await promisify(execFile)(BINNACLE, args, { cwd: directory })).stdout;
const readStatus = async (): Promise<Status> =>
  JSON.parse(await run('up', '--status', '--json')) as Status;

function clientOf({ endpoints, caFile, certFile, keyFile }: Status): Client {
  return new Client({ endpoints, tls: { caFile, certFile, keyFile } });
}

beforeAll(async () => {
  directory = mkdtempSync(join(tmpdir(), 'binnacle walk ü '));
  const clientPort = await freePortRange(22);
  const local = `local: { clientPort: ${clientPort}, peerPort: ${clientPort + 1} }`;
  writeFileSync(join(directory, 'cluster.yaml'), `members: 3\n${local}\n`);
}, STEP.timeout);
afterAll(async () => {
  await run('up', '--stop');
  rmSync(directory, { recursive: true });
}, STEP.timeout);

it('starts, and serves etcd’s API under mutual TLS', STEP, async () => {
  expect(await run('up', '--detach')).toContain('export ETCDCTL_ENDPOINTS=https://');
  const client = clientOf(await readStatus());
  const { header } = await client.put('greeting', 'hello');
  const watch = client.watch('jobs/', { prefix: true, startRevision: header.revision });
  const { succeeded } = await client
    .txn()
    .if(compare.value('greeting', '=', 'hello'))
    .thenDo(op.put('jobs/1', 'mine'))
    .commit();
  expect(succeeded).toBe(true);
  for await (const { events } of watch) {
    expect(events.map(({ type, kv }) => [type, kv.keyText(), kv.text()])).toEqual([
      ['put', 'jobs/1', 'mine'],
    ]);
    break;
  }
  client.close();
});

it('goes on without its leader', STEP, async () => {
  const status = await readStatus();
  process.kill(status.members.find(({ role }) => role === 'leader')!.pid, 'SIGKILL');
  const client = clientOf(status);
  // A write in flight through the leader may fail, and only the caller knows whether it is safe to
  // retry.
  await vi.waitFor(() => client.put('greeting', 'good day'), { timeout: 120_000 });
  expect((await client.get('greeting'))?.text()).toBe('good day');
  client.close();
});

it('stops, and finds its data again', STEP, async () => {
  expect(await run('up', '--stop')).toContain('Stopped.');
  await run('up', '--detach');
  const client = clientOf(await readStatus());
  expect((await client.get('greeting'))?.text()).toBe('good day');
  client.close();
});
