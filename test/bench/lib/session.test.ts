import { expect, test } from 'vitest';
import { Session, type SessionOptions } from './session.ts';
import { FAILED } from './statistics.ts';
import type { Row } from './table.ts';
import type { Dataset, Workload } from './workload.ts';

const unused = (): Promise<never> => Promise.reject(new Error('not used'));
const dataset: Dataset = { title: 'large', checkSpace: () => undefined, open: unused };
const MEASURED = { operations: 1 };

const workload = (name: string, over: Partial<Workload> = {}): Workload => ({
  name,
  group: 'put',
  members: 1,
  tls: false,
  short: false,
  run: unused,
  ...over,
});

/** Each measurement takes a second. `broken` lists the steps that fail. */
async function simulate(
  workloads: readonly Workload[],
  options: Partial<SessionOptions>,
  broken: readonly string[] = [],
) {
  const [steps, saved]: [string[], (readonly Row[])[]] = [[], []];
  let elapsedMs = 0;
  let opened = 0;
  let closed = 0;
  const session = new Session({
    rounds: 1,
    longRounds: 1,
    limitMs: Infinity,
    earlier: [],
    elapsedMs: () => elapsedMs,
    save: (rows) => saved.push(structuredClone(rows)),
    log: () => undefined,
    open: async (_, server) => {
      if (broken.includes(`${server} open`)) throw new Error('no start');
      opened++;
      return {
        measure: async ({ name }) => {
          steps.push(`${server} ${name}`);
          elapsedMs += 1000;
          if (broken.includes(`${server} ${name}`)) throw new Error('broken');
          return MEASURED;
        },
        logTails: () => '',
        close: async () => void closed++,
      };
    },
    ...options,
  });
  const rows = await session.run(workloads);
  expect(closed).toBe(opened);
  return { session, rows, steps, saved, opened };
}

test('servers alternate, datasets come last, and long workloads have fewer rounds', async () => {
  const workloads = [
    workload('big', { dataset }),
    workload('long', { dataset, isLong: true }),
    workload('a'),
  ];
  const { steps } = await simulate(workloads, { rounds: 2 });
  expect(steps).toEqual([
    ...['ours a', 'etcd a', 'etcd a', 'ours a'],
    ...['ours big', 'ours long', 'etcd big', 'etcd long', 'etcd big', 'ours big'],
  ]);
});

test('a failure is recorded, and the next workload gets a new cluster', async () => {
  const { session, rows, opened } = await simulate([workload('a'), workload('b')], {}, ['ours a']);
  expect(session.failures).toEqual(['a on Binnacle, round 1']);
  expect(rows).toEqual([
    { name: 'a', rounds: [{ ours: FAILED, etcd: MEASURED }] },
    { name: 'b', rounds: [{ ours: MEASURED, etcd: MEASURED }] },
  ]);
  expect(opened).toBe(3);
});

test('a cluster that does not start fails its workloads, and the other server runs', async () => {
  const { rows } = await simulate([workload('a'), workload('b')], {}, ['ours open']);
  expect(rows.flatMap(({ rounds }) => rounds)).toEqual(
    Array(2).fill({ ours: FAILED, etcd: MEASURED }),
  );
});

test('simultaneous servers start in alternating order, and a failure repeats both', async () => {
  const setup = { title: 'both', flags: [], isSimultaneous: true, check: () => 0, start: unused };
  const workloads = [workload('a', { setup }), workload('b', { setup })];
  const { steps, opened } = await simulate(workloads, { rounds: 2 });
  expect(steps).toEqual([
    ...['ours a', 'etcd a', 'ours b', 'etcd b'],
    ...['etcd a', 'ours a', 'etcd b', 'ours b'],
  ]);
  expect(opened).toBe(4);
  const { rows } = await simulate(workloads, {}, ['etcd a']);
  expect((await simulate(workloads, { earlier: rows })).steps).toEqual(['ours a', 'etcd a']);
});

test('a run that is interrupted after any step resumes with the next one', async () => {
  const workloads = [workload('a'), workload('b'), workload('big', { dataset })];
  const whole = await simulate(workloads, { rounds: 3 });
  expect(whole.saved).toHaveLength(whole.steps.length);
  for (const [index, earlier] of whole.saved.entries()) {
    const rest = await simulate(workloads, { rounds: 3, earlier });
    expect(rest.steps).toEqual(whole.steps.slice(index + 1));
    expect(rest.rows).toEqual(whole.rows);
  }
});

test('resuming repeats what failed', async () => {
  const workloads = [workload('a'), workload('b')];
  const { rows } = await simulate(workloads, {}, ['etcd a']);
  expect((await simulate(workloads, { earlier: rows })).steps).toEqual(['etcd a']);
});

test('a round that would exceed the time limit is skipped for both servers', async () => {
  const { steps, session } = await simulate([workload('a')], { rounds: 3, limitMs: 5500 });
  expect(steps).toHaveLength(4);
  expect(session.skipped).toEqual(['round 3 of 3: one member, plain']);
});

test('earlier workloads leave time for those on a dataset', async () => {
  const workloads = [workload('a'), workload('big', { dataset })];
  const { session } = await simulate(workloads, { rounds: 3, limitMs: 8000 });
  expect(session.skipped).toEqual(['round 3 of 3: one member, plain', 'round 3 of 3: large']);
});
