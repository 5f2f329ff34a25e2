// Tests the handling of slow and stalled disks in simulated time, with random cluster sizes, delays
// and loads.
import { expect, test } from 'vitest';
import { variants } from '../../../node/src/foundation/platform/testing/variants.ts';
import { pause, utf8FromText } from '../../../node/src/foundation/base/index.ts';
import { PutRequest } from '../../../node/src/foundation/wire/gen/rpc.ts';
import { quietCluster } from '../testing/quiet-cluster.ts';
import { SimRandom } from '../world/random.ts';
import { Scheduler } from '../world/scheduler.ts';
import type { Host } from './host.ts';

const SEEDS = variants([1, 2, 3, 4, 5, 6]);
const RECOVERY_MS = 10_000;
const FAST_PUT_MS = 100;

const memberOf = (host: Host) => host.process!.member!;

async function idleCluster(seed: number, size?: number) {
  const random = new SimRandom(seed);
  const scheduler = new Scheduler((error) => {
    throw error;
  });
  const members = size ?? random.pick([3, 5]);
  const cluster = quietCluster(scheduler, seed, { members });
  for (const host of cluster.hosts) host.start();
  await scheduler.run(60_000, () => cluster.processes().every((one) => one.isServing));
  const leader = cluster.leader()!;
  const followers = cluster.hosts.filter((host) => host !== leader);
  return {
    random,
    scheduler,
    cluster,
    leader,
    followers,
    runFor: (spanMs: number) => scheduler.run(scheduler.nowMs + spanMs),
    leaderChanges: () => memberOf(followers[0]!).leadership.changes,
  };
}

/** Resolves to whether the put succeeded. */
const put = (host: Host, valueBytes = 0): Promise<boolean> =>
  memberOf(host)
    .propose({
      put: PutRequest.create({ key: utf8FromText(host.name), value: new Uint8Array(valueBytes) }),
    })
    .then(
      () => true,
      () => false,
    );

/** A running cluster in which clients write through every follower. */
async function busyCluster(seed: number) {
  const idle = await idleCluster(seed);
  const { random, scheduler, followers, runFor } = idle;
  const puts: { host: Host; startMs: number; endMs: number }[] = [];
  const pauseMs = random.pick([50, 500]);
  const write = async (host: Host): Promise<void> => {
    for (;;) {
      const record = { host, startMs: scheduler.nowMs, endMs: Infinity };
      puts.push(record);
      if (await put(host)) record.endMs = scheduler.nowMs;
      await pause(memberOf(host).world.clock, pauseMs);
    }
  };
  for (const host of followers) void write(host);
  await runFor(1_000);
  return {
    ...idle,
    /** The slowest put through each of `hosts` in the next two seconds. */
    async slowestPutMs(hosts: readonly Host[]): Promise<number> {
      const fromMs = scheduler.nowMs;
      await runFor(3_000);
      const measured = puts.filter(
        ({ host, startMs, endMs }) =>
          hosts.includes(host) && endMs > fromMs && startMs < fromMs + 2_000,
      );
      const recent = measured.filter(({ startMs }) => startMs >= fromMs);
      expect(new Set(recent.map(({ host }) => host)).size).toBe(hosts.length);
      return Math.max(...recent.map(({ startMs, endMs }) => endMs - startMs));
    },
  };
}

test.each(SEEDS)('a leader with a slow disk steps down, once (seed %i)', async (seed) => {
  const { random, cluster, leader, followers, runFor, slowestPutMs, leaderChanges } =
    await busyCluster(seed);
  leader.disk.delaySyncs(seed % 2 === 0 ? 800 : random.between(200, 900));
  await runFor(RECOVERY_MS);
  expect(await slowestPutMs(followers)).toBeLessThan(FAST_PUT_MS);
  expect(cluster.hosts.filter((host) => memberOf(host).disk.isSlow)).toEqual([leader]);
  expect(memberOf(leader).slowLeader.transfers).toBe(1);

  const changes = leaderChanges();
  await runFor(5_000);
  leader.disk.delaySyncs(0);
  await runFor(20_000);
  expect(memberOf(leader).disk.isSlow).toBe(false);
  expect(leaderChanges()).toBe(changes);
});

test.each(SEEDS)('a member with a stalled disk delays no other (seed %i)', async (seed) => {
  const { scheduler, leader, followers, runFor, slowestPutMs } = await busyCluster(seed);
  const stalled = seed % 3 === 0 ? followers[0]! : leader;
  stalled.disk.stall(scheduler.nowMs + RECOVERY_MS + 5_000);
  await runFor(RECOVERY_MS);
  expect(memberOf(stalled).disk.isStalled).toBe(true);
  const healthy = followers.filter((host) => host !== stalled);
  expect(await slowestPutMs(healthy)).toBeLessThan(FAST_PUT_MS);
  await runFor(5_000);
  expect(memberOf(stalled).disk.isStalled).toBe(false);
});

