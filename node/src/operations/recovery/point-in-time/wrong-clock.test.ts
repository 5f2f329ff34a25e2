// Restores to a time when the leaders' clocks jumped. docs/design/clocks.md has the promises.
import * as fc from 'fast-check';
import { afterEach, describe, expect, test } from 'vitest';
import { loadArchive } from '../../backup/archive/catalog.ts';
import { clockWarnings, coverageOf } from '../../backup/archive/coverage.ts';
import { recoverableRanges } from '../../backup/archive/ranges.ts';
import { MemoryDestination } from '../../backup/testing/memory-destination.ts';
import { messageOf } from '../../../foundation/base/index.ts';
import { ArchivedCluster, at, pointIn } from '../testing/archived-cluster.ts';
import { listChanges } from './changes.ts';

const HOUR = 3600;
const YEAR = 365 * 24 * HOUR;
const [FIRST, SECOND, THIRD] = ['0001-00000000', '0002-00000000', '0003-00000000'];
const UNCERTAIN = /^error: .*uncertain.*clock.*--revision/;

/** The destination's clock. */
let storedSeconds = 0;
let destination: MemoryDestination;
const clusters: ArchivedCluster[] = [];

async function stopAll(): Promise<void> {
  for (const cluster of clusters.splice(0)) await cluster.stop();
}
afterEach(stopAll);

/** A true time, and by how much the leader's clock is wrong then. */
type Moment = number | readonly [seconds: number, errorSeconds: number];

const wrongBy = (error: number, ...times: number[]): Moment[] => times.map((one) => [one, error]);

/** Writes revision 2 at the first time, revision 3 at the second, and so on. */
async function archived(times: Moment[], perSegment = 1, start = 0): Promise<ArchivedCluster> {
  storedSeconds = 0;
  destination = new MemoryDestination(() => at(storedSeconds).getTime());
  const cluster = await ArchivedCluster.start(destination);
  clusters.push(cluster);
  await cluster.archive(start);
  for (const [i, moment] of times.entries()) {
    const [actual, error] = typeof moment === 'number' ? [moment, 0] : moment;
    const seconds = (storedSeconds = actual) + error;
    cluster.put('k', String(seconds));
    if ((i + 1) % perSegment === 0 || i === times.length - 1) await cluster.upload(seconds);
    else cluster.timestamp(seconds);
  }
  return cluster;
}

/** The revision if the restore is silent, or else what it reports. */
function outcomeAt(seconds: number): Promise<number | string> {
  return pointIn(destination, { time: at(seconds) }).then(
    ({ revision, warnings }) => warnings.join() || revision,
    (error: unknown) => `error: ${messageOf(error)}`,
  );
}

describe.each([1, 100])('with %i timestamps in a segment', (perSegment) => {
  test.each([-YEAR, -HOUR, -60, -5, 5, 60, HOUR, YEAR])(
    'a time during which the clock was wrong by %i s is uncertain',
    async (error) => {
      await archived([10, 20, ...wrongBy(error, 21, 24, 28), 30, 31], perSegment);
      for (const seconds of [22, 26]) expect(await outcomeAt(seconds)).toMatch(UNCERTAIN);
    },
  );

  test.each([-HOUR, HOUR])('an error of %i s that lasts for hours is found', async (error) => {
    const wrong = Array.from({ length: 120 }, (_, i) => 300 * (i + 1));
    const later = Array.from({ length: 115 }, (_, i) => 36_500 + 300 * i);
    await archived([10, ...wrongBy(error, ...wrong), 36_100, 36_200, ...later], perSegment);
    expect(await outcomeAt(18_100)).toMatch(UNCERTAIN);
    expect(await outcomeAt(70_500)).toBe(238);
  });

  test.each([-5, -120])(
    'a clock that stays wrong by %i s is never trusted again',
    async (error) => {
      const times = Array.from({ length: 600 }, (_, i) => 2 * (i + 1));
      await archived([...times.slice(0, 170), ...wrongBy(error, ...times.slice(170))], perSegment);
      for (const seconds of [343, 500, 1_001]) expect(await outcomeAt(seconds)).toMatch(UNCERTAIN);
    },
  );

  test('a time after the end of an archive whose clock is still slow names the step', async () => {
    for (const error of [-120, -HOUR]) {
      await archived([10, 20, ...wrongBy(error, 21, 25)], perSegment);
      expect(await outcomeAt(22)).toMatch(UNCERTAIN);
    }
  });

  test('a step back that an idle period hides is found', async () => {
    await archived([10, 20, ...wrongBy(-120, 200, 201, 400)], perSegment);
    for (const seconds of [190, 390]) expect(await outcomeAt(seconds)).toMatch(UNCERTAIN);
  });

  test('ordinary skew causes no warning, and no write from after the time', async () => {
    await archived([10, 12, 11.2, 11.6, 13, 12.5], perSegment);
    const outcomes = await Promise.all([11.4, 11.9, 12.2, 12.7].map(outcomeAt));
    expect(outcomes).toEqual([2, 2, 5, 5]);
    const latest = await pointIn(destination, {});
    expect(latest).toMatchObject({ revision: 7, warnings: [] });
    expect(latest.log?.isTimeAmbiguous).toBe(true);
    expect(clockWarnings((await loadArchive(destination)).timelines)).toEqual([]);
  });
});

