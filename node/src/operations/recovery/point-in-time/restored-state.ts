// Builds the state at a restore point: as a database, as a snapshot file, or open for reading.
import { join } from 'node:path';
import type { Replay } from '../../../store/member-data/index.ts';
import { AlarmType } from '../../../foundation/wire/gen/rpc.ts';
import { BackupError } from '../../backup/errors.ts';
import { readSnapshot } from '../../backup/read-backup.ts';
import { withTemporaryDirectory } from '../../../foundation/platform/temporary-directory.ts';
import type { ArchiveSource } from '../../backup/archive/ranges.ts';
import { appendDigest, type SnapshotFile } from '../offline/snapshot-file.ts';
import { downloadDatabase, replayLog, withBackupOpen, withDatabase } from './replay-log.ts';
import type { RestorePoint } from './restore-point.ts';

export interface AuthSummary {
  readonly isEnabled: boolean;
  /** Increases with every change to a user, password, role or permission. */
  readonly revision: number;
  readonly users: readonly string[];
  readonly roles: readonly string[];
  /** Where a restore took the users and roles from. */
  readonly source?: 'point' | 'running' | 'destination' | 'record';
  /** The access of declared clients was not rolled back. */
  readonly isManaged?: boolean;
  /** Authentication was disabled at the point, and the restore has enabled it. */
  readonly isKeptEnabled?: boolean;
}

export interface RestoredState {
  readonly revision: number;
  /** The time of the timestamp entry at or just after the point; undefined for a plain backup. */
  readonly timeMs: number | undefined;
  readonly keys: number;
  readonly leases: number;
  readonly auth: AuthSummary;
  /** `NOSPACE`, `CORRUPT`: active at the point, and not in the restored data. */
  readonly clearedAlarms: readonly string[];
  /** The cluster had stepped down for this one. The restored data serves again. */
  readonly successor?: string | undefined;
}

export interface BuiltSnapshot {
  readonly snapshot: SnapshotFile;
  readonly state: RestoredState | undefined;
  readonly auth: AuthSummary;
}

const ALL_KEYS = Uint8Array.of(0);

/**
 * Writes the database of a point to `path`. Returns undefined for a plain backup, which is not
 * opened.
 * @throws BackupError
 */
export async function buildDatabase(
  source: ArchiveSource,
  point: RestorePoint,
  path: string,
): Promise<RestoredState | undefined> {
  await downloadDatabase(source, point.backup, path);
  if (point.log === undefined) return undefined;
  return withDatabase(path, async (replay) => finish(replay, await advance(source, replay, point)));
}

/**
 * Fails if a restore of the point would, by reading all that it needs.
 * @throws BackupError
 */
export async function rehearse(
  source: ArchiveSource,
  point: RestorePoint,
): Promise<RestoredState | undefined> {
  if (point.log !== undefined)
    return withStateAt(source, point, (replay, timeMs) => Promise.resolve(finish(replay, timeMs)));
  for await (const _ of readSnapshot(source.destination, point.backup, source.key));
  return undefined;
}

/**
 * Runs `work` on the state at a point, in a temporary database.
 * @throws BackupError
 */
export function withStateAt<T>(
  source: ArchiveSource,
  point: RestorePoint,
  work: (replay: Replay, timeMs: number | undefined) => Promise<T>,
): Promise<T> {
  return withBackupOpen(source, point.backup, async (replay) =>
    work(replay, await advance(source, replay, point)),
  );
}

/**
 * Runs `work` on a temporary snapshot of a point, in etcd's format.
 * @throws BackupError
 */
export function withSnapshotFile<T>(
  source: ArchiveSource,
  point: RestorePoint,
  editAccess: (database: string) => Promise<AuthSummary>,
  work: (built: BuiltSnapshot) => Promise<T>,
): Promise<T> {
  return withTemporaryDirectory('binnacle-restore-', async (directory) => {
    const file = join(directory, 'snapshot');
    const state = await buildDatabase(source, point, file);
    const auth = await editAccess(file);
    return work({ snapshot: await appendDigest(file), state, auth });
  });
}

async function advance(
  source: ArchiveSource,
  replay: Replay,
  { backup, log }: RestorePoint,
): Promise<number | undefined> {
  if (log === undefined) return undefined;
  const { timeline, end, revision } = log;
  if (revision === undefined ? replay.index > end.index : replay.revision > revision) {
    throw new BackupError(
      'Damaged',
      `base backup ${backup.name} is already past the requested point: it has revision ${replay.revision} at log index ${replay.index}. Choose a later point`,
    );
  }
  source.note?.(`replaying up to ${end.index - replay.index} entries of timeline ${timeline.id}`);
  const span = { timeline, toIndex: end.index, revision, isLastState: revision !== undefined };
  const timeMs = await replayLog(source, replay, span);
  if (revision !== undefined && replay.revision !== revision) {
    throw new BackupError(
      'Damaged',
      `replaying timeline ${timeline.id} ends at revision ${replay.revision}, before revision ${revision}. Choose an earlier point`,
    );
  }
  return timeMs ?? end.timeMs;
}

/**
 * Alarms name members that the restored cluster does not have. A database that is still too large
 * raises NOSPACE again.
 */
export function finish(replay: Replay, timeMs: number | undefined): RestoredState {
  const { store, leaseTable, auth, alarms } = replay;
  const active = alarms.list();
  for (const { memberId, alarm } of active) alarms.deactivate(memberId, alarm);
  for (const { id, remainingTtlSeconds } of leaseTable.values())
    if (remainingTtlSeconds > 0) leaseTable.checkpoint(id, 0);
  const names = active.map(({ alarm }) => (alarm === AlarmType.NOSPACE ? 'NOSPACE' : 'CORRUPT'));
  return {
    revision: store.revision,
    timeMs,
    keys: store.count(ALL_KEYS, ALL_KEYS),
    leases: leaseTable.leaseCount,
    auth: {
      isEnabled: auth.isEnabled,
      revision: auth.revision,
      users: auth.usernames(),
      roles: auth.roleNames(),
    },
    clearedAlarms: [...new Set(names)],
    successor: replay.stepDown.current?.successor,
  };
}
