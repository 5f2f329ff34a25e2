// Reopens a member from its log, in three steps: inspect, plan and repair. Opening a file only
// completes a write that an earlier process began. Repairs come last, after every check has passed.
import { formatId } from '../../../foundation/base/index.ts';
import { confStateOf } from '../../apply/index.ts';
import { SnapshotFiles, Wal, readNewestSnapshot, hasContent } from '../../storage/index.ts';
import { decode } from '../../../foundation/wire/index.ts';
import { Metadata } from '../../../foundation/wire/gen/etcdserver.ts';
import {
  LostDatabaseError,
  dataPaths,
  type DataPaths,
  type ServerConfig,
} from '../../server-flags/index.ts';
import type { Bootstrapped } from '../member/member-deps.ts';
import {
  assertConsistent,
  assertKnownVersion,
  readLostState,
  withTerm,
  type LostState,
} from '../../integrity/index.ts';
import { declareCluster } from './declaration.ts';
import {
  beginForcing,
  finishForcing,
  isUnfinished,
  type KnownProgress,
} from './force-new-cluster.ts';
import { forgetJoined, readJoined } from '../../member-data/joined-file.ts';
import { restartState, type StartState } from './start-state.ts';
import { saveMissingSnapshotFile } from '../migration/snapshot-file.ts';
import { adoptV2Store } from '../migration/v2-store.ts';
import { openStores, walOptions, type OpenOptions } from './stores.ts';
import { discardCheckpointWithoutMarker } from '../../member-data/index.ts';
import { FIRST_ELECTED_TERM, type EntryId } from '../../raft/index.ts';

type Found = Awaited<ReturnType<typeof inspect>>;

interface RestartPlan {
  /** The last entry in the database. */
  readonly stored: EntryId;
  readonly joined: StartState['joined'];
  readonly lost: LostState | undefined;
}

export async function restart(options: OpenOptions, paths: DataPaths): Promise<Bootstrapped> {
  const { logger, config } = options;
  let found = await inspect(options, paths);
  if (config.forceNewCluster || isUnfinished(found.stores.backend, found.stores.membership)) {
    await force(options, found);
    found = await inspect(options, paths);
  }
  const start = await repair(options, found, await planRestart(options, found));

  const { stores, owner, wal, log, logConfirmed } = found;
  logger.info(
    config.forceNewCluster ? 'restarting as the only member' : 'restarting from the data directory',
    {
      'cluster-id': formatId(owner.clusterId),
      'local-member-id': formatId(owner.localId),
      'commit-index': log.hardState.commit,
    },
  );
  return {
    ...stores,
    ...owner,
    paths,
    wal,
    logConfirmed,
    ...start,
    appliedTerm: stores.consistentIndex.term,
    snapshotIndex: log.start.index,
    peers: [],
    members: [...(options.knownPeers ?? []), ...start.members],
    remotes: [],
  };
}

/** Opens the log first, because it says which database belongs to it. */
async function inspect(options: OpenOptions, paths: DataPaths) {
  const { world, logger } = options;
  const newest = await readNewestSnapshot(world.disk, paths.walDir, logger);
  const snapshot = { index: newest.snapshot?.index ?? 0, term: newest.snapshot?.term ?? 0 };
  const { wal, state, confirmed } = await Wal.openEarly(
    world.disk,
    paths.walDir,
    snapshot,
    walOptions(options),
    newest.sound,
  );
  options.onOpened?.(() => wal.close());
  const { nodeId: localId, clusterId } = decode(Metadata, state.metadata);
  const owner = { clusterId, localId };

  const hasDatabase = await adoptSnapshotDatabase(options, paths, snapshot.index, confirmed);
  if (!hasDatabase && snapshot.index > 0) {
    throw new LostDatabaseError(
      `database file (${paths.database}) of the backend is missing or empty, and cannot be rebuilt from the log, which starts at index ${snapshot.index}`,
    );
  }
  const stores = await openStores(options, paths, owner);
  assertKnownVersion(paths, stores.membership, stores.backend.bucket('meta'));
  await discardCheckpointWithoutMarker(stores.backend);
  const log = { ...state, start: snapshot };
  return { paths, owner, wal, log, logConfirmed: confirmed, stores };
}

/**
 * `--force-new-cluster` for a stopped member. The caller holds the directory's lock.
 * @throws ConfigError, LostDatabaseError, WalCorruptError, BackendCorruptError
 */
export async function forceNewClusterOffline(
  { world, logger }: Pick<OpenOptions, 'world' | 'logger'>,
  config: ServerConfig,
  known?: KnownProgress,
): Promise<void> {
  await using closers = new AsyncDisposableStack();
  const options: OpenOptions = {
    config,
    world,
    logger,
    onWalSync() {},
    // Every write is awaited, and rejects with the same error.
    onFatal() {},
    onOpened: (close) => closers.defer(close),
  };
  await force(options, await inspect(options, dataPaths(config)), known);
}

/** Closes the files. */
async function force(options: OpenOptions, found: Found, known?: KnownProgress): Promise<void> {
  const { paths, wal, log, logConfirmed, stores } = found;
  const stored = await checkedPosition(options, found, true);
  await Promise.all([logConfirmed, stores.backend.confirmed]);
  await beginForcing({ ...stores, paths, log, stored });
  await stores.backend.close();
  await wal.close();
  await finishForcing(options, paths, known);
}

/** @throws ConfigError, LostDatabaseError if the files do not belong together */
async function checkedPosition(
  { config }: OpenOptions,
  { paths, owner, log, stores }: Found,
  isForced: boolean,
): Promise<EntryId> {
  // The consistency check needs the true position and members, which etcd's older databases lack.
  const stored = withTerm(log, stores.consistentIndex, stores.membership);
  stores.consistentIndex.set(stored.index, stored.term);
  if (!isUnfinished(stores.backend, stores.membership))
    await adoptV2Store({ config, ...stores, snapshot: log.start, log });
  await assertConsistent({ paths, ...stores, localId: owner.localId, log, isForced });
  return stored;
}

async function planRestart(options: OpenOptions, found: Found): Promise<RestartPlan> {
  const { disk } = options.world;
  const { paths, owner } = found;
  const stored = await checkedPosition(options, found, false);
  const joined = await readJoined(disk, paths, owner);
  return { stored, joined, lost: await readLostState(disk, paths, owner) };
}

async function repair({ world }: OpenOptions, found: Found, plan: RestartPlan) {
  const { paths, log, stores, owner } = found;
  const { backend, membership, consistentIndex } = stores;
  await saveMissingSnapshotFile(stores, log.start);
  const start = restartState({ ...plan, localId: owner.localId, log, membership });
  if (start.joined === undefined) await forgetJoined(world.disk, paths);
  // A database restored by etcdutl still has the configuration of its original cluster.
  consistentIndex.confState = confStateOf(membership.list());
  // The member declares a restored cluster itself, because etcdutl may have restored it.
  if (log.start.index > 0 && log.hardState.term < FIRST_ELECTED_TERM) {
    declareCluster(backend, membership, world.random);
    await backend.commitNow();
  }
  return start;
}

/**
 * Finishes installing a snapshot that was received and recorded before the process exited. Returns
 * whether a non-empty database exists.
 */
async function adoptSnapshotDatabase(
  options: OpenOptions,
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
