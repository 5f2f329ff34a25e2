// Downloads a backup and applies the archived log to it, one batch of entries at a time.
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { timestampOf } from '../../../store/apply/index.ts';
import { SILENT_LOGGER, messageOf, sizeText } from '../../../foundation/base/index.ts';
import { UnsyncedDisk, realWorld } from '../../../foundation/platform/index.ts';
import {
  Replay,
  SnapshotError,
  placeSnapshot,
  type ReplayLimit,
} from '../../../store/member-data/index.ts';
import type { Entry } from '../../../foundation/wire/gen/raft.ts';
import type { Point } from '../../backup/index.ts';
import { readEntries, type TimelineLog } from '../../backup/archive/reader.ts';
import { BackupError, isBackupError } from '../../backup/errors.ts';
import type { Manifest } from '../../backup/manifest.ts';
import { readSnapshot } from '../../backup/read-backup.ts';
import { withTemporaryDirectory } from '../../../foundation/platform/temporary-directory.ts';
import { timeText, type ArchiveSource } from '../../backup/archive/ranges.ts';

/**
 * Writes the database of a backup to `path`.
 * @throws BackupError
 */
export async function downloadDatabase(
  { destination, key, note, onDownload }: ArchiveSource,
  backup: Manifest,
  path: string,
  world = realWorld(),
): Promise<void> {
  note?.(`downloading ${backup.name} (${sizeText(backup.data.bytes)})`);
  const content = readSnapshot(destination, backup, key);
  content.onProgress = (bytes) => onDownload?.(bytes, backup.snapshot.bytes);
  try {
    await placeSnapshot(world, content, path);
  } catch (error) {
    if (error instanceof SnapshotError) throw new BackupError('Damaged', messageOf(error));
    throw explainFullDisk(error, path);
  }
}

export function explainFullDisk(error: unknown, path: string): unknown {
  if (isBackupError(error) || !messageOf(error).includes('ENOSPC')) return error;
  const advice = path.startsWith(tmpdir()) ? ', or set TMPDIR to a larger disk' : '';
  return new BackupError(
    'Refused',
    `cannot write the restored database to ${dirname(path)}: the disk is full. Free up space${advice}`,
    { cause: error },
  );
}

/** An interrupted replay starts over, and a restored member syncs the finished file. */
export async function withDatabase<T>(
  path: string,
  work: (replay: Replay) => Promise<T>,
): Promise<T> {
  try {
    const replay = await Replay.open(
      { ...realWorld(), disk: new UnsyncedDisk() },
      path,
      SILENT_LOGGER,
    );
    return await work(replay).finally(() => replay.close());
  } catch (error) {
    throw explainFullDisk(error, path);
  }
}

/** Runs `work` on a temporary copy of a backup's database. */
export function withBackupOpen<T>(
  source: ArchiveSource,
  backup: Manifest,
  work: (replay: Replay) => Promise<T>,
): Promise<T> {
  return withTemporaryDirectory('binnacle-replay-', async (directory) => {
    await downloadDatabase(source, backup, join(directory, 'db'));
    return withDatabase(join(directory, 'db'), work);
  });
}

export interface LogSpan extends ReplayLimit {
  readonly timeline: TimelineLog;
  readonly toIndex: number;
  /** Called when all entries before a timestamp are applied. */
  readonly onTimestamp?: (timeMs: number, entry: Entry) => Promise<void>;
  /** The last timestamp entry that the database has. The log must continue from it. */
  readonly after?: Point | undefined;
  /** Filters the log before it is applied. */
  readonly vet?: (batches: AsyncIterable<Entry[]>) => AsyncIterable<Entry[]>;
}

/**
 * Continues after the index that is stored in the database, which may be past the revision in the
 * backup's manifest. Returns the time of the first timestamp at or after the place where it
 * stopped, if it has read one.
 * @throws BackupError Damaged, NotFound, Key, Destination
 */
export async function replayLog(
  source: ArchiveSource,
  replay: Replay,
  span: LogSpan,
): Promise<number | undefined> {
  const { timeline, toIndex } = span;
  const startIndex = replay.index;
  const check = revisionCheck(source, timeline);
  const batches = readEntries(
    source.destination,
    timeline,
    startIndex + 1,
    toIndex,
    source.key,
    span.after,
  );
  let lastMs: number | undefined;
  for await (const batch of span.vet?.(batches) ?? batches) {
    const upTo = (index: number): Entry[] =>
      batch.slice(replay.index + 1 - batch[0]!.index, Math.max(index + 1 - batch[0]!.index, 0));
    for (const entry of batch) {
      const timestamp = timestampOf(entry);
      if (timestamp === undefined) continue;
      lastMs = timestamp.timeMs;
      if (!replay.hasReached(span)) await replay.apply(upTo(timestamp.appliedIndex), span);
      check(replay, timestamp);
      if (!replay.hasReached(span)) await replay.apply(upTo(entry.index), span);
      if (replay.hasReached(span)) return lastMs;
      await span.onTimestamp?.(lastMs, entry);
    }
    if (!replay.hasReached(span)) await replay.apply(upTo(toIndex), span);
    source.onProgress?.(replay.index - startIndex, toIndex - startIndex);
  }
  return lastMs;
}

/**
 * A version that applies an entry differently from the one that wrote the archive arrives at other
 * revisions.
 */
function revisionCheck({ allowUnverified, note }: ArchiveSource, timeline: TimelineLog) {
  let hasWarned = false;
  return (
    { index, revision }: Replay,
    archived: { appliedIndex: number; revision: number; timeMs: number },
  ): void => {
    if (revision === archived.revision || index < archived.appliedIndex || hasWarned) return;
    if (revision > archived.revision && index > archived.appliedIndex) return;
    const problem = `replaying timeline ${timeline.id} gives revision ${revision} at log index ${index}, but the cluster had revision ${archived.revision} at index ${archived.appliedIndex} (${timeText(archived.timeMs)})`;
    if (allowUnverified !== true) {
      throw new BackupError(
        'Damaged',
        `${problem}. Use the version of Binnacle that wrote the archive, choose an earlier point, or accept the difference with --allow-unverified`,
      );
    }
    hasWarned = true;
    note?.(`warning: ${problem}`);
  };
}
