// Opens or creates a member's WAL, backend, membership and raft state.
import { resolve } from 'node:path';
import { salvageOrReplace, formatId, type Logger, type World } from '../../base/index.ts';
import { Membership, type ClusterMember, ConsistentIndex, confStateOf } from '../../apply/index.ts';
import {
  Backend,
  BackendTimes,
  CheckpointTotals,
  SnapshotFiles,
  Wal,
  readNewestSnapshot,
  removeLog,
  hasContent,
} from '../../storage/index.ts';
import { decode, encode } from '../../wire/index.ts';
import { Metadata } from '../../wire/gen/etcdserver.ts';
import {
  ConfigError,
  LostDatabaseError,
  dataPaths,
  type DataPaths,
  type ServerConfig,
} from '../../server-flags/index.ts';
import type { Bootstrapped } from '../member/member-deps.ts';
import {
  assertConsistent,
  assertKnownVersion,
  entryUpTo,
  readLostState,
  saveLostState,
  withTerm,
} from '../../integrity/index.ts';
import { findData } from './found-data.ts';
import { forcedNewCluster } from './force-new-cluster.ts';
import {
  planNewCluster,
  planJoin,
  planResumedJoin,
  type BootstrapPlan,
  type PeerGet,
} from './bootstrap-plan.ts';
import { rejectMisplacedData } from './misplaced-data.ts';
import { forgetJoined, interruptedJoin, readJoined, saveJoined } from './joined-file.ts';
import { firstStartState, restartState } from './start-state.ts';
import { saveMissingSnapshotFile } from '../migration/snapshot-file.ts';
import { adoptV2Store } from '../migration/v2-store.ts';

/** A smaller database is read in about a second, even from a slow volume. */
const CHECKPOINT_FROM_BYTES = 128 * 1024 * 1024;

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

export interface BootstrapOptions extends DataDirOptions {
  readonly peerGet: PeerGet;
  /** Returns `--initial-cluster` or the result of discovery. */
  readonly initialCluster: () => Promise<string>;
  readonly onFatal: (error: unknown) => void;
  /** Receives a function for each opened file, which closes it if the start fails later. */
  readonly onOpened?: ((close: () => Promise<void>) => void) | undefined;
}

/**
 * @throws ConfigError, WalCorruptError, BackendCorruptError; a member never starts on damaged data
 */
export async function bootstrap(options: BootstrapOptions): Promise<Bootstrapped> {
  const { config, world } = options;
  const paths = dataPaths(config);
  await world.disk.makeDirectory(paths.memberDir);
  await world.disk.makeDirectory(paths.snapDir);
  await new SnapshotFiles(world.disk, paths.snapDir, options.logger).removeOrphans();
  const found = await findData(world, paths, options.logger);
  if (found === 'data') return restart(options, paths);
  if (found === 'database') {
    throw new ConfigError(
      `the data directory is incomplete: ${paths.database} exists, but there is no write-ahead log in ${paths.walDir}. Restore the log if you can. ${salvageOrReplace(paths.dataDir)}`,
    );
  }
  if (found === 'unbegun') {
    options.logger.warn(
      'discarding the WAL of an interrupted first start; this member never participated in the cluster',
      {
        path: paths.walDir,
      },
    );
    await removeLog(world.disk, paths.walDir);
  }
  return createMember(options, paths);
}

/** Creates a member that has no log, by bootstrapping a cluster or joining one. */
async function createMember(options: BootstrapOptions, paths: DataPaths): Promise<Bootstrapped> {
  const { config, world, logger } = options;
  const isNew = config.initialClusterState === 'new';
  if (isNew && config.forbidBootstrap) {
    throw new ConfigError(
      `not bootstrapping an empty cluster: ${resolve(paths.dataDir)} has no data, and --forbid-bootstrap (ETCD_FORBID_BOOTSTRAP) is set. Start the member with all of its previous flags, especially --data-dir, --name and --config-file. To create a new cluster, remove the setting`,
    );
  }
  if (isNew) await rejectMisplacedData(world.disk, paths.dataDir, config.name);
  const bootstrapPlan = options.bootstrapPlan ?? (await planStart(options, paths));
  const metadata = encode(Metadata, {
    nodeId: bootstrapPlan.localId,
    clusterId: bootstrapPlan.clusterId,
  });
  // These precede the log, so that no restart finds a log without the files that belong to it.
  if (bootstrapPlan.hasRunBefore === true) {
    const evidence = 'its data directory was empty, but the other members know that it has run';
    await saveLostState(world.disk, paths, bootstrapPlan, { ...bootstrapPlan, evidence });
  }
  const lost = await readLostState(world.disk, paths, bootstrapPlan);
  if (isNew) await forgetJoined(world.disk, paths);
  else await saveJoined(world.disk, paths, bootstrapPlan);
  const opened = await openStores(options, paths, bootstrapPlan);
  const wal = await Wal.create(world.disk, paths.walDir, metadata, walOptions(options));
  logger.info('starting a new member', {
    'local-member-id': formatId(bootstrapPlan.localId),
    'cluster-id': formatId(bootstrapPlan.clusterId),
  });
  return {
    ...opened,
    paths,
    clusterId: bootstrapPlan.clusterId,
    localId: bootstrapPlan.localId,
    wal,
    logConfirmed: Promise.resolve(),
    ...firstStartState(bootstrapPlan.members, !isNew, lost),
    snapshotIndex: 0,
    appliedTerm: 0,
    peers: isNew ? bootstrapPlan.members : [],
    remotes: bootstrapPlan.remotes,
  };
}

