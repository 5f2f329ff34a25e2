/** Each sync on the leader takes 800 ms, while clients write through the two followers. */
import { sleep } from '../../../node/src/foundation/platform/testing/waiting.ts';
import { delaySyncs } from '../lib/delay-syncs.ts';
import { leaderOf } from '../lib/leader.ts';
import type { Workload } from '../lib/workload.ts';
import { SteadyLoad } from './run-load.ts';

const SYNC_DELAY_MS = 800;
/** The latency is measured after the disk has been slow for this long. */
const REACTION_MS = 10_000;
const PUTS = ['--rate', '100', '--put-percent', '100', '--before', '1s', '--after', '2s'];

export function slowDiskWorkload(): Workload {
  let load: SteadyLoad | undefined;
  return {
    name: 'slow-leader-disk-3m-plain',
    group: 'slow-disk',
    members: 3,
    tls: false,
    short: false,
    isLong: true,
    ownCluster: { flags: [] },
    run: async (cluster) => {
      const leader = await leaderOf(cluster);
      const followers = cluster.endpoints.filter((url) => url !== leader.clientUrl);
      load = await SteadyLoad.connect(cluster, [...PUTS, '--endpoints', followers.join(',')]);
      let endDelays: (() => Promise<void>) | undefined;
      const sample = await load.around(async () => {
        endDelays = delaySyncs(leader, SYNC_DELAY_MS);
        await sleep(REACTION_MS);
      });
      await endDelays?.();
      return sample;
    },
    finish: async () => {
      await load?.end();
      load = undefined;
    },
  };
}
