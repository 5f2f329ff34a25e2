// A follower receives a snapshot while the leader keeps writing, and far more than the leader keeps
// in memory is appended before it arrives. One snapshot must be enough.
import { expect, test } from 'vitest';
import { pause, utf8FromText } from '../../../node/src/foundation/base/index.ts';
import { PutRequest } from '../../../node/src/foundation/wire/gen/rpc.ts';
import { quietCluster } from '../testing/quiet-cluster.ts';
import { SimRandom } from '../world/random.ts';
import { Scheduler } from '../world/scheduler.ts';
import type { Host } from './host.ts';

const FLAGS = { 'snapshot-count': '50', 'snapshot-catchup-entries': '4', 'max-wals': '1' };
/** Longer than the interval between purges of the log files. */
const TRANSFER_MS = 70_000;

const memberOf = (host: Host) => host.process!.member!;

/** The follower is down and needs a snapshot. `sent` lists the snapshots that the leader sends. */
async function laggingFollower(seed: number, flags: Record<string, string> = FLAGS) {
  const random = new SimRandom(seed);
  const scheduler = new Scheduler((error) => {
    throw error;
  });
  const cluster = quietCluster(scheduler, seed, { flags: [flags, flags, flags] });
  const runFor = (spanMs: number) => scheduler.run(scheduler.nowMs + spanMs);
  for (const host of cluster.hosts) host.start();
  await scheduler.run(60_000, () => cluster.processes().every((one) => one.isServing));
  const leading = cluster.leader()!;
  const leader = memberOf(leading);
  const follower = cluster.hosts.find((host) => host !== leading)!;
  follower.kill('process');
  let isWriting = true;
  void (async () => {
    while (isWriting) {
      const value = new Uint8Array(random.pick([10, 1_000, 30_000]));
      await leader.propose({ put: PutRequest.create({ key: utf8FromText('key'), value }) });
      await pause(leader.world.clock, 100);
    }
  })();
  await runFor(20_000);

  const sent: number[] = [];
  const { deps } = leader.snapshots as unknown as { deps: { send(one: unknown): unknown } };
  const send = deps.send.bind(deps);
  deps.send = async (snapshot) => {
    if (sent.push(scheduler.nowMs) === 1) await pause(leader.world.clock, TRANSFER_MS);
    return send(snapshot);
  };
  const expectCaughtUp = async () => {
    await runFor(10_000);
    isWriting = false;
    await runFor(2_000);
    const hashes = [leader, memberOf(follower)].map((one) => one.store.hashKv(0));
    await runFor(1_000);
    expect(await hashes[1]).toEqual(await hashes[0]);
  };
  const logFiles = async () => {
    const names = leader.world.disk.list(`${leader.config.dataDir}/member/wal`);
    await runFor(100);
    return (await names).filter((name) => name.endsWith('.wal'));
  };
  return { leader, follower, sent, runFor, expectCaughtUp, logFiles };
}

test.each([1, 2])(
  'one snapshot is enough, and then the log is released (seed %i)',
  async (seed) => {
    const { follower, sent, runFor, expectCaughtUp, logFiles } = await laggingFollower(seed);
    follower.start();
    await runFor(TRANSFER_MS - 1_000);
    const held = await logFiles();
    await expectCaughtUp();
    expect(sent).toHaveLength(1);
    await runFor(120_000);
    expect((await logFiles()).length).toBeLessThan(held.length);
  },
);

test('a follower gets another snapshot if the log files cannot be read', async () => {
  const { leader, follower, sent, runFor, expectCaughtUp, logFiles } = await laggingFollower(3);
  follower.start();
  await runFor(TRANSFER_MS - 1_000);
  for (const name of (await logFiles()).slice(0, -1))
    void leader.world.disk.remove(`${leader.config.dataDir}/member/wal/${name}`);
  await expectCaughtUp();
  expect(sent).toHaveLength(2);
});

test('a follower of a large database needs no snapshot while the log files reach back', async () => {
  const { leader, follower, sent, expectCaughtUp } = await laggingFollower(4);
  Object.defineProperty(leader.state.backend, 'sizeBytes', { value: 2 ** 30 });
  follower.start();
  await expectCaughtUp();
  expect(sent).toEqual([]);
});

test('a follower needs no snapshot if large entries have pushed the catch-up entries out of memory', async () => {
  const { leader, follower, sent, runFor, expectCaughtUp } = await laggingFollower(5, {});
  const put = PutRequest.create({ key: utf8FromText('large'), value: new Uint8Array(2 ** 20) });
  const { lastIndex } = leader.replica.log;
  for (let mib = 0; mib < 66; mib++) await Promise.all([leader.propose({ put }), runFor(500)]);
  expect(leader.replica.log.firstIndex).toBeGreaterThan(lastIndex);
  follower.start();
  await runFor(5_000);
  expect(sent).toEqual([]);
  await expectCaughtUp();
});
