// Checks that a member's log and database belong together, that neither is truncated, and that this
// version can read them.
import {
  clusterVersionOf,
  compareVersions,
  salvageOrReplace,
  formatId,
  type Logger,
  type MemberId,
  type World,
} from '../../../foundation/base/index.ts';
import {
  type Membership,
  positionIn,
  readStorageVersion,
  type ConsistentIndex,
} from '../../apply/index.ts';
import {
  ReadOnlyBackend,
  SnapshotFiles,
  type RecordBucket,
  type WalState,
} from '../../storage/index.ts';
import { decode } from '../../../foundation/wire/index.ts';
import { Metadata } from '../../../foundation/wire/gen/etcdserver.ts';
import { ConfChange, EntryType } from '../../../foundation/wire/gen/raft.ts';
import type { EntryId } from '../../raft/index.ts';
import { entryText } from '../history/landmarks.ts';
import { contradictionIn, entryUpTo, withTerm, type StoredLog } from './database-position.ts';
import { readMembership } from './disk-survey.ts';
import {
  ConfigError,
  ETCD_VERSION,
  LostDatabaseError,
  type DataPaths,
} from '../../server-flags/index.ts';

export interface StoredFiles {
  readonly paths: DataPaths;
  readonly consistentIndex: Pick<ConsistentIndex, 'index' | 'term'>;
  readonly membership: Membership;
  readonly files: SnapshotFiles;
  /** The member that the log belongs to. */
  readonly localId: MemberId;
  readonly log: StoredLog;
  /** With --force-new-cluster, the database takes precedence wherever the log disagrees with it. */
  readonly isForced: boolean;
}

/**
 * Data from a newer version may contain fields that this one ignores, so members would diverge
 * silently.
 * @throws ConfigError
 */
export function assertKnownVersion(
  { dataDir }: DataPaths,
  { clusterVersion = '' }: Membership,
  meta: RecordBucket,
): void {
  for (const version of [clusterVersion, readStorageVersion(meta)]) {
    if (compareVersions(version, clusterVersionOf(ETCD_VERSION)) <= 0) continue;
    throw new ConfigError(
      `the data in ${dataDir} has version ${version}, which is newer than this server (${ETCD_VERSION}). Start the newer version again and downgrade the cluster first`,
    );
  }
}

/** @throws ConfigError if a file is outdated, truncated or from another cluster */
export async function assertConsistent(stored: StoredFiles): Promise<void> {
  const { paths, membership, localId, log } = stored;
  const snapshotIndex = log.start.index;
  const { index } = stored.consistentIndex;
  if (index < snapshotIndex) {
    throw new LostDatabaseError(
      `database file (${paths.database} index ${index}) does not match with snapshot (index ${snapshotIndex}): the file is older than the log`,
    );
  }
  if (index === 0) return;
  const isListed = membership.get(localId) !== undefined || membership.isRemoved(localId);
  if (!isListed && !(await isJoining(stored))) {
    throw inconsistencyError(
      `database file (${paths.database}) does not list member ${formatId(localId)}, whose log is in ${paths.walDir}: the file belongs to another cluster`,
    );
  }
  if (!stored.isForced) await assertLogCoversDatabase(stored);
}

/** A new member applies the cluster's earlier entries before it reaches the one that adds it. */
async function isJoining(stored: StoredFiles): Promise<boolean> {
  const { log, files, localId, membership, consistentIndex } = stored;
  const start = (await files.load(log.start))?.metadata?.confState;
  if (start === undefined && log.start.index > 0) return false;
  const changed = log.entries
    .filter(
      ({ type, index }) => type === EntryType.EntryConfChange && index <= consistentIndex.index,
    )
    .map(({ data }) => decode(ConfChange, data).nodeId);
  const known = [...(start?.voters ?? []), ...(start?.learners ?? []), ...changed];
  if (known.includes(localId)) return false;
  return known.length === 0 || known.some((id) => membership.get(id) !== undefined);
}

async function assertLogCoversDatabase(stored: StoredFiles): Promise<void> {
  const { paths, membership, localId, log } = stored;
  const position = withTerm(log, stored.consistentIndex, membership);
  const isSoleVoter = membership.voters().every((member) => member.id === localId);
  const fix = isSoleVoter
    ? 'Copy the data directory first. To continue with the data in the database, start the member once with --force-new-cluster; or restore a backup'
    : undefined;
  const lastIndex = entryUpTo(log, position.index).index;
  if (position.index > lastIndex && (isSoleVoter || (await hasSnapshotAfter(stored, lastIndex)))) {
    throw inconsistencyError(
      `the log in ${paths.walDir} ends at index ${lastIndex}, but the database file (${paths.database}) is at index ${position.index}: the end of the log is missing, or the consistent index is damaged`,
      fix,
    );
  }
  const entry = contradictionIn(log, position, isSoleVoter);
  if (entry !== undefined) {
    throw inconsistencyError(
      `the database file (${paths.database}) is at ${entryText(position)}, but the log in ${paths.walDir} has ${entryText(entry)}: the consistent index or term is damaged, or the files do not belong together`,
      fix,
    );
  }
}

/**
 * Runs the same check on the files of a stopped member.
 * @param log the log after the newest snapshot
 * @throws ConfigError, BackendCorruptError
 */
export async function assertFilesConsistent(
  { world, logger }: { readonly world: World; readonly logger: Logger },
  paths: DataPaths,
  log: WalState,
  start: EntryId,
): Promise<void> {
  const { nodeId: localId, clusterId } = decode(Metadata, log.metadata);
  const files = new SnapshotFiles(world.disk, paths.snapDir, logger);
  // If a received snapshot is not installed yet, the next start uses it as the database.
  const received = files.databasePath(start.index);
  const database = (await world.disk.exists(received)) ? received : paths.database;
  const backend = await ReadOnlyBackend.open(world, database);
  try {
    await assertConsistent({
      paths,
      consistentIndex: positionIn((key) => backend.get('meta', key)),
      membership: readMembership(backend, { clusterId, localId }, logger),
      files,
      localId,
      log: { ...log, start },
      isForced: false,
    });
  } finally {
    await backend.close();
  }
}

/**
 * A power failure does not explain such a gap, because a snapshot is taken after the log is
 * written.
 */
async function hasSnapshotAfter(stored: StoredFiles, lastIndex: number): Promise<boolean> {
  const snapshots = await stored.files.indexes();
  return snapshots.some((at) => at > lastIndex && at <= stored.consistentIndex.index);
}

function inconsistencyError(reason: string, fix = salvageOrReplace()): ConfigError {
  return new ConfigError(`${reason}. ${fix}`);
}