test.each([-YEAR, -HOUR, -60, 60, HOUR, YEAR])(
  'the destination confirms the times before and after a brief error of %i s',
  async (error) => {
    await archived([10, 20, ...wrongBy(error, 21, 22), 30, 31]);
    expect([await outcomeAt(15), await outcomeAt(30.5)]).toEqual([2, 6]);
    expect(await outcomeAt(25)).toMatch(/^error: .*between revisions.*at revisions \d to \d/);
  },
);

describe('a segment that is uploaded long after its last timestamp', () => {
  /** Revisions 3 and 4 are written at 20 and 22 by the leader's clock. */
  async function uploadedAt(seconds: number): Promise<ArchivedCluster> {
    const cluster = await archived([10]);
    cluster.put('k', 'wanted');
    cluster.timestamp(20);
    cluster.put('k', 'accident');
    storedSeconds = seconds;
    await cluster.upload(22);
    return cluster;
  }

  /** @param times of idle timestamps; the last is that of the upload */
  async function acknowledge(cluster: ArchivedCluster, index: number, ...times: number[]) {
    cluster.log.archivedIndex = index;
    for (const seconds of times.slice(0, -1)) cluster.timestamp(seconds);
    storedSeconds++;
    await cluster.upload(times.at(-1)!);
  }

  test.each([90, 330, 3_000])('is trusted if the leader saw it wait until %i s', async (late) => {
    const cluster = await uploadedAt(late);
    const index = cluster.log.lastIndex;
    for (let seconds = 352; seconds < late; seconds += 330) cluster.timestamp(seconds);
    await acknowledge(cluster, index, late + 0.1);
    expect([await outcomeAt(15), await outcomeAt(21), await outcomeAt(60)]).toEqual([2, 3, 4]);
  });

  test.each([
    ['stays behind', [22.1, 23]],
    ['is corrected afterwards', [22.1, 143]],
  ])('is uncertain if the leader saw it archived at once, and its clock %s', async (_, times) => {
    const cluster = await uploadedAt(142);
    await acknowledge(cluster, cluster.log.lastIndex, ...times);
    expect(await outcomeAt(21)).toMatch(UNCERTAIN);
  });

  test('is uncertain if only a jump of the clock makes it seem to have waited', async () => {
    const cluster = await uploadedAt(HOUR);
    await acknowledge(cluster, cluster.log.lastIndex, HOUR + 0.1);
    expect(await outcomeAt(21)).toMatch(UNCERTAIN);
  });
});

test('a leader that resumes with the time at which it was suspended is found', async () => {
  await archived([10, 20, ...wrongBy(-HOUR, HOUR + 21, HOUR + 25), HOUR + 30]);
  expect(await outcomeAt(23)).toMatch(UNCERTAIN);
});

test('a destination whose clock went back too confirms nothing', async () => {
  await archived([10, 100, 41, 42, 110, 120]);
  expect(await outcomeAt(115)).toMatch(UNCERTAIN);
});

test('a silence without writes is uncertain if one leader kept it, or uploads contradict it', async () => {
  const silence = async (isStop: boolean, passedSeconds: number) => {
    const cluster = await archived([10]);
    if (isStop) cluster.log.term++;
    storedSeconds = 10 + passedSeconds;
    await cluster.upload(HOUR);
    return outcomeAt(20);
  };
  expect(await silence(true, HOUR)).toBe(2);
  expect(await silence(true, 5)).toMatch(UNCERTAIN);
  expect(await silence(false, HOUR)).toMatch(UNCERTAIN);
});

