import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { getPriority, tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';
import { scenarioWith } from '../testing/fake-runner.ts';
import { ChildPool } from './child-pool.ts';
import type { Run } from './runner.ts';

/** A child whose behavior depends on its seed. It responds with the number of tasks it has run. */
const CHILD = `
import { execFileSync, spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { getPriority, setPriority } from 'node:os';

// For 3 s, competes for one CPU with a process of higher priority.
function starve() {
  const [, cpu] = /Cpus_allowed_list:\\s+(\\d+)/.exec(readFileSync('/proc/self/status', 'utf8'));
  execFileSync('taskset', ['-cp', cpu, String(process.pid)]);
  const untilMs = Date.now() + 3000;
  spawn(process.execPath, ['-e', 'while (Date.now() < ' + untilMs + ');']);
  setPriority(getPriority() + 10);
  while (Date.now() < untilMs);
}

let tasks = 0;
process.on('message', ({ scenario }) => {
  tasks++;
  if (scenario.seed === 666) { console.error('the disk is on fire'); process.exit(3); }
  if (scenario.seed === 667) process.kill(process.pid, 'SIGKILL');
  if (scenario.seed === 668) for (;;);
  if (scenario.seed === 670) return;
  if (scenario.seed === 671) starve();
  const report = { scenario, events: tasks, violations: [] };
  process.send({ report, residentBytes: scenario.seed === 669 ? 2 ** 40 : 1 });
});
process.on('disconnect', () => process.exit());
`;

let directory = '';
let program: URL;
let pool: ChildPool;

beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), 'sim-'));
  const file = join(directory, 'child.mjs');
  await writeFile(file, CHILD);
  program = pathToFileURL(file);
});

afterAll(() => rm(directory, { recursive: true }));

afterEach(() => pool.close());

const run = (seed: number, isFresh = false): Promise<Run> =>
  pool.run({ scenario: scenarioWith({ seed }), keep: 'none', isFresh });

const violationOf = ({ report }: Run): unknown => report.violations[0];

test('tasks are queued, and children are reused', async () => {
  pool = new ChildPool({ jobs: 2, program, hangLimitMs: 20_000 });
  const runs = await Promise.all([1, 2, 3, 4, 5, 6].map((seed) => run(seed)));
  expect(runs.map(({ report }) => report.scenario.seed)).toEqual([1, 2, 3, 4, 5, 6]);
  const turns = runs.map(({ report }) => report.events);
  expect(turns.filter((turn) => turn === 1).length).toBeLessThanOrEqual(2);
});

test('a fresh run gets its own process', async () => {
  pool = new ChildPool({ jobs: 1, program, hangLimitMs: 20_000 });
  const events = [await run(1), await run(2), await run(3, true), await run(4)].map(
    ({ report }) => report.events,
  );
  expect(events).toEqual([1, 2, 1, 3]);
});

test('a child that has grown too large is replaced', async () => {
  pool = new ChildPool({ jobs: 1, program, hangLimitMs: 20_000 });
  expect((await run(669)).report.events).toBe(1);
  expect((await run(2)).report.events).toBe(1);
});

test('a child that dies is a failed run that includes its output, and is replaced', async () => {
  pool = new ChildPool({ jobs: 1, program, hangLimitMs: 20_000 });
  expect(violationOf(await run(666))).toEqual({
    check: 'crash',
    atMs: 0,
    text: 'the process ended with exit code 3\nthe disk is on fire',
  });
  expect(violationOf(await run(667))).toMatchObject({
    text: 'the process ended with signal SIGKILL',
  });
  expect((await run(1)).report.violations).toEqual([]);
});

test.each([
  ['in a loop', 668],
  ['while idle', 670],
])('a child that hangs %s is a failed run, and is killed', async (_, seed) => {
  pool = new ChildPool({ jobs: 1, program, hangLimitMs: 1000 });
  expect(violationOf(await run(seed))).toMatchObject({
    check: 'hang',
    text: 'the run had not ended after 1 s',
  });
  expect((await run(1)).report.violations).toEqual([]);
});

test('a child that waits for a CPU does not count as hung', async ({ skip }) => {
  skip(getPriority() > 9, 'the tests already run at a low priority');
  skip(!existsSync('/proc/self/schedstat'), "requires Linux's scheduler statistics");
  skip(spawnSync('taskset', ['--version']).status !== 0, 'taskset is not installed');
  pool = new ChildPool({ jobs: 1, program, hangLimitMs: 2000 });
  const { report, realMs } = await run(671);
  expect(report.violations).toEqual([]);
  expect(realMs).toBeGreaterThan(2000);
});