test('a leader steps down if only the disk of its database is stalled', async () => {
  const { scheduler, cluster, leader, followers, runFor, slowestPutMs } = await busyCluster(1);
  leader.disk.stall(scheduler.nowMs + 60_000, '/snap');
  await runFor(RECOVERY_MS + 2_000);
  expect(followers).toContain(cluster.leader());
  expect(await slowestPutMs(followers)).toBeLessThan(FAST_PUT_MS);
});

test.each(SEEDS)('leadership stays when all disks are slow (seed %i)', async (seed) => {
  const { random, cluster, runFor, leaderChanges } = await busyCluster(seed);
  const changes = leaderChanges();
  const delayMs = random.between(150, 300);
  for (const host of cluster.hosts) host.disk.delaySyncs(random.between(delayMs, 2 * delayMs));
  await runFor(60_000);
  expect(cluster.hosts.every((host) => memberOf(host).disk.isSlow)).toBe(true);
  expect(leaderChanges()).toBe(changes);
});

test.each<[string, (random: SimRandom) => number]>([
  ['0.6 to 1.8 s', (random) => random.between(600, 1_800)],
  ['0.1 to 2 s', (random) => random.between(100, 2_000)],
  ['1.5 s now and then', (random) => (random.onceIn(20) ? 1_500 : 0)],
])('leadership stays when syncs take %s on every disk', async (_, delayOf) => {
  for (const seed of SEEDS.slice(0, 2)) {
    const { random, cluster, runFor, leaderChanges } = await busyCluster(seed);
    const changes = leaderChanges();
    for (let elapsedMs = 0; elapsedMs < 60_000; elapsedMs += 100) {
      for (const { disk } of cluster.hosts) disk.delaySyncs(delayOf(random));
      await runFor(100);
    }
    expect(leaderChanges()).toBe(changes);
  }
});

test.each(SEEDS)('leadership stays when the load saturates all disks (seed %i)', async (seed) => {
  const { random, cluster, leader, runFor, leaderChanges } = await idleCluster(seed, 3);
  const changes = leaderChanges();
  await runFor(1_000);
  for (const { disk } of cluster.hosts) disk.limitThroughput(random.between(400, 500));
  const targets = seed % 2 === 0 ? [leader] : cluster.hosts;
  const write = async (host: Host): Promise<void> => {
    for (;;) {
      await put(host, random.between(1_000, 5_000));
      await pause(memberOf(host).world.clock, random.between(0, 100));
    }
  };
  for (let client = 0; client < 60; client++) void write(random.pick(targets));
  let wasSlow = false;
  for (let second = 0; second < 30; second++) {
    await runFor(1_000);
    wasSlow ||= memberOf(leader).disk.isSlow;
  }
  expect(wasSlow).toBe(true);
  expect(leaderChanges()).toBe(changes);
});

test.each(SEEDS)('a slow follower changes nothing for the others (seed %i)', async (seed) => {
  const { random, followers, runFor, slowestPutMs, leaderChanges } = await busyCluster(seed);
  const changes = leaderChanges();
  const slow = random.pick(followers);
  slow.disk.delaySyncs(800);
  await runFor(RECOVERY_MS);
  expect(await slowestPutMs(followers.filter((host) => host !== slow))).toBeLessThan(FAST_PUT_MS);
  expect(memberOf(slow).disk.isSlow).toBe(true);
  expect(leaderChanges()).toBe(changes);
});

test('occasional slow syncs do not move the leader', async () => {
  const { leader, runFor, leaderChanges } = await busyCluster(1);
  const changes = leaderChanges();
  for (let i = 0; i < 5; i++) {
    leader.disk.delaySyncs(700);
    await runFor(600);
    leader.disk.delaySyncs(0);
    await runFor(8_000);
  }
  expect(leaderChanges()).toBe(changes);
});

// The leader sends each batch at once to only one of two followers, and not always to the same one.
test.each(SEEDS)('a slow leader steps down under bursts of writes (seed %i)', async (seed) => {
  const { random, leader, followers, runFor } = await idleCluster(seed, 3);
  const { clock } = memberOf(leader).world;
  const spacingMs = random.pick([20, 50, 100]);
  leader.disk.delaySyncs(400);
  void (async () => {
    for (;;) {
      const burst = Array.from({ length: 10 }, (_, i) =>
        pause(clock, i * spacingMs).then(() => put(followers[i % 2]!)),
      );
      await Promise.all(burst);
      await pause(clock, 50);
    }
  })();
  await runFor(RECOVERY_MS);
  expect(memberOf(leader).slowLeader.transfers).toBe(1);
});

test('a stalled member knows that it cannot serve once an entry needs its disk', async () => {
  const { scheduler, leader, followers, runFor } = await busyCluster(1);
  const stalled = memberOf(followers[0]!);
  stalled.state.pace.largeKeys = 0;
  followers[0]!.disk.stall(scheduler.nowMs + 5_000);
  await runFor(3_000);
  expect(stalled.progress.isBacklogFull).toBe(false);
  const all = Uint8Array.of(0);
  void memberOf(leader).propose({ deleteRange: { key: all, rangeEnd: all, prevKv: false } });
  await runFor(200);
  expect(stalled.progress.isBacklogFull).toBe(true);
  await runFor(3_000);
  expect(stalled.progress.isBacklogFull).toBe(false);
});
