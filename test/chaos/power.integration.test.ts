// Cuts power under load, on disks that lose unsynced data. Every acknowledged write must survive,
// and every member must restart. CHAOS_SECONDS extends the run, and CHAOS_SEED replays it.
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { Client } from '../../node/src/foundation/client/index.ts';
import { SimRandom } from '../simulation/world/random.ts';
import { MaintenanceService } from '../../node/src/foundation/wire/gen/rpc.ts';
import { Caller } from '../support/caller.ts';
import { startCluster, type TestCluster } from '../support/cluster.ts';
import type { TestMember } from '../support/member.ts';
import { eventually, sleep } from '../../node/src/foundation/platform/testing/waiting.ts';
import { LossyDisks } from './disk/lossy-cluster.ts';
import type { DiskFault } from './disk/lossy-disk.ts';
import { NOTHING_SURVIVES } from './disk/rollback.ts';
import { findLeader } from './leadership.ts';
import type { Load } from './load/load.ts';
import { compile, noCompiler, type Built } from './native/compile.ts';
import { HEALTHY_MS, repeat, restartOf, TEST_TIMEOUT_MS, underLoad } from './under-load.ts';

const SEED = Number(process.env['CHAOS_SEED'] ?? Math.floor(Math.random() * 2 ** 31));
/**
 * Frequent snapshots create and remove files often, and make restarted members catch up from
 * snapshots.
 */
const FLAGS = ['--snapshot-count', '40', '--snapshot-catchup-entries', '10'];
const END_MS = 60_000;
/** Number of tests in this file that cut power under load. */
const LOADS = 3;
/** Sync durations. */
const PACES_US = [2_000, 20_000, 60_000];
const STALL_US = 3_000_000;
const reason = noCompiler();
if (reason !== undefined) console.log(`skipped: power failures: ${reason}`);

