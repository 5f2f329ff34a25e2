/**
 * npm run bench:contention [-- --releases [--only REGEXP]]
 *
 * Ten processes increment one key, first with the STM of etcd's Go client and then with
 * `client.transaction`. It fails if a process of the second kind starves.
 *
 * With --releases, it compares the client with the last two releases instead, for five minutes.
 */
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { Client } from '../../../node/src/foundation/client/index.ts';
import { startCluster } from '../../support/cluster.ts';
import { run } from '../../support/process.ts';
import { buildGenerators, loadBinary } from '../lib/generator.ts';
import { compareWithReleases } from './releases.ts';

const PROCESSES = 10;
const SECONDS = 15;
/** Of the average number of commits per process. */
const SMALLEST_SHARE = 0.25;

interface Result {
  readonly operations: number;
  readonly maxMs: number;
}

async function measure(name: string, [command = '', ...words]: readonly string[]) {
  const key = name.replace(/\W/g, '');
  const flags = ['--endpoints', cluster.endpoints.join(','), '--counter', key];
  const load = ['--processes', `${PROCESSES}`, '--seconds', `${SECONDS}`];
  const results = await Promise.all(
    Array.from({ length: PROCESSES }, async () => {
      const args = [...words, ...flags, ...load];
      const { code, stdout, stderr } = await run(command, args, { timeoutMs: 600_000 });
      if (code !== 0) throw new Error(`${name} failed: ${stderr}`);
      return JSON.parse(stdout) as Result;
    }),
  );
  const counts = results.map(({ operations }) => operations);
  const commits = counts.reduce((sum, count) => sum + count);
  using client = new Client({ endpoints: cluster.endpoints });
  const stored = Number((await client.get(key))?.text());
  if (stored !== commits) throw new Error(`${name}: ${commits} commits, but the key is ${stored}`);
  const share = Math.min(...counts) / (commits / PROCESSES);
  const slowestMs = Math.round(Math.max(...results.map(({ maxMs }) => maxMs)));
  console.log(
    `${name}: ${Math.round(commits / SECONDS)} commits per second, slowest call ${slowestMs} ms, smallest share ${share.toFixed(2)} of the average`,
  );
  return { commits, share };
}

async function checkFairness(): Promise<void> {
  await buildGenerators();
  const go = await measure("Go's STM", [loadBinary, 'counter']);
  const own = await measure('transaction', [
    process.execPath,
    join(import.meta.dirname, 'counter.ts'),
  ]);
  console.log(`ratio of commits to Go's STM: ${(own.commits / go.commits).toFixed(2)}`);
  const isFair = own.share >= SMALLEST_SHARE;
  console.log(isFair ? '1 passed, 0 failed' : '0 passed, 1 failed');
  process.exitCode = isFair ? 0 : 1;
}

const { values } = parseArgs({
  options: { releases: { type: 'boolean' }, only: { type: 'string', default: '' } },
});
const cluster = await startCluster();
try {
  if (values.releases) await compareWithReleases(cluster.endpoints[0]!, new RegExp(values.only));
  else await checkFairness();
} finally {
  await cluster.stop();
}
