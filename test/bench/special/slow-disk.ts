/**
 * Each sync on the leader takes 800 ms, while clients write through the two followers. strace delays
 * the system calls, because a preloaded library has no effect on a Go program.
 */
import { Background } from '../../conformance/lib/process.ts';
import { sleep } from '../../../node/src/platform/testing/waiting.ts';
import { leaderOf } from '../lib/leader.ts';
import type { Workload } from '../lib/workload.ts';
import { SteadyLoad } from './run-load.ts';

const SYNC_DELAY_MS = 800;
/** The latency is measured after the disk has been slow for this long. */
const REACTION_MS = 10_000;
const PUTS = ['--rate', '100', '--put-percent', '100', '--before', '1s', '--after', '2s'];

export function slowDiskWorkload(): Workload {
  let load: SteadyLoad | undefined;
  let strace: Background | undefined;
  return {
    name: 'slow-leader-disk-3m-plain',
    group: 'slow-disk',
    members: 3,
    tls: false,
    short: false,
    ownCluster: { flags: [] },
    run: async (cluster) => {
      const leader = await leaderOf(cluster);
      const followers = cluster.endpoints.filter((url) => url !== leader.clientUrl);
      load = await SteadyLoad.connect(cluster, [...PUTS, '--endpoints', followers.join(',')]);
      const sample = await load.around(async () => {
        strace = new Background('strace', [
          ...['-f', '-o', '/dev/null', '-p', String(leader.process?.pid)],
          ...['-e', 'trace=fsync,fdatasync'],
          ...['-e', `inject=fsync,fdatasync:delay_enter=${SYNC_DELAY_MS}ms`],
        ]);
        await sleep(REACTION_MS);
      });
      if (strace === undefined || strace.hasEnded || strace.pid < 0)
        throw new Error('strace is not installed, or is not permitted to attach to the leader');
      return sample;
    },
    finish: async () => {
      await strace?.stop('SIGKILL');
      await load?.end();
      load = strace = undefined;
    },
  };
}
