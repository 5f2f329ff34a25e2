// Moves between sites under faults. ledger.ts checks the invariants throughout, and each test checks
// how its story ends.
import { describe, expect, test } from 'vitest';
import { loadArchive } from '../../../node/src/operations/backup/index.ts';
import { SEEDS, follows, move, nameSuccessor, oldData, restore, tokenOf } from './operator.ts';
import { Schedule } from './schedule.ts';

describe.each(SEEDS)('schedule %i', (seed) => {
  test('a planned move and a move back lose nothing', async () => {
    const run = new Schedule(seed);
    const { east, west, north, ledger } = run;
    await run.start();
    await move(run, east, west);
    // A rollback, which must change no role.
    west.promote = 'none';
    east.stepDownFor(undefined);
    await run.until('east follows west', () => follows(east, west));
    await move(run, west, east);

    expect(ledger.lostAt(await run.settle(east))).toEqual([]);
    expect(ledger.promoted).toEqual(['west', 'east']);
    expect(ledger.promotions.map(({ revisionBump }) => revisionBump)).toEqual([0, 0]);
    expect(north.state.role).toBe('standby');
  });

  test('a primary that was restored meanwhile moves with its restored data', async () => {
    const run = new Schedule(seed);
    const { east, west, ledger } = run;
    await run.start();
    west.promote = 'planned';
    await restore(run, east);
    await run.untilServing(east);
    await move(run, east, west);

    const restored = ledger.writes.filter(({ revision }) => revision > 1e9);
    expect(restored).not.toEqual([]);
    expect(ledger.lostAt(await run.settle(west), restored)).toEqual([]);
  });

  test('a forced promotion keeps the furthest copy, and the former primary stops', async () => {
    const run = new Schedule(seed);
    const { east, west, ledger, random } = run;
    await run.start();
    await run.wait(random.between(0, 8_000));
    ledger.isLossless = false;
    east.isCutOff = !random.onceIn(3);
    if (!east.isCutOff && random.onceIn(2)) run.lost.add(east);
    if (run.lost.has(east)) east.kill();
    const reported = west.pods.map(({ progress }) => progress?.revision ?? 0);
    west.promote = 'forced';
    west.requestId = '7';
    await run.untilServing(west);
    const { position, absent, revisionBump } = ledger.promotions[0]!;
    const complete = ledger.writes.filter(({ revision }) => revision <= position.revision);
    expect(revisionBump).toBeGreaterThanOrEqual(1e9);
    // A crash can undo what a member had reported, but had not committed yet.
    if (absent.length === 0)
      expect(position.revision).toBeGreaterThanOrEqual(Math.min(...reported));

    east.isCutOff = false;
    run.lost.clear();
    east.start();
    await run.until('east follows west', () => follows(east, west, 1e9));
    expect(oldData(east)).toHaveLength(3);

    // West still has `forced` when it is replaced in turn, and later a rollback sets it again.
    east.promote = 'forced';
    await run.untilServing(east);
    await run.until('west follows east', () => follows(west, east, 2e9));
    for (const promote of ['none', 'forced'] as const) {
      west.promote = promote;
      await run.wait(10_000);
    }
    expect(ledger.promoted).toEqual(['west', 'east']);
    expect(ledger.lostAt(await run.settle(east), complete)).toEqual([]);
  });

  test('only a forced promotion that names the successor undoes a step-down, and the standby then follows again', async () => {
    const run = new Schedule(seed);
    const { east, west, ledger } = run;
    await run.start();
    east.stepDownFor(await tokenOf(run, west));
    await run.until('west sees the step-down', () =>
      west.pods.some(({ progress }) => progress?.steppedDownFor),
    );
    const steppedDownMs = run.scheduler.nowMs;
    east.stepDownFor(undefined);
    east.kill();
    east.start();
    await run.wait(10_000);
    expect(ledger.writes.filter(({ startedMs }) => startedMs > steppedDownMs)).toEqual([]);

    await nameSuccessor(run, east);
    await run.untilServing(east);
    await run.until('west follows the new timeline', () => follows(west, east, 2e9));
    west.promote = 'planned';
    await run.wait(5_000);
    expect(ledger.promoted).toEqual(['east']);
    expect(ledger.lostAt(await run.settle(east))).toEqual([]);
  });
});

test('what a cut-off primary has accepted stays in its own timeline', async () => {
  const run = new Schedule(1, { mayWriteToSource: true });
  const { east, west, ledger } = run;
  east.from = undefined;
  await run.start(false);
  ledger.isLossless = false;
  east.isCutOff = true;
  west.promote = 'forced';
  await run.untilServing(west);
  await run.untilServing(east);
  east.isCutOff = false;
  await run.until(
    'east stops',
    () => east.cluster.leader()?.process?.member?.state.stepDown.current !== undefined,
  );
  await run.wait(5_000);

  const accepted = ledger.writes
    .filter(({ revision }) => revision < 1e9)
    .map(({ revision }) => revision);
  const [timeline] = (await loadArchive(east.bucket.store)).timelines;
  expect(Math.max(...accepted)).toBeGreaterThan(ledger.promotions[0]!.position.revision);
  expect(timeline?.ranges.at(-1)?.to.revision).toBeGreaterThanOrEqual(Math.max(...accepted));
  expect(run.north.state.role).toBe('standby');
});

test.each([false, true])(
  'a token that stays in the settings does not undo a promotion (archiver restarted: %s)',
  async (isRestarted) => {
    const run = new Schedule(1);
    const { east } = run;
    await run.start(false);
    const token = await tokenOf(run, run.west);
    east.stepDownFor(token);
    await run.wait(5_000);
    await nameSuccessor(run, east);
    await run.until(
      'east stops',
      () => east.state.role === 'standby' && east.cluster.processes().length === 0,
    );
    if (isRestarted) east.stepDownFor(token);
    await run.wait(90_000);
    await run.untilServing(east);
    expect(run.ledger.promotions).toHaveLength(1);
  },
);