describe.skipIf(reason !== undefined)(`power failures (${reason ?? `seed ${SEED}`})`, () => {
  let library: Built;
  beforeAll(() => {
    library = compile('lossy-disk.so');
  });
  const random = new SimRandom(SEED);
  let unsynced = 0;
  let loads = 0;
  afterAll(() => {
    library.remove();
    // A single test may happen to find everything synced.
    if (loads === LOADS) expect(unsynced).toBeGreaterThan(0);
  });

  async function onLossyDisks(
    members: number,
    faults: (cluster: TestCluster, disks: LossyDisks, load: Load) => Promise<void>,
  ): Promise<void> {
    const disks = new LossyDisks(library.path);
    const options = { members, place: disks.place, flags: FLAGS };
    try {
      await underLoad(options, (cluster, load) => faults(cluster, disks, load));
    } finally {
      const { total } = disks;
      unsynced += total.unsynced;
      loads++;
      console.log(
        `of ${total.unsynced} unsynced changes ${total.writes} writes and ${total.names} names were lost`,
      );
    }
  }

  test(
    'of the whole cluster, and of one member',
    async () => {
      await onLossyDisks(3, async (cluster, disks, load) => {
        await repeat(5, async (round) => {
          const leader = cluster.members.indexOf(await findLeader(cluster, HEALTHY_MS));
          disks.setPace(leader, random.pick(PACES_US));
          await sleep(random.between(50, 400));
          const isOfOne = round % 5 === 2;
          const first = isOfOne ? leader : random.below(3);
          const indexes = isOfOne ? [leader] : [0, 1, 2];
          if (random.chance(0.3)) defragment(cluster.member(first), cluster);
          if (isOfOne) {
            // Stall its disk first, so that another member becomes leader and grants leases that
            // last at least as long.
            disks.of(leader).set('syncDelayUs', STALL_US);
            await sleep(random.between(1_500, 4_000));
          } else if (random.chance(0.3)) {
            await disks.crash(cluster.member(first), first, 20, random);
          } else {
            await load.write(); // power is cut right after the response
          }
          disks.setPace(leader, random.pick(PACES_US));
          await disks.losePower(cluster.members, indexes, random);
          // The others must have every acknowledged write even without the member that was ahead.
          const late = indexes.length === 3 && random.chance(0.8) ? [leader] : [];
          const early = indexes.filter((index) => !late.includes(index));
          for (const group of [early, late]) {
            if (group.length === 0) continue;
            await restartOf(
              group.map((index) => cluster.member(index)),
              cluster,
            );
          }
        });
      });
    },
    TEST_TIMEOUT_MS,
  );

  test(
    'of the only member, at any disk change, and again during recovery',
    async () => {
      await onLossyDisks(1, async (cluster, disks, load) => {
        const member = cluster.member(0);
        await repeat(5, async (round) => {
          disks.setPace(-1, random.pick(PACES_US));
          await sleep(random.between(10, 200));
          if (round % 2 === 0) defragment(member, cluster);
          if (random.chance(0.7)) await disks.crash(member, 0, 40, random);
          else await load.write();
          await disks.losePower(cluster.members, [0], random);
          if (round % 2 === 1) {
            member.start();
            await disks.crash(member, 0, 12, random);
            await disks.losePower(cluster.members, [0], random);
          }
          await restartOf([member], cluster);
        });
      });
    },
    TEST_TIMEOUT_MS,
  );

  test(
    'after a failed sync or write, and on a full disk: members exit and restart',
    async () => {
      await onLossyDisks(3, async (cluster, disks) => {
        const faults: readonly DiskFault[] = ['failSyncs', 'failWrites', 'isFull'];
        await repeat(faults.length, async (round) => {
          const fault = faults[round % faults.length]!;
          const leader = cluster.members.indexOf(await findLeader(cluster, HEALTHY_MS));
          const others = [0, 1, 2].filter((index) => index !== leader);
          const indexes = fault === 'isFull' ? [leader, others[0]!] : [leader];
          for (const index of indexes) disks.of(index).set(fault, 1);
          const members = indexes.map((index) => cluster.member(index));
          for (const member of members) {
            await endOf(member);
            expect(member.exitCode).toBeGreaterThan(0);
          }
          if (fault === 'isFull') {
            // On a full disk they may serve or exit again, but must not corrupt their data.
            for (const member of members) member.start();
            await sleep(random.between(200, 1_500));
          }
          await disks.losePower(cluster.members, indexes, random);
          await restartOf(members, cluster);
        });
      });
    },
    TEST_TIMEOUT_MS,
  );

  test('a disk that ignores syncs loses acknowledged writes', async () => {
    const disks = new LossyDisks(library.path);
    const cluster = await startCluster({ place: disks.place, startTimeoutMs: HEALTHY_MS });
    try {
      using client = new Client({ endpoints: cluster.endpoints, timeoutMs: HEALTHY_MS });
      await client.put('before', 'safe');
      disks.of(0).set('isLying', 1);
      await client.put('after', 'lost');
      await cluster.member(0).kill();
      expect(disks.of(0).losePower(NOTHING_SURVIVES).writes).toBeGreaterThan(0);
      cluster.member(0).start();
      await cluster.untilHealthy(HEALTHY_MS);
      expect((await client.range('before')).count).toBe(1);
      expect((await client.range('after')).count).toBe(0);
    } finally {
      await cluster.stop();
    }
  });
});

/** Starts defragmenting a member, which may die in the process. */
function defragment({ clientUrl }: TestMember, { clientTls }: TestCluster): void {
  const caller = new Caller(clientUrl, clientTls);
  void caller
    .unary(MaintenanceService.defragment)
    .catch(() => {})
    .finally(() => caller.close());
}

/** Fails if the process keeps running. */
async function endOf(member: TestMember): Promise<void> {
  await eventually(`the end of ${member.name}`, () => !member.isRunning, END_MS);
}
