// What following and a promotion cost at a destination that deletes nothing, at two ages.
import { expect, test } from 'vitest';
import { SILENT_LOGGER } from '../../foundation/base/index.ts';
import { MemoryDisk } from '../../foundation/base/testing/memory-disk.ts';
import { segmentObject, type Point } from '../backup/archive/names.ts';
import { sealingKey } from '../backup/encryption.ts';
import { TestTimeline } from '../backup/testing/archives.ts';
import { CountingDestination } from '../backup/testing/counting-destination.ts';
import { realClock, realRandom } from '../../foundation/platform/index.ts';
import { ArchivedCluster, at } from '../recovery/testing/archived-cluster.ts';
import { Follower } from './follower.ts';

const TIMELINE = '0001-00000000';
const MERGE_COUNT = 300;
/** In segments. */
const AGES = [1_200, 9_600] as const;

/** A current standby, whose source archived `age` idle timestamps before its newest base backup. */
async function following(age: number) {
  const destination = new CountingDestination();
  const cluster = await ArchivedCluster.start(destination);
  const time = { seconds: 10 };
  cluster.put('a', '1');
  await cluster.archive(time.seconds);
  await addHistory(cluster, age, time);
  const clock = Object.assign(Object.create(realClock), {
    wallMs: () => at(time.seconds).getTime(),
    monotonicMs: () => time.seconds * 1000,
  });
  const disk = new MemoryDisk();
  await disk.makeDirectory('/volume');
  const world = { clock, random: realRandom, disk };
  const follower = new Follower(
    { world, logger: SILENT_LOGGER, dataDir: '/volume/data', quotaBytes: () => Infinity },
    { destination, key: async () => undefined, owner: undefined, timeline: undefined },
  );
  const run = async (seconds: number) => {
    destination.takeCounts();
    for (const end = time.seconds + seconds; time.seconds < end;) {
      await follower.step();
      time.seconds += follower.pace.pollMs / 1000;
    }
    return destination.takeCounts();
  };
  await run(60);
  return {
    cluster,
    destination,
    follower,
    time,
    run,
    /** Returns the segment's last entry. */
    write(key: string) {
      cluster.put(key, '1');
      return cluster.upload(++time.seconds);
    },
    async finalStep() {
      destination.takeCounts();
      await follower.step(true);
      return destination.takeCounts();
    },
  };
}

/** The segments have no content, because nothing may read them. */
async function addHistory(cluster: ArchivedCluster, age: number, time: { seconds: number }) {
  const points: Point[] = [];
  for (let i = 0; i < age; i += MERGE_COUNT) {
    for (let j = 0; j < MERGE_COUNT; j++) points.push(cluster.timestamp(++time.seconds));
    await cluster.backup(time.seconds);
  }
  points.push(await cluster.upload(++time.seconds));
  cluster.destination.objects.delete(cluster.objects.at(-1)!);
  for (const [i, first] of points.slice(0, -1).entries())
    for (const length of i % MERGE_COUNT === 0 ? [1, MERGE_COUNT] : [1]) {
      const last = points[i + length]!;
      const times = { minTimeMs: first.timeMs, maxTimeMs: last.timeMs };
      const info = { timeline: TIMELINE, first, last, isMerged: length > 1, keyId: undefined };
      await cluster.destination.put(segmentObject({ ...info, ...times }), Uint8Array.of(0));
    }
  await cluster.base(++time.seconds);
}

type Standby = Awaited<ReturnType<typeof following>>;

