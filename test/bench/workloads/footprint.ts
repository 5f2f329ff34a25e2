/** The cost of a member that has just started. */
import { EtcdctlCluster } from '../../support/etcdctl-cluster.ts';
import { scratchDirectory } from '../../support/paths.ts';
import { sleep } from '../../../node/src/foundation/platform/testing/waiting.ts';
import { binaryOf, etcdBenchmark, fill } from '../lib/generator.ts';
import { memoryOf } from '../lib/measure.ts';
import type { Sample, Server, Workload } from '../lib/workload.ts';
import { loadWorkload } from './kv.ts';

/** V8 shrinks its heap about 30 s after the start. */
const IDLE_SECONDS = 45;
const IDLE_MEMBERS = 3;
const FIRST_REQUESTS = 30_000;

const common = { group: 'footprint', members: 1, tls: false, short: false, isCold: true } as const;

export function footprintWorkloads(): Workload[] {
  return [
    { ...common, name: 'idle-1m-plain', run: idleRounds() },
    {
      ...common,
      name: 'first-puts-3m-mtls-1000c',
      members: 3,
      tls: true,
      ...loadWorkload('put', 1000, (scale) => Math.ceil(60_000 * scale), []),
    },
    firstRequests('puts', ['put', '--val-size', '256', '--key-space-size', '100000']),
    firstRequests('ranges', ['range', 'key', '--consistency', 'l']),
  ];
}

/** Includes the connections and V8's compilation, which the other workloads of `--short` omit. */
function firstRequests(kind: string, args: readonly string[]): Workload {
  return {
    ...common,
    name: `first-${kind}-3m-plain-1000c`,
    members: 3,
    short: true,
    run: async (cluster, scale) => {
      const total = Math.ceil(FIRST_REQUESTS * scale);
      const words = [...args, '--total', String(total)];
      const { steady: _, ...sample } = await etcdBenchmark(cluster, 1000, total, words);
      return sample;
    },
  };
}

/**
 * Idle members do not affect each other, so those of three rounds of both servers wait at the same
 * time. Each round then reports one of them.
 */
function idleRounds(): Workload['run'] {
  let unreported: Record<Server, Sample[]> = { ours: [], etcd: [] };
  return async (_, scale, server) => {
    if (unreported[server].length === 0) unreported = await measureIdle(IDLE_SECONDS * scale);
    return unreported[server].pop()!;
  };
}

async function measureIdle(seconds: number): Promise<Record<Server, Sample[]>> {
  const clusters: Record<Server, EtcdctlCluster[]> = { ours: [], etcd: [] };
  const start = (server: Server): Promise<EtcdctlCluster> =>
    EtcdctlCluster.start({
      binary: binaryOf(server),
      members: 1,
      tls: false,
      directory: scratchDirectory('bench-idle'),
    });
  // Node.js writes its compile cache when a member exits. All later starts in the run use it.
  await (await start('ours')).stop();
  try {
    for (let n = 0; n < IDLE_MEMBERS; n++) {
      for (const server of ['ours', 'etcd'] as const) {
        const cluster = await start(server);
        clusters[server].push(cluster);
        await fill(cluster, 1_000, 256);
      }
    }
    await sleep(seconds * 1000);
    const sampleOf = (each: EtcdctlCluster): Sample => ({
      operations: 1,
      seconds,
      figures: memoryOf(each),
    });
    return { ours: clusters.ours.map(sampleOf), etcd: clusters.etcd.map(sampleOf) };
  } finally {
    await Promise.all([...clusters.ours, ...clusters.etcd].map((cluster) => cluster.stop()));
  }
}
