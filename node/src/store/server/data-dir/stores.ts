// Opens the database and what is kept in it, for a first start and for a restart.
import type { Logger, World } from '../../../foundation/base/index.ts';
import {
  CHECKPOINT_FROM_BYTES,
  type BootstrapPlan,
  type PeerGet,
} from '../../member-data/index.ts';
import { Membership, type ClusterMember, ConsistentIndex } from '../../apply/index.ts';
import { Backend, BackendTimes, CheckpointTotals, SnapshotFiles } from '../../storage/index.ts';
import type { DataPaths, ServerConfig } from '../../server-flags/index.ts';
import type { Bootstrapped } from '../member/member-deps.ts';

export interface DataDirOptions {
  readonly config: ServerConfig;
  readonly world: World;
  readonly logger: Logger;
  /** The initial members, if the caller already knows them. */
  readonly bootstrapPlan?: BootstrapPlan | undefined;
  /** Running members that may have joined after this disk was last written. */
  readonly knownPeers?: readonly ClusterMember[] | undefined;
  readonly onWalSync: (durationMs: number) => void;
  /** Called after each backend commit. */
  readonly onCommit?: ((durationMs: number) => void) | undefined;
  /** Defaults to etcd's segment size. */
  readonly walSegmentBytes?: number | undefined;
  /** The database size from which an index checkpoint is kept. */
  readonly checkpointFromBytes?: number | undefined;
}

export interface OpenOptions extends DataDirOptions {
  readonly onFatal: (error: unknown) => void;
  /** Receives a function for each opened file, which closes it if the start fails later. */
  readonly onOpened?: ((close: () => Promise<void>) => void) | undefined;
}

export interface BootstrapOptions extends OpenOptions {
  readonly peerGet: PeerGet;
  /** Returns `--initial-cluster` or the result of discovery. */
  readonly initialCluster: () => Promise<string>;
}

export async function openStores(
  options: OpenOptions,
  paths: DataPaths,
  { clusterId, localId }: Pick<BootstrapPlan, 'clusterId' | 'localId'>,
) {
  const { config, world, logger } = options;
  const consistentIndex = new ConsistentIndex();
  const times = new BackendTimes();
  const checkpoint = {
    path: paths.checkpoint,
    minDatabaseBytes: options.checkpointFromBytes ?? CHECKPOINT_FROM_BYTES,
    // Nobody can rebuild a single member. With the index, it can start despite a damaged leaf.
    isRequired: () => membership.list().length === 1,
    totals: new CheckpointTotals(),
  };
  const damage: Bootstrapped['damage'] = {};
  let opened: Backend | undefined;
  const openBackend = async (): Promise<Backend> => {
    const backend: Backend = await Backend.openEarly(world, paths.database, {
      logger,
      batchIntervalMs: config.backendBatchIntervalMs,
      batchLimit: config.backendBatchLimit,
      // Opening can commit a repair before the consistent index has been loaded.
      beforeCommit: () => {
        if (opened !== undefined) consistentIndex.write(opened.bucket('meta'));
      },
      onFatal: options.onFatal,
      onDamage: (error) => damage.report?.(error),
      onCommit: options.onCommit,
      times,
      // Without fsync the data is disposable, as in the member that verifies a backup.
      checkpoint: config.unsafeNoFsync ? undefined : checkpoint,
    });
    opened = backend;
    return backend;
  };
  const backend = await openBackend();
  options.onOpened?.(() => backend.abandon());
  consistentIndex.load(backend.bucket('meta'));
  const membership = new Membership({
    clusterId,
    localId,
    maxLearners: config.maxLearners,
    logger,
  });
  membership.recover(backend);
  const files = new SnapshotFiles(world.disk, paths.snapDir, logger, world.clock);
  return { backend, openBackend, damage, consistentIndex, membership, files };
}

export function walOptions(options: OpenOptions) {
  return {
    logger: options.logger,
    onFatal: options.onFatal,
    onSync: options.onWalSync,
    clock: options.world.clock,
    unsafeNoSync: options.config.unsafeNoFsync,
    segmentBytes: options.walSegmentBytes,
  };
}
