// Inspects the data directory of a stopped member without modifying it.
import {
  type ClusterId,
  type Logger,
  type MemberId,
  type World,
} from '../../../foundation/base/index.ts';
import { Membership, type ClusterMember, positionIn } from '../../apply/index.ts';
import { ReadOnlyBackend, Wal, newestRevisionIn, readValidSnapshots } from '../../storage/index.ts';
import { decode } from '../../../foundation/wire/index.ts';
import { Metadata } from '../../../foundation/wire/gen/etcdserver.ts';
import { EntryType } from '../../../foundation/wire/gen/raft.ts';
import { dataPaths } from '../../server-flags/index.ts';
import { readLostState } from '../stale-disk-check/lost-state-file.ts';

export interface DiskSurvey {
  readonly dataDir: string;
  readonly memberId: MemberId;
  readonly clusterId: ClusterId;
  /** Empty if the member never published its name. */
  readonly name: string;
  /**
   * The term and index of the last log entry, which raft compares logs by (Raft paper, section
   * 5.4.1).
   */
  readonly lastTerm: number;
  readonly lastIndex: number;
  /**
   * The commit index known to this member. Later entries, up to lastIndex, may also have been
   * acknowledged.
   */
  readonly commitIndex: number;
  /**
   * The last index in the database. Later entries are in the log and are applied at the next start.
   */
  readonly appliedIndex: number;
  readonly revision: number;
  readonly sizeBytes: number;
  /** The cluster's members according to this disk. */
  readonly members: readonly ClusterMember[];
  /** Whether the log has a change of the membership that `members` does not show yet. */
  readonly hasLaterMembers?: boolean | undefined;
  /** Whether the disk is known to be empty or an older copy. It then cannot complete a quorum. */
  readonly hasLostState?: boolean | undefined;
}

interface SurveyDeps {
  readonly world: World;
  readonly logger: Logger;
}

/** @throws Error that names the directory, if it has no data or is damaged */
export async function surveyDisk(deps: SurveyDeps, dataDir: string): Promise<DiskSurvey> {
  const { world, logger } = deps;
  const paths = dataPaths({ dataDir, walDir: '' });
  if (!(await Wal.exists(world.disk, paths.walDir)))
    throw new Error(
      `${dataDir}: not a member's data directory: there is no write-ahead log in ${paths.walDir}`,
    );
  const snapshots = await readValidSnapshots(world.disk, paths.walDir, logger);
  const newest = snapshots.at(-1) ?? { index: 0, term: 0 };
  const log = await Wal.read(world.disk, paths.walDir, newest, logger);
  const { nodeId, clusterId } = decode(Metadata, log.metadata);
  const last = log.entries.at(-1) ?? newest;
  const ids = { clusterId, localId: nodeId };
  const stored = await surveyDatabase(deps, paths.database, ids);
  return {
    dataDir,
    memberId: nodeId,
    clusterId,
    name: stored.members.find(({ id }) => id === nodeId)?.name ?? '',
    lastTerm: last.term,
    lastIndex: last.index,
    commitIndex: Math.max(log.hardState.commit, stored.appliedIndex),
    ...stored,
    hasLaterMembers:
      stored.appliedIndex < newest.index ||
      log.entries.some(
        ({ index, type }) => index > stored.appliedIndex && type !== EntryType.EntryNormal,
      ),
    hasLostState: (await readLostState(world.disk, paths, ids)) !== undefined,
  };
}

interface Ids {
  readonly clusterId: ClusterId;
  readonly localId: MemberId;
}

/**
 * Reads the membership from the database at `path`. It is empty if the file does not exist.
 * @throws BackendCorruptError
 */
export async function surveyMembership(
  { world, logger }: SurveyDeps,
  path: string,
  ids: Ids,
): Promise<Membership> {
  if (!(await world.disk.exists(path))) return new Membership({ ...ids, maxLearners: 1, logger });
  const backend = await ReadOnlyBackend.peek(world, path);
  try {
    return readMembership(backend, ids, logger);
  } finally {
    await backend.close();
  }
}

async function surveyDatabase(
  { world, logger }: SurveyDeps,
  path: string,
  ids: Ids,
): Promise<Pick<DiskSurvey, 'appliedIndex' | 'revision' | 'sizeBytes' | 'members'>> {
  if (!(await world.disk.exists(path)))
    return { appliedIndex: 0, revision: 0, sizeBytes: 0, members: [] };
  const backend = await ReadOnlyBackend.peek(world, path);
  try {
    const revision = newestRevisionIn(backend);
    const { index } = positionIn((key) => backend.get('meta', key));
    const members = readMembership(backend, ids, logger).list();
    return { appliedIndex: index, revision, sizeBytes: backend.sizeBytes, members };
  } finally {
    await backend.close();
  }
}

export function readMembership(backend: ReadOnlyBackend, ids: Ids, logger: Logger): Membership {
  const membership = new Membership({ ...ids, maxLearners: 1, logger });
  membership.recover(backend);
  return membership;
}
