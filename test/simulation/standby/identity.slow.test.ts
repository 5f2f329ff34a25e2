// What must not change a role: restores, reinstallations, copies, old settings and drills. A third of
// the schedules give all clusters one name.
import { describe, expect, test } from 'vitest';
import { isDrill } from '../../../node/src/operations/standby-state/index.ts';
import { keysOf } from './ledger.ts';
import {
  SEEDS,
  follows,
  move,
  nameSuccessor,
  oldData,
  restore,
  snapshotOf,
  tokenOf,
} from './operator.ts';
import { Schedule } from './schedule.ts';
import { SimSite } from './site.ts';

const reports = ({ pods }: SimSite, pattern: RegExp) =>
  pods.every(({ progress }) => pattern.test(progress?.problem ?? ''));
const announces = ({ bucket }: SimSite) =>
  [...bucket.store.objects.keys()].some((name) => name.startsWith('promotion-'));
const hasSteppedDown = ({ cluster }: SimSite) =>
  cluster.processes().some(({ member }) => member?.state.stepDown.current !== undefined);

describe.each(SEEDS)('schedule %i', (seed) => {
  test('mistyped and used tokens stop no primary, and a second standby reports a move', async () => {
    const run = new Schedule(seed);
    const { east, west, north, ledger, random } = run;
    await run.start();
    const typed = [...(await tokenOf(run, west))];
    typed.splice(random.below(typed.length), random.below(2), 'x');
    east.stepDownFor(typed.join(''));
    await run.wait(12_000);
    expect(hasSteppedDown(east)).toBe(false);

    const first = await move(run, east, west);
    await run.until('north reports the move', () => reports(north, /set standby.from/));
    const second = await move(run, west, east);
    for (const token of [first, second]) {
      for (const site of [east, west]) site.stepDownFor(token);
      await run.wait(12_000);
      await run.untilServing(east);
    }
    await run.until('both follow east', () => follows(west, east) && follows(north, east));
    expect(ledger.promoted).toEqual(['west', 'east']);
    expect(ledger.lostAt(await run.settle(east))).toEqual([]);
  });

  test('a reinstalled site is not promoted again, and discards its writes only on request', async () => {
    const run = new Schedule(seed);
    const { east, west, ledger } = run;
    await run.start();
    await move(run, east, west);
    await run.until('east follows west', () => follows(east, west) && announces(west));
    const revisions = east.pods.map(({ progress }) => progress!.revision);
    west.reinstall();
    await run.until('west refuses', () => reports(west, /was promoted after this data/));
    await nameSuccessor(run, west);
    expect(ledger.promoted).toEqual(['west']);

    // The site that has the later writes takes over instead.
    west.promote = 'none';
    west.discardSuccessor = '';
    ledger.isLossless = false;
    east.promote = 'forced';
    await run.untilServing(east);
    expect(ledger.promotions[1]!.position.revision).toBeGreaterThanOrEqual(Math.min(...revisions));
    await run.until('west follows east', () => follows(west, east, 1e9));
    expect(ledger.promoted).toEqual(['west', 'east']);
  });

  test('a primary that is restored to a time before its promotion keeps serving', async () => {
    const run = new Schedule(seed);
    const { east, west, ledger } = run;
    await run.start();
    const snapshot = await snapshotOf(run, east);
    await move(run, east, west);
    await run.until('east follows west', () => follows(east, west));
    await restore(run, west, snapshot);
    await run.until('east follows the restored data', () => follows(east, west, 1e9));
    await run.wait(12_000);
    await run.untilServing(west);
    // Its former data, and the copy with the writes that the restore has undone.
    for (const { host } of east.pods)
      expect(host.disk.paths().filter((path) => /old-.*\/snap\/db$/.test(path))).toHaveLength(2);
    await move(run, west, east);
    expect(ledger.promoted).toEqual(['west', 'east']);
  });

  test("a copy that archives under the primary's name is not followed", async () => {
    const run = new Schedule(seed);
    const { east, west, ledger } = run;
    await run.start();
    const copy = new SimSite('copy', run.around, undefined, east);
    await restore(run, copy, await snapshotOf(run, east));
    ledger.isLossless = true;
    await run.wait(25_000);
    copy.kill();
    // A member without a copy must not choose the later timeline either.
    run.lost.add(west);
    const [pod] = west.pods;
    pod!.kill('power');
    pod!.host.disk.wipe();
    west.start();
    run.lost.clear();
    await move(run, east, west);
    expect(ledger.promotions[0]!.position.revision).toBeLessThan(1e9);
    expect(ledger.lostAt(await run.settle(west))).toEqual([]);
  });

  test('a drill has the data, leaves no trace, and ends as a standby', async () => {
    const run = new Schedule(seed);
    const { east, west, north, ledger } = run;
    await run.start();
    await tokenOf(run, west);
    west.promote = 'detached';
    const drilled = () => west.cluster.leader()?.process;
    await run.until('the drill serves', () => isDrill(west.state) && !!drilled()?.isServing);
    const { position } = ledger.promotions[0]!;
    expect(keysOf(drilled()!.member!).size).toBe(position.revision - 1);
    await run.wait(15_000);
    await run.untilServing(east);
    expect([west.bucket.store.objects.size, announces(east)]).toEqual([0, false]);

    west.promote = 'none';
    await run.until('both follow east', () => follows(west, east) && follows(north, east));
    expect(oldData(west)).toHaveLength(3);
    await move(run, east, west);
    expect(ledger.promoted).toEqual(['west']);
    expect(ledger.lostAt(await run.settle(west))).toEqual([]);
  });

  test('a replaced primary acknowledges nothing when it starts, even if it is cut off', async () => {
    const run = new Schedule(seed);
    const { east, west, ledger, scheduler } = run;
    await run.start();
    ledger.isLossless = false;
    run.lost.add(east);
    east.kill();
    await run.wait(3_000);
    const lostMs = scheduler.nowMs;
    west.promote = 'forced';
    await run.until('west announces itself', () => announces(west));
    east.isCutOff = true;
    east.start();
    await run.wait(30_000);
    east.isCutOff = false;
    run.lost.clear();
    await run.until('east follows west', () => follows(east, west, 1e9));
    const late = ledger.writes.filter((one) => one.startedMs > lostMs && one.revision < 1e9);
    expect(late).toEqual([]);
  });
});