test('with random jumps, a restore near them is right or uncertain', async () => {
  const errors = fc.constantFrom(0, 0, 0, 0, -YEAR, -HOUR, -400, -30, 30, 400, HOUR, YEAR);
  const property = fc.property(
    fc.array(errors, { minLength: 1, maxLength: 8 }),
    fc.integer({ min: 1, max: 12 }),
    async (middle, perSegment) => {
      // Revision i + 2 is written at the true time 2 * (i + 1).
      const times = [0, ...middle, 0, 0].map((error, i) => [2 * (i + 1), error] as const);
      await archived(times, perSegment);
      for (let i = 0; i < times.length - 1; i++) {
        const outcome = await outcomeAt(2 * (i + 1) + 1);
        if (typeof outcome === 'string') expect(outcome).toMatch(UNCERTAIN);
        else expect(outcome).toBe(i + 2);
      }
      await stopAll();
    },
  );
  await fc.assert(property, { numRuns: Number(process.env['CLOCK_RUNS'] ?? 40) });
});

test('the latest point is not selected again by a time that occurs twice', async () => {
  await archived([10, 20, 30, 15]);
  expect((await pointIn(destination, {})).log).toMatchObject({ isTimeAmbiguous: true });
  expect((await pointIn(destination, { revision: 5 })).revision).toBe(5);
  await archived([10, 20, 30]);
  expect((await pointIn(destination, {})).log?.isTimeAmbiguous).toBeUndefined();
});

test('a last timestamp in the future does not hide a newer backup', async () => {
  const cluster = await archived([10, [11, YEAR]]);
  cluster.put('k', 'later');
  const backup = await cluster.backup(HOUR);
  expect((await pointIn(destination, {})).backup.name).toBe(backup.name);
});

describe('timelines', () => {
  async function follow(id: string, previous: string, seconds: number, last: ArchivedCluster) {
    const cluster = await ArchivedCluster.start(destination);
    clusters.push(cluster);
    const link = { previous, previousEndIndex: last.log.lastIndex };
    await cluster.archive(seconds, { id, reason: 'diverged', ...link });
    cluster.put('k', id);
    await cluster.upload(seconds + 5);
    return cluster;
  }

  test('one that ends in the future is not taken for a cluster that is still running', async () => {
    const first = await archived([10, [11, YEAR]]);
    await follow(THIRD, SECOND, 200, await follow(SECOND, FIRST, 100, first));
    expect(await pointIn(destination, {})).toMatchObject({
      log: { timeline: { id: THIRD } },
      warnings: [],
    });
  });

  test('a copy whose clock is ahead is not taken for the successor', async () => {
    const production = await archived([10]);
    await follow(SECOND, FIRST, YEAR, production);
    storedSeconds = 200;
    production.put('k', 'later');
    await production.upload(200);
    await expect(pointIn(destination, {})).rejects.toThrow('2 clusters archived');
  });

  test('a step back between two of them is found', async () => {
    await follow(SECOND, FIRST, -HOUR, await archived([10, 20]));
    expect(await outcomeAt(2 - HOUR)).toMatch(UNCERTAIN);
  });

  test('the period that a restore leaves between them is expected', async () => {
    await follow(SECOND, FIRST, 100, await archived([10]));
    const [, between] = coverageOf((await loadArchive(destination)).timelines);
    expect(between).toMatchObject({ state: 'gap', isExpected: true });
  });
});

test.each([
  [
    [10, 20, 22 - HOUR, 30, 40],
    [3, 4, 5],
  ],
  [
    [10, 20, 22 + YEAR, 30, 40],
    [3, 4, 5],
  ],
  [
    [10, 20, 22 - HOUR],
    [3, 4],
  ],
])(
  'changes of a period are listed although they are dated outside it: %j',
  async (times, wanted) => {
    await archived(times);
    const { timelines } = await loadArchive(destination);
    const selection = { prefixes: [''], namespaces: [], kubernetesPrefix: '' };
    const query = { selection, sinceMs: at(15).getTime(), untilMs: at(35).getTime() };
    const revisions: number[] = [];
    const warnings = await listChanges(
      { destination, key: undefined },
      recoverableRanges(timelines)[0]!,
      query,
      async (changes) => void revisions.push(...changes.map(({ revision }) => revision)),
    );
    expect(revisions).toEqual(wanted);
    expect(warnings).toEqual([expect.stringMatching(/clock went back.*after revision [34]/)]);
    expect(clockWarnings(timelines)).toEqual([expect.stringContaining('went back')]);
  },
);
