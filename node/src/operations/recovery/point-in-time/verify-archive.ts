// Verifies an archive by using it: replays the log onto one backup, and compares the result with
// each later backup.
import { messageOf } from '../../../foundation/base/index.ts';
import type { Replay } from '../../../store/member-data/index.ts';
import { checkStoredData, parseSegmentObject } from '../../backup/index.ts';
import { DamagedSegment, markDamaged } from '../../backup/archive/segment.ts';
import { gapReason, type BaseBackup, type Timeline } from '../../backup/archive/timeline.ts';
import { BackupError } from '../../backup/errors.ts';
import { isHashConclusive, type Manifest } from '../../backup/manifest.ts';
import {
  recoverableRanges,
  timeText,
  type ArchiveSource,
  type RecoverableRange,
} from '../../backup/archive/ranges.ts';
import { replayLog, withBackupOpen } from './replay-log.ts';

export interface ArchiveVerification {
  readonly timeline: string;
  /** The backup that the log was applied to. */
  readonly base: string;
  readonly entries: number;
  readonly toMs: number;
  readonly revision: number;
  /** Backups whose hash equals that of the replayed state. */
  readonly matched: readonly string[];
}

/**
 * Marks the segments and base backups that it finds damaged, so that they are no longer reported as
 * restorable.
 * @param backups all at the destination
 * @param scope `recent` starts at the base backup before the newest one
 * @throws BackupError Damaged if the log is incomplete or leads to other data; NotFound, Key,
 * Destination
 */
export async function verifyTimeline(
  source: ArchiveSource,
  timeline: Timeline,
  backups: readonly Manifest[],
  scope: 'recent' | 'all',
): Promise<ArchiveVerification | undefined> {
  const ranges = recoverableRanges([timeline]);
  const problems: string[] = [];
  for (const { afterIndex, beforeIndex } of timeline.holes) {
    const reason = gapReason(timeline, { fromIndex: afterIndex, toIndex: beforeIndex });
    const problem = `timeline ${timeline.id} is incomplete from log entry ${afterIndex + 1} to ${beforeIndex}: ${reason}, so points from there to the next base backup cannot be restored. 'binnacle backup list' shows the gaps`;
    const isHealed = beforeIndex <= (ranges.at(-1)?.from.index ?? 0);
    if (scope === 'all' || !isHealed) problems.push(problem);
    else source.note?.(`warning: ${problem}`);
  }
  let result: ArchiveVerification | undefined;
  for (const range of scope === 'all' ? ranges : ranges.slice(-1)) {
    let bases: BaseBackup[] = [];
    for (const base of scope === 'all' ? range.bases : range.bases.slice(-2)) {
      const problem = await checkStoredData(source, base);
      if (problem === undefined) bases.push(base);
      else problems.push(problem);
    }
    while (bases[0] !== undefined) {
      try {
        result = await replayFrom(source, range, bases[0], backups);
        break;
      } catch (error) {
        if (!(error instanceof DamagedSegment)) throw error;
        problems.push(error.message);
        await markDamaged(source.destination, error.object).catch((failure) =>
          source.note?.(messageOf(failure)),
        );
        // Later damage must be found too.
        const { index } = parseSegmentObject(error.object)!.first;
        bases = bases.slice(1).filter(({ archive }) => archive.end.index > index);
      }
    }
  }
  if (problems.length > 0) throw new BackupError('Damaged', [...new Set(problems)].join('; '));
  return result;
}

function replayFrom(
  source: ArchiveSource,
  range: RecoverableRange,
  base: Manifest,
  backups: readonly Manifest[],
): Promise<ArchiveVerification> {
  const { timeline, to: end } = range;
  return withBackupOpen(source, base, async (replay) => {
    const entries = end.index - replay.index;
    const span = { timeline, toIndex: end.index };
    const matched: string[] = [];
    source.note?.(`replaying ${entries} entries of timeline ${timeline.id}`);
    for (const backup of laterBackups(range, base, backups, replay)) {
      const { revision, compactRevision } = backup.content;
      const limited = { ...span, revision, compactRevision };
      if (!replay.hasReached(limited)) await replayLog(source, replay, limited);
      await compareWith(backup, replay, timeline);
      matched.push(backup.name);
    }
    await replayLog(source, replay, span);
    const { revision } = replay;
    return { timeline: timeline.id, base: base.name, entries, toMs: end.timeMs, revision, matched };
  });
}

/**
 * Base backups, and other backups of the cluster from the time of the range, in the order in which
 * replay reaches them.
 */
function laterBackups(
  { timeline, to }: RecoverableRange,
  base: Manifest,
  backups: readonly Manifest[],
  { store }: Replay,
): Manifest[] {
  const belongs = ({ archive, cluster, savedAt }: Manifest): boolean =>
    archive === undefined
      ? cluster.id === timeline.cluster.id &&
        cluster.name === timeline.cluster.name &&
        cluster.namespace === timeline.cluster.namespace &&
        savedAt > base.savedAt &&
        savedAt < timeText(to.timeMs)
      : archive.timeline === timeline.id;
  const isAhead = ({ content }: Manifest): boolean =>
    content.revision >= store.revision &&
    content.revision <= to.revision &&
    content.compactRevision >= store.compactRevision;
  return backups
    .filter((backup) => backup.name !== base.name && backup.failed === null)
    .filter((backup) => belongs(backup) && isAhead(backup))
    .sort(
      ({ content: a }, { content: b }) =>
        a.revision - b.revision || a.compactRevision - b.compactRevision,
    );
}

async function compareWith({ name, content }: Manifest, { store }: Replay, { id }: Timeline) {
  if (store.hasUnfinishedCompaction) await store.runDeferredCompaction();
  const isComparable =
    store.revision >= content.revision && store.compactRevision === content.compactRevision;
  // Only revision 0 avoids the hash that was kept from a compaction at the current revision.
  const revision = store.revision === content.revision ? 0 : content.revision;
  const hash = isComparable ? (await store.hashKv(revision)).hash : undefined;
  if (hash === content.hash || (isComparable && !isHashConclusive(content))) return;
  const found = isComparable
    ? `hash ${hash}`
    : `revision ${store.revision}, compacted at ${store.compactRevision}`;
  throw new BackupError(
    'Damaged',
    `timeline ${id} does not lead to backup ${name}: the backup has hash ${content.hash} at revision ${content.revision}, but the replay gives ${found}. Points before that backup may restore different data; check the members with 'binnacle ctl endpoint hashkv'`,
  );
}
