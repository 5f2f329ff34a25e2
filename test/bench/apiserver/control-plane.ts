/** A control plane under the load of its nodes, and while its store loses the leader. */
import { sleep } from '../../../node/src/foundation/platform/testing/waiting.ts';
import { leaderOf } from '../lib/leader.ts';
import { memoryOf, startCpuMeter } from '../lib/measure.ts';
import { median } from '../lib/statistics.ts';
import type { Cluster, Sample, Setup, Workload } from '../lib/workload.ts';
import { apiServerVersion, startApiServer } from './api-server.ts';
import { latenciesOf, longestGapMs, NodeLoad, RENEWAL_SECONDS, type Write } from './node-load.ts';

/** What kubeadm sets. */
const STORE_FLAGS = ['--snapshot-count', '10000', '--watch-progress-notify-interval', '5s'];
/** The warm-up creates each node's lease. An idle cluster has to finish starting instead. */
const SIZES = [
  { label: 'idle', nodes: 0, warmUpSeconds: 15, seconds: 15 },
  { label: '100-nodes', nodes: 100, warmUpSeconds: RENEWAL_SECONDS, seconds: 20 },
  { label: '500-nodes', nodes: 500, warmUpSeconds: RENEWAL_SECONDS, seconds: 20 },
] as const;
/**
 * V8 compiles a member's code during its first minutes, which costs CPU that a member of a real
 * cluster spent long ago. The second size runs on the same members, so its warm-up can be short.
 */
const SETTLED = { ageSeconds: 300, nodes: [100, 500], warmUpSeconds: 30, seconds: 60 } as const;
/** Election timeouts are random, so one kill says little. */
const KILLS = 3;
const FAILOVER = { nodes: 500, killAfterMs: 1000, seconds: 5 } as const;

const loads = new WeakMap<Cluster, NodeLoad>();
const startTimesMs = new WeakMap<Cluster, number>();

export function controlPlaneWorkloads(): Workload[] {
  return ([3, 1] as const).flatMap((members) => {
    const setup: Setup = {
      title: `kube-apiserver, ${members === 1 ? 'one member' : 'three members'}`,
      flags: STORE_FLAGS,
      isSimultaneous: true,
      check: apiServerVersion,
      start: async (cluster) => {
        loads.set(cluster, new NodeLoad(await startApiServer(cluster)));
        startTimesMs.set(cluster, performance.now());
      },
    };
    const common = { group: 'apiserver', members, tls: true, short: false, setup };
    const steady = SIZES.map(({ label, nodes, warmUpSeconds, seconds }): Workload => ({
      ...common,
      name: `apiserver-${label}-${members}m`,
      isLong: members === 1,
      prepare: async (cluster, scale) => {
        checkSuccess(await loads.get(cluster)!.run(nodes, warmUpSeconds * scale));
      },
      run: (cluster, scale) => measureSteady(cluster, nodes, Math.max(1, seconds * scale)),
    }));
    const settled = SETTLED.nodes.map((nodes): Workload => ({
      ...common,
      name: `settled-apiserver-${nodes}-nodes-3m`,
      isLong: true,
      prepare: (cluster, scale) => settle(cluster, nodes, scale),
      run: (cluster, scale) => measureSteady(cluster, nodes, Math.max(1, SETTLED.seconds * scale)),
    }));
    // The failover comes last, because it restarts members.
    const failover = { ...common, name: 'apiserver-failover-3m', run: measureFailover };
    return members === 1 ? steady : [...steady, ...settled, failover];
  });
}

async function settle(cluster: Cluster, nodes: number, scale: number): Promise<void> {
  const ageSeconds = (performance.now() - startTimesMs.get(cluster)!) / 1000;
  const seconds = Math.max(SETTLED.ageSeconds * scale - ageSeconds, SETTLED.warmUpSeconds * scale);
  checkSuccess(await loads.get(cluster)!.run(nodes, seconds));
}

function checkSuccess(writes: readonly Write[]): void {
  const failed = writes.filter((each) => 'error' in each);
  if (failed.length === 0) return;
  throw new Error(
    `${failed.length} of ${writes.length} writes failed: ${String(failed[0]?.error)}`,
  );
}

async function measureSteady(cluster: Cluster, nodes: number, seconds: number): Promise<Sample> {
  const usedCpuUs = startCpuMeter(cluster);
  const beganMs = performance.now();
  const writes = await loads.get(cluster)!.run(nodes, seconds);
  const cpuMillicores = usedCpuUs() / (performance.now() - beganMs);
  checkSuccess(writes);
  const figures = { cpuMillicores, ...memoryOf(cluster), ...latenciesOf(writes) };
  return { operations: Math.max(1, writes.length), seconds, figures };
}

async function measureFailover(cluster: Cluster, scale: number): Promise<Sample> {
  const kills: Write[][] = [];
  while (kills.length < Math.ceil(KILLS * scale)) {
    const leader = await leaderOf(cluster);
    const [writes] = await Promise.all([
      loads.get(cluster)!.run(FAILOVER.nodes, FAILOVER.seconds),
      sleep(FAILOVER.killAfterMs).then(() => leader.kill()),
    ]);
    kills.push(writes);
    leader.start();
    await cluster.untilHealthy();
  }
  const writes = kills.flat();
  return {
    operations: writes.length,
    seconds: kills.length * FAILOVER.seconds,
    figures: {
      gapMs: median(kills.map(longestGapMs)),
      failedWrites: writes.filter((each) => 'error' in each).length,
      ...latenciesOf(writes),
    },
  };
}
