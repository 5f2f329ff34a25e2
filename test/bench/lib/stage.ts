/** Groups workloads by the cluster that they need, and measures them on it. */
import { readFileSync, rmSync } from 'node:fs';
import { EtcdctlCluster } from '../../support/etcdctl-cluster.ts';
import { scratchDirectory } from '../../support/paths.ts';
import { killChildren } from '../../support/process.ts';
import { sleep } from '../../../node/src/foundation/platform/testing/waiting.ts';
import { breakIn } from '../workloads/kv.ts';
import { binaryOf } from './generator.ts';
import { memoryOf, resetPeak, snapshot, used, type Usage } from './measure.ts';
import type { Figures } from './statistics.ts';
import type { Dataset, Sample, Server, Setup, Workload } from './workload.ts';

/** Deferred work, such as a database commit up to 500 ms later, counts toward the load. */
const SETTLE_MS = 600;
/** After the break-in, a workload only has to warm up its own code path. */
const BROKEN_IN_WARM_UP = 0.5;
const STOP_TIMEOUT_MS = 30_000;

/** A cluster and the workloads that run on it. */
export interface Stage {
  readonly title: string;
  readonly members: 1 | 3;
  readonly tls: boolean;
  readonly flags: readonly string[];
  readonly isShared: boolean;
  readonly dataset: Dataset | undefined;
  readonly setup: Setup | undefined;
  readonly workloads: Workload[];
}

/** A stage's running cluster, of one of the two servers. */
export interface Turn {
  measure(workload: Workload): Promise<Figures>;
  /** The end of each member's log. */
  logTails(): string;
  close(): Promise<void>;
}

/**
 * Workloads with the same member count and TLS mode share a cluster, unless they require their own.
 */
export function stagesOf(workloads: readonly Workload[]): Stage[] {
  const stages = new Map<string, Stage>();
  const coldFirst = workloads.toSorted((a, b) => Number(!a.isCold) - Number(!b.isCold));
  for (const workload of coldFirst) {
    const { name, members, tls, ownCluster, dataset, setup } = workload;
    const isShared = (ownCluster ?? dataset ?? setup) === undefined;
    const shared = `${members === 1 ? 'one member' : 'three members'}, ${tls ? 'mTLS' : 'plain'}`;
    const title = isShared ? shared : ((dataset ?? setup)?.title ?? name);
    const flags = (ownCluster ?? setup)?.flags ?? [];
    if (!stages.has(title))
      stages.set(title, { title, members, tls, flags, isShared, dataset, setup, workloads: [] });
    stages.get(title)?.workloads.push(workload);
  }
  return [...stages.values()];
}

interface TurnOptions {
  readonly scale: number;
  /** Whether a shared cluster is warmed up until its cost per request is stable. */
  readonly breaksIn: boolean;
  readonly binary?: string;
}

export async function openTurn(
  stage: Stage,
  server: Server,
  { scale, breaksIn, binary = binaryOf(server) }: TurnOptions,
): Promise<Turn> {
  const { members, tls, flags, dataset } = stage;
  const directory = scratchDirectory('bench');
  const options = { binary, members, tls, flags, directory };
  const cluster = await (dataset?.open(binary, scale) ??
    stage.setup?.open?.(options) ??
    EtcdctlCluster.start(options));
  await stage.setup?.start(cluster, scale).catch(async (error: unknown) => {
    await killChildren();
    await stage.setup?.stop?.(cluster);
    throw error;
  });
  let isBrokenIn = false;
  return {
    measure: async (workload) => {
      if (breaksIn && stage.isShared && !isBrokenIn && workload.isCold !== true) {
        await breakIn(cluster, scale);
        isBrokenIn = true;
      }
      const warmUp = Math.min(workload.warmUp ?? 0, isBrokenIn ? BROKEN_IN_WARM_UP : Infinity);
      return measure(workload, cluster, server, scale, warmUp);
    },
    logTails: () =>
      cluster.members
        .map(({ name, logFile }) => `  ${name}: …${readFileSync(logFile, 'utf8').slice(-1500)}`)
        .join('\n'),
    close: async () => {
      // Only a dataset is used again, so only its member has to stop cleanly.
      const signal = dataset === undefined ? 'SIGKILL' : 'SIGTERM';
      for (const member of cluster.members) await member.stop(signal, STOP_TIMEOUT_MS);
      // A load generator that failed to start may still be running.
      await killChildren();
      await stage.setup?.stop?.(cluster);
      rmSync(directory, { recursive: true, force: true });
    },
  };
}

async function measure(
  workload: Workload,
  cluster: EtcdctlCluster,
  server: Server,
  scale: number,
  warmUp: number,
): Promise<Figures> {
  try {
    if (warmUp > 0) {
      await workload.prepare?.(cluster, scale * warmUp);
      await workload.run(cluster, scale * warmUp, server);
      await workload.finish?.();
    }
    await workload.prepare?.(cluster, scale);
    await sleep(SETTLE_MS);
    resetPeak(cluster);
    const before = snapshot(cluster);
    const sample = await workload.run(cluster, scale, server);
    await sleep(SETTLE_MS);
    const exited = cluster.members.find((member) => !member.isRunning);
    if (exited !== undefined) throw new Error(`${exited.name} has exited`);
    const usage = used(sample.steady?.from ?? before, snapshot(cluster));
    return { ...memoryOf(cluster), ...figuresOf(sample, usage) };
  } finally {
    await workload.finish?.();
  }
}

function figuresOf(sample: Sample, usage: Usage): Figures {
  const { operations, seconds, p50Ms, p99Ms, maxMs, generatorCpuUs, steady } = sample;
  const counted = steady?.operations ?? operations;
  return {
    operations,
    seconds,
    perSecond: operations / seconds,
    ...(p50Ms === undefined ? {} : { p50Ms }),
    ...(p99Ms === undefined ? {} : { p99Ms }),
    ...(maxMs === undefined ? {} : { maxMs }),
    cpuUs: usage.cpuUs / counted,
    peakBytes: usage.peakBytes,
    writtenBytes: usage.writtenBytes / counted,
    ...(generatorCpuUs === undefined ? {} : { generatorCpuUs: generatorCpuUs / operations }),
    ...sample.figures,
  };
}