const STATES: Record<string, { problem: RegExp; enter(standby: Standby): Promise<unknown> }> = {
  'is current': { problem: /^$/, enter: (standby) => standby.write('b') },
  'is at a hole': {
    problem: /missing or damaged/,
    async enter(standby) {
      await standby.write('b');
      standby.destination.objects.delete(standby.cluster.objects.at(-1)!);
      await standby.write('c');
    },
  },
  'waits for a base backup': {
    problem: /waiting for a base backup/,
    enter({ cluster, destination, time }) {
      const start = cluster.timestamp(time.seconds);
      const record = { id: '0002-00000000', previous: TIMELINE, reason: 'gap', start } as const;
      return TestTimeline.create(destination, record);
    },
  },
  'lacks the key of a base backup': {
    problem: /is encrypted/,
    async enter({ cluster, time }) {
      const record = { id: '0002-00000000', previous: TIMELINE, reason: 'gap' } as const;
      await cluster.archive(++time.seconds, record, sealingKey(Buffer.alloc(32, 1)));
    },
  },
};

test.each(Object.entries(STATES))(
  'the cost does not depend on the age of the archive while a member %s',
  async (_, { problem, enter }) => {
    const costs = [];
    for (const age of AGES) {
      const standby = await following(age);
      await enter(standby);
      await standby.run(400);
      const polling = await standby.run(120);
      const promotion = await standby.finalStep();
      expect(standby.follower.problem).toMatch(problem);
      expect(polling.lists).toBeLessThanOrEqual(60);
      expect(promotion.lists).toBeLessThanOrEqual(4);
      expect(promotion.names).toBeLessThan(2_000);
      costs.push({ polling, promotion });
    }
    expect(costs[1]).toEqual(costs[0]);
  },
);

test('an idle source is listed every six seconds, and a busy one every second', async () => {
  const standby = await following(AGES[0]);
  for (let i = 0; i < 3; i++) {
    await standby.cluster.upload(standby.time.seconds);
    expect((await standby.run(300)).lists).toBeLessThanOrEqual(300 / 6 + 2);
    expect(standby.follower.progress).toMatchObject({ lagMs: 0, isDestinationSilent: false });
  }
  await standby.write('b');
  await standby.run(25);
  expect(standby.follower.pace.pollMs).toBe(1_000);
});

test('a waiting member notices the base backup with its next step', async () => {
  const standby = await following(AGES[1]);
  await STATES['waits for a base backup']!.enter(standby);
  await standby.run(400);
  standby.cluster.put('b', '1');
  const record = { id: '0002-00000000', previous: TIMELINE, reason: 'gap' } as const;
  await standby.cluster.archive(standby.time.seconds, record);
  await standby.run(1);
  expect(standby.follower.progress).toMatchObject({ revision: 3, problem: '' });
});

test.each(['a promotion', 'a pause', 'five minutes'])(
  'after %s, it has a last segment that starts long before the end of its copy',
  async (occasion) => {
    const standby = await following(AGES[0]);
    const { cluster, destination, time } = standby;
    const first = await standby.write('b');
    for (let i = 0; i < 5_000; i++) cluster.put('c', '1');
    await standby.write('d');
    await standby.write('e');
    await standby.run(1);
    cluster.put('last', '1');
    const scratch = await TestTimeline.create(destination, { start: first });
    await scratch.addSegments(cluster.log, first, cluster.timestamp(time.seconds));

    if (occasion === 'a pause') time.seconds += 60;
    if (occasion === 'a promotion') await standby.finalStep();
    else await standby.run(occasion === 'a pause' ? 1 : 300);
    expect(standby.follower.progress.revision).toBe(cluster.log.revision);
  },
);

test('one step crosses several pages, but a stuck member lists only the first', async () => {
  const standby = await following(AGES[0]);
  const { cluster, destination, follower } = standby;
  await standby.write('b');
  const name = cluster.objects.at(-1)!;
  const late = destination.objects.get(name)!;
  destination.objects.delete(name);
  for (let i = 0; i < 3_100; i++) await standby.write('c');
  await standby.run(20);
  expect((await standby.finalStep()).names).toBeLessThan(2_500);

  destination.objects.set(name, late);
  await follower.step(true);
  expect(follower.progress).toMatchObject({ revision: cluster.log.revision, problem: '' });
});
