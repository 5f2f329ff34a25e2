/** A workload runs on etcd and on Binnacle, in clusters that differ only in the binary. */
import type { EtcdctlCluster, EtcdctlClusterOptions } from '../../support/etcdctl-cluster.ts';
import type { Snapshot } from './measure.ts';

export type Cluster = EtcdctlCluster;

export type Server = 'ours' | 'etcd';

/** Data that takes so long to create that all rounds and both servers share it. */
export interface Dataset {
  readonly title: string;
  /** @throws Error if the disk has too little free space */
  checkSpace(scale: number): void;
  /** Starts a server on the data, after creating it if necessary. */
  open(binary: string, scale: number): Promise<Cluster>;
}

/** A cluster that several workloads share, and what runs on it before the first of them. */
export interface Setup {
  readonly title: string;
  readonly flags: readonly string[];
  /** Whether both servers are measured at the same time, so that a disturbance affects both. */
  readonly isSimultaneous: boolean;
  /** @throws Error if a required program is missing */
  readonly check: () => void;
  /** Starts the cluster, if it does not run on loopback. */
  open?(options: EtcdctlClusterOptions): Promise<Cluster>;
  /** Releases what `open` created. */
  stop?(cluster: Cluster): Promise<void>;
  /** The processes that this starts are killed with the cluster. */
  start(cluster: Cluster, scale: number): Promise<void>;
}

export interface Sample {
  /** The divisor for CPU and bytes: requests, delivered events or listed keys. */
  readonly operations: number;
  /** From the first operation to the last: `operations / seconds` is the throughput. */
  readonly seconds: number;
  readonly p50Ms?: number;
  readonly p99Ms?: number;
  readonly maxMs?: number;
  /** The generator shares the machine, so its CPU time limits the throughput. */
  readonly generatorCpuUs?: number;
  /**
   * Excludes setup, such as connecting, from the measurement: CPU and bytes count from this
   * snapshot.
   */
  readonly steady?: { readonly from: Snapshot; readonly operations: number };
  /** Additional figures to compare with etcd's. Names end with their unit. */
  readonly figures?: Readonly<Record<string, number>>;
}

export interface Workload {
  /** Unique and in kebab-case, such as put-256b-3m-mtls-1000c. */
  readonly name: string;
  /** `--only` selects a whole group. */
  readonly group: string;
  readonly members: 1 | 3;
  readonly tls: boolean;
  /** The number of concurrent clients, if applicable. */
  readonly clients?: number;
  /** Included in `--short`, which CI runs. */
  readonly short: boolean;
  /** The position on a growth axis. */
  readonly point?: { readonly axis: string; readonly value: number };
  /**
   * Requests a separate cluster with these flags, for workloads that load a lot of data or restart
   * members.
   */
  readonly ownCluster?: { readonly flags: readonly string[] };
  readonly dataset?: Dataset;
  readonly setup?: Setup;
  /** Runs first on its shared cluster, before the members are warmed up. */
  readonly isCold?: boolean;
  /** Takes minutes, so `--long-rounds` limits its rounds. */
  readonly isLong?: boolean;
  /**
   * The number of unmeasured runs that come first, so that servers are compared in a steady state.
   */
  readonly warmUp?: number;
  /** Loads data; not measured. `scale` multiplies the amount of work. */
  prepare?(cluster: Cluster, scale: number): Promise<void>;
  /** Measured: CPU, memory and disk of all members are read before and after. */
  run(cluster: Cluster, scale: number, server: Server): Promise<Sample>;
  /** Stops whatever `prepare` or `run` left running. Always called, and not measured. */
  finish?(): Promise<void>;
}
