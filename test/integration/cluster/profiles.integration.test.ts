// Profiles a member under load and reads the results with `go tool pprof`.
import { execFile, spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { utf8FromText } from '../../../node/src/foundation/base/index.ts';
import { KVService } from '../../../node/src/foundation/wire/gen/rpc.ts';
import { Caller } from '../../support/caller.ts';
import { startCluster, type TestCluster } from '../../support/cluster.ts';

const run = promisify(execFile);
const hasGo = spawnSync('go', ['version']).status === 0;
if (!hasGo) console.log(`skipped: go is not installed, and so there is no go tool pprof`);

/** pprof saves a copy of each profile that it fetches. */
const directory = mkdtempSync(join(tmpdir(), 'binnacle-pprof-'));
let cluster: TestCluster;
beforeAll(async () => {
  cluster = await startCluster({ flags: ['--enable-pprof'] });
});
afterAll(async () => {
  await cluster.stop();
  rmSync(directory, { recursive: true, force: true });
});

async function pprof(...args: string[]): Promise<string> {
  const env = { ...process.env, PPROF_TMPDIR: directory };
  const { stdout } = await run('go', ['tool', 'pprof', ...args], { env });
  return stdout;
}

const url = (name: string): string => `${cluster.member(0).clientUrl}/debug/pprof/${name}`;

/** Writes until `work` is done. */
async function underLoad<T>(work: Promise<T>): Promise<T> {
  const caller = new Caller(cluster.member(0).clientUrl);
  let isDone = false;
  const done = work.finally(() => (isDone = true));
  const request = { key: utf8FromText('key'), value: new Uint8Array(100) };
  const write = async (): Promise<void> => {
    while (!isDone) await caller.unary(KVService.put, request);
  };
  await Promise.all([done, ...Array.from({ length: 20 }, write)]).finally(() => caller.close());
  return done;
}

test.skipIf(!hasGo)('the CPU profile names source functions', { timeout: 300_000 }, async () => {
  const saved = join(directory, 'cpu.pb.gz');
  await underLoad(pprof('-proto', '-output', saved, '-seconds', '1', url('profile')));
  const all = await pprof('-top', '-nodecount=1000', saved);
  expect(all).toMatch(/^Type: cpu$/m);
  expect(all).toMatch(/ \w+ (member|raft|h2|mvcc)\/[\w-]+\.ts:\d+$/m);
  expect(all).not.toContain('(idle)');
});

test.skipIf(!hasGo)(
  'the heap profile names the allocating functions',
  { timeout: 300_000 },
  async () => {
    const heap = await pprof('-top', '-cum', url('heap'));
    expect(heap).toMatch(/^Type: inuse_space$/m);
    expect(heap).toMatch(/\d+\.?\d*[kM]B .* [\w-]+ [\w-]+\/[\w-]+\.ts:\d+$/m);
  },
);

test('an unsupported profile returns 404 with a reason', async () => {
  const response = await fetch(url('goroutine'));
  expect(response.status).toBe(404);
  expect(await response.text()).toContain('unknown profile "goroutine"');
  expect(await cluster.get(cluster.member(0), '/debug/pprof/')).toContain('heap');
});
