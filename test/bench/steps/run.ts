/**
 * npm run bench:steps [-- --record]
 *
 * Counts the wake-ups and the read and write system calls of three members with mutual TLS, when
 * idle and in the Kubernetes profile at 1,000 nodes, and compares them with budgets.json.
 */
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { EtcdctlCluster } from '../../support/etcdctl-cluster.ts';
import { scratchDirectory, serverBinary } from '../../support/paths.ts';
import { killChildren } from '../../support/process.ts';
import { sleep } from '../../../node/src/foundation/platform/testing/waiting.ts';
import { buildGenerators, startLoad } from '../lib/generator.ts';
import { STEPS, stepsDuring, type Steps } from './counters.ts';

const BUDGETS_FILE = join(import.meta.dirname, 'budgets.json');
const TOLERANCE = 1.15;
/** For counts near zero. */
const SLACK = 0.5;
/** 124 writes per second. */
const PROFILE = ['--nodes', '1000', '--pods-per-second', '4', '--warm-up', '5000'];
const WRITES = 2_480;
const CONNECTIONS = 30;
/** Startup work has ended by then. */
const SETTLE_MS = 15_000;
/**
 * A member can make one burst of hundreds of calls in its first minute, so the median period
 * counts.
 */
const IDLE = { periods: 7, seconds: 4 } as const;

type Counts = Record<string, Steps>;

async function idleSteps(pids: readonly number[]): Promise<Steps> {
  const periods: Steps[] = [];
  while (periods.length < IDLE.periods)
    periods.push(
      await stepsDuring(pids, () => sleep(IDLE.seconds * 1000).then(() => IDLE.seconds)),
    );
  return periods.sort((a, b) => a.writes - b.writes)[IDLE.periods >> 1]!;
}

async function measure(cluster: EtcdctlCluster): Promise<Counts> {
  const pids = cluster.members.map((member) => member.pid);
  await sleep(SETTLE_MS);
  const idle = await idleSteps(pids);
  const load = await startLoad(cluster, 'kubernetes-profile', CONNECTIONS, WRITES, PROFILE);
  const write = await stepsDuring(pids, async () => (await load.work()).operations);
  await load.end();
  return { 'idle second': idle, write };
}

/** Prints each count, and returns the number that exceed their budgets. */
function report(counts: Counts, budgets: Counts): number {
  let failed = 0;
  for (const [unit, steps] of Object.entries(counts)) {
    for (const step of STEPS) {
      const budget = budgets[unit]?.[step] ?? 0;
      const isOver = steps[step] > budget * TOLERANCE + SLACK;
      if (isOver) failed++;
      const verdict = isOver ? 'FAIL' : 'ok  ';
      console.log(`${verdict} ${step} per member and ${unit}: ${steps[step]} (budget ${budget})`);
    }
  }
  console.log(`${Object.keys(counts).length * STEPS.length - failed} passed, ${failed} failed`);
  return failed;
}

const { values } = parseArgs({ options: { record: { type: 'boolean' } } });
await buildGenerators();
const directory = scratchDirectory('steps');
try {
  const cluster = await EtcdctlCluster.start({ binary: serverBinary, members: 3, directory });
  const counts = await measure(cluster).finally(() => cluster.stop());
  if (values.record) writeFileSync(BUDGETS_FILE, `${JSON.stringify(counts, undefined, 2)}\n`);
  const budgets = JSON.parse(readFileSync(BUDGETS_FILE, 'utf8')) as Counts; // written above
  if (report(counts, budgets) > 0) process.exitCode = 1;
} finally {
  await killChildren();
  rmSync(directory, { recursive: true, force: true });
}