test("without the other site's bucket, members restart one at a time, or all on request", async () => {
  const run = new Schedule(1);
  const { east, west, ledger } = run;
  await run.start(false);
  west.isCutOff = true;
  for (const pod of east.pods) {
    pod.kill('process');
    pod.start();
    await run.until('the member serves', () => pod.host.process?.isServing === true);
  }
  const restart = () => {
    east.kill();
    east.start();
  };
  restart();
  await run.wait(30_000);
  expect(east.cluster.processes().filter(({ isServing }) => isServing)).toEqual([]);
  east.promote = 'forced';
  await run.untilServing(east);
  await run.wait(5_000);
  east.promote = 'none';
  restart();
  await run.untilServing(east);

  west.isCutOff = false;
  await run.until('the check applies again', () => !east.state.isStartCheckWaived);
  expect(ledger.promotions).toEqual([]);
  expect(ledger.lostAt(await run.settle(east))).toEqual([]);
});

test('a forced promotion that names the successor stops it', async () => {
  const run = new Schedule(1, { mayWriteToSource: true });
  const { east, west, north, ledger } = run;
  await run.start(false);
  east.from = undefined;
  await move(run, east, west);
  await run.until('north knows of the move', () => reports(north, /was promoted after/));
  ledger.isLossless = false;
  await nameSuccessor(run, north);
  await run.untilServing(north);
  await run.until('west stops', () => hasSteppedDown(west));
  expect(north.state.epoch).toBeGreaterThan(west.state.epoch);
});