async function planStart(options: BootstrapOptions, paths: DataPaths): Promise<BootstrapPlan> {
  const { config, world, logger, peerGet } = options;
  const initialCluster = await options.initialCluster();
  if (config.initialClusterState === 'new')
    return planNewCluster(config, initialCluster, peerGet, logger);
  const earlier = await interruptedJoin(world.disk, paths);
  const resumed = earlier && (await planResumedJoin(config, earlier, peerGet, logger));
  return resumed ?? planJoin(config, initialCluster, peerGet, logger);
}

/** Reopens a member from its log. */
async function restart(options: BootstrapOptions, paths: DataPaths): Promise<Bootstrapped> {
  const { world, logger, config } = options;
  const newest = await readNewestSnapshot(world.disk, paths.walDir, logger);
  const snapshot = { index: newest.snapshot?.index ?? 0, term: newest.snapshot?.term ?? 0 };
  const snapshotIndex = snapshot.index;
  const { wal, state, confirmed } = await Wal.openEarly(
    world.disk,
    paths.walDir,
    snapshot,
    walOptions(options),
    newest.sound,
  );
  options.onOpened?.(() => wal.close());
  const { nodeId, clusterId } = decode(Metadata, state.metadata);
  const hasDatabase = await adoptSnapshotDatabase(options, paths, snapshotIndex, confirmed);
  if (!hasDatabase && snapshotIndex > 0) {
    throw new LostDatabaseError(
      `database file (${paths.database}) of the backend is missing or empty, and cannot be rebuilt from the log, which starts at index ${snapshotIndex}`,
    );
  }
  const opened = await openStores(options, paths, { clusterId, localId: nodeId });
  const { backend, consistentIndex, membership } = opened;
  assertKnownVersion(paths, membership, backend.bucket('meta'));
  const found = { ...state, start: snapshot };
  const isForced = config.forceNewCluster;
  const own = { paths, ...opened, localId: nodeId, log: found };
  const position = withTerm(found, consistentIndex, membership);
  consistentIndex.set(position.index, position.term);
  await adoptV2Store({ config, ...opened, snapshot, log: state });
  await assertConsistent({ ...own, isForced });
  await saveMissingSnapshotFile(opened, snapshot);
  const log = isForced
    ? await forcedNewCluster({ ...own, disk: world.disk, wal, stored: position, logger })
    : found;
  // A forced start accepts the log's term, even if the database has another.
  const stored = isForced ? entryUpTo(log, position.index) : position;
  const joined = await readJoined(world.disk, paths, { clusterId, localId: nodeId });
  const lost = await readLostState(world.disk, paths, { clusterId, localId: nodeId });
  const start = restartState({ localId: nodeId, log, stored, membership, joined, lost });
  if (start.joined === undefined) await forgetJoined(world.disk, paths);
  logger.info(
    config.forceNewCluster ? 'restarting as the only member' : 'restarting from the data directory',
    {
      'cluster-id': formatId(clusterId),
      'local-member-id': formatId(nodeId),
      'commit-index': log.hardState.commit,
    },
  );
  // A database restored by etcdutl still has the configuration of its original cluster.
  consistentIndex.confState = confStateOf(membership.list());
  return {
    ...opened,
    paths,
    clusterId,
    localId: nodeId,
    wal,
    logConfirmed: confirmed,
    ...start,
    appliedTerm: consistentIndex.term,
    snapshotIndex: log.start.index,
    peers: [],
    members: [...(options.knownPeers ?? []), ...start.members],
    remotes: [],
  };
}

/**
 * Finishes installing a snapshot that was received and recorded before the process exited. Returns
 * whether a non-empty database exists.
 */
async function adoptSnapshotDatabase(
  options: BootstrapOptions,
  paths: DataPaths,
  snapshotIndex: number,
  logConfirmed: Promise<void>,
): Promise<boolean> {
  const { disk } = options.world;
  if (snapshotIndex > 0) {
    const received = new SnapshotFiles(disk, paths.snapDir, options.logger).databasePath(
      snapshotIndex,
    );
    if (await disk.exists(received)) {
      // The log after the snapshot must be durable before the old database is replaced.
      await logConfirmed;
      await disk.rename(received, paths.database);
      await disk.syncDirectory(paths.snapDir);
    }
  }
  return hasContent(disk, paths.database);
}

async function openStores(
  options: BootstrapOptions,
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

function walOptions(options: BootstrapOptions) {
  return {
    logger: options.logger,
    onFatal: options.onFatal,
    onSync: options.onWalSync,
    clock: options.world.clock,
    unsafeNoSync: options.config.unsafeNoFsync,
    segmentBytes: options.walSegmentBytes,
  };
}
