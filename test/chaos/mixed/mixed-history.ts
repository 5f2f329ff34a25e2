// Clusters of this version and another server, under load. Each fault occurs once with each server
// as the leader, and the history must be linearizable. CHAOS_SECONDS adds random rounds, and
// CHAOS_SEED changes the choices.
import type { TestContext } from 'vitest';
import { BINARY } from '../../support/binary.ts';
import type { Place } from '../../support/cluster.ts';
import { SimRandom } from '../../simulation/world/random.ts';
import { moveLeaderTo } from '../leadership.ts';
import { BadNetwork, noBadNetwork } from '../network/bad-network.ts';
import { OTHER_SERVERS } from '../../support/other-servers.ts';
import { expectRunning, HEALTHY_MS, repeat, TEST_TIMEOUT_MS, underLoad } from '../under-load.ts';
import { ELECTION_MS, FAULTS } from './faults.ts';

export const SEED = Number(process.env['CHAOS_SEED'] ?? 1);
export const MIXED_TIMEOUT_MS = 2 * TEST_TIMEOUT_MS;
/** Variables instead of flags, because a server ignores those that it does not know. */
const SETTINGS = {
  ETCD_ELECTION_TIMEOUT: String(ELECTION_MS),
  ETCD_HEARTBEAT_INTERVAL: String(ELECTION_MS / 10),
  ETCD_SNAPSHOT_COUNT: '100',
  ETCD_STRICT_RECONFIG_CHECK: 'false',
  // The checks read the whole log.
  ETCD_MAX_WALS: '0',
};

const noPartitions = noBadNetwork();
if (noPartitions !== undefined)
  console.log(`skipped: partitions of mixed clusters: ${noPartitions}`);

function placeOf(binary: string, index: number, network: BadNetwork | undefined): Place {
  const place = network?.place(index);
  const prefix = binary.endsWith('etcd-3.5') ? 'ETCD_EXPERIMENTAL' : 'ETCD';
  const env = { ...SETTINGS, [`${prefix}_SNAPSHOT_CATCHUP_ENTRIES`]: '20' };
  return { ...place, launch: () => ({ ...place?.launch?.(), binary, env }) };
}

export async function expectLinearizableWith(
  name: keyof typeof OTHER_SERVERS,
  { skip }: TestContext,
): Promise<void> {
  const other = await OTHER_SERVERS[name]();
  if (other === undefined) return skip(`${name} is not installed`);
  const random = new SimRandom(SEED).fork(name);
  const binaries = [BINARY, other, random.pick([BINARY, other])];
  const network = noPartitions === undefined ? await BadNetwork.start(4, SEED) : undefined;
  const place = (index: number): Place => placeOf(binaries[index]!, index, network);
  try {
    await underLoad({ members: 3, place }, (cluster, load) =>
      repeat(2 * FAULTS.length, async (round) => {
        const fault = FAULTS[round >> 1] ?? random.pick(FAULTS);
        const side = round % 2;
        const leader = cluster.member(side);
        const follower = cluster.member(1 - side);
        const spare = placeOf(binaries[1 - side]!, 3, network);
        await moveLeaderTo(leader, cluster);
        await fault({ cluster, load, random, network, leader, follower, spare });
        await cluster.untilHealthy(HEALTHY_MS);
        expectRunning(cluster.members);
      }),
    );
  } finally {
    await network?.close();
  }
}
