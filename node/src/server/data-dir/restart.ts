// Reopens a member from its log, in three steps: inspect, plan and repair. Opening a file only
// completes a write that an earlier process began. Repairs come last, after every check has passed.
import { formatId } from '../../base/index.ts';
import { confStateOf } from '../../apply/index.ts';
import { SnapshotFiles, Wal, readNewestSnapshot, hasContent } from '../../storage/index.ts';
import { decode } from '../../wire/index.ts';
import { Metadata } from '../../wire/gen/etcdserver.ts';
import { LostDatabaseError, type DataPaths } from '../../server-flags/index.ts';
import type { Bootstrapped } from '../member/member-deps.ts';
import {
  assertConsistent,
  assertKnownVersion,
  entryUpTo,
  readLostState,
  withTerm,
  type LostState,
} from '../../integrity/index.ts';
import { forcedNewCluster } from './force-new-cluster.ts';
import { forgetJoined, readJoined } from './joined-file.ts';
import { restartState, type StartState } from './start-state.ts';
import { saveMissingSnapshotFile } from '../migration/snapshot-file.ts';
import { adoptV2Store } from '../migration/v2-store.ts';
import { openStores, walOptions, type BootstrapOptions } from './stores.ts';
import type { EntryId } from '../../raft/index.ts';

type Found = Awaited<ReturnType<typeof inspect>>;

interface RestartPlan {
  /** The last entry in the database. */
  readonly stored: EntryId;
  /** The files that the start state is built from. A forced start deletes them instead. */
  readonly joined: StartState['joined'];
  readonly lost: LostState | undefined;
}

export async function restart(options: BootstrapOptions, paths: DataPaths): Promise<Bootstrapped> {
  const { logger, config } = options;
  const found = await inspect(options, paths);
  const plan = await planRestart(options, found);
  const { log, start } = await repair(options, found, plan);

  const { stores, owner, wal, logConfirmed } = found;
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
async function inspect(options: BootstrapOptions, paths: DataPaths) {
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
  const log = { ...state, start: snapshot };
  return { paths, owner, wal, log, logConfirmed: confirmed, stores };
}

/** @throws ConfigError, LostDatabaseError if the files do not belong together */
async function planRestart(
  { config, world }: BootstrapOptions,
  found: Found,
): Promise<RestartPlan> {
  const { paths, owner, log, stores } = found;
  const isForced = config.forceNewCluster;
  // The consistency check needs the true position and members, which etcd's older databases lack.
  const stored = withTerm(log, stores.consistentIndex, stores.membership);
  stores.consistentIndex.set(stored.index, stored.term);
  await adoptV2Store({ config, ...stores, snapshot: log.start, log });
  await assertConsistent({ paths, ...stores, localId: owner.localId, log, isForced });

  if (isForced) return { stored, joined: undefined, lost: undefined };
  const joined = await readJoined(world.disk, paths, owner);
  return { stored, joined, lost: await readLostState(world.disk, paths, owner) };
}

async function repair(options: BootstrapOptions, found: Found, plan: RestartPlan) {
  const {
    config,
    world: { disk },
    logger,
  } = options;
  const {
    paths,
    wal,
    stores,
    owner: { localId },
  } = found;
  const { membership, consistentIndex } = stores;
  await saveMissingSnapshotFile(stores, found.log.start);
  const log = config.forceNewCluster
    ? await forcedNewCluster({
        disk,
        paths,
        wal,
        log: found.log,
        membership,
        localId,
        stored: plan.stored,
        logger,
      })
    : found.log;
  // A forced start accepts the log's term, even if the database has another.
  const stored = config.forceNewCluster ? entryUpTo(log, plan.stored.index) : plan.stored;
  const start = restartState({ ...plan, localId, log, stored, membership });
  if (start.joined === undefined) await forgetJoined(disk, paths);
  // A database restored by etcdutl still has the configuration of its original cluster.
  consistentIndex.confState = confStateOf(membership.list());
  return { log, start };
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
