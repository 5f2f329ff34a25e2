// What an archive can restore: its recoverable ranges, and the gaps between them.
import type { ArchiveCatalog } from './catalog.ts';
import type { Point } from './names.ts';
import type { BaseBackup, Segment, Timeline } from './timeline.ts';
import type { Destination } from '../destinations/destination.ts';
import { keyIdsOf, type SealingKey } from '../encryption.ts';
import { BackupError } from '../errors.ts';
import { backupsToChooseFrom, ownedBy, type Owner } from '../owner.ts';

/** Where backups and segments are read from. */
export interface ArchiveSource {
  readonly destination: Destination;
  readonly key: SealingKey | undefined;
  /** Turns a replay that disagrees with the archived revisions from an error into a warning. */
  readonly allowUnverified?: boolean | undefined;
  readonly note?: (line: string) => void;
  readonly onDownload?: ((bytes: number, totalBytes: number) => void) | undefined;
  readonly onProgress?: (appliedEntries: number, totalEntries: number) => void;
}

/** A complete stretch of one timeline's log that starts at a base backup. */
export interface RecoverableRange {
  readonly timeline: Timeline;
  readonly from: Point;
  readonly to: Point;
  /** The lowest revision that the first base backup cannot be past. */
  readonly firstRevision: number;
  /** Oldest first. */
  readonly bases: readonly [BaseBackup, ...BaseBackup[]];
  readonly segments: readonly Segment[];
}

export function recoverableRanges(timelines: readonly Timeline[]): RecoverableRange[] {
  return timelines.flatMap((timeline) =>
    timeline.ranges.flatMap(({ from, to }) => {
      const [first, ...later] = timeline.bases.filter(
        ({ archive }) => archive.end.index >= from.index && archive.end.index <= to.index,
      );
      if (first === undefined) return [];
      const segments = timeline.segments.filter(
        (segment) => segment.last.index >= from.index && segment.first.index < to.index,
      );
      const firstRevision = first.newestRevision;
      return [{ timeline, from, to, firstRevision, bases: [first, ...later] as const, segments }];
    }),
  );
}

/**
 * The newest base backup that can be decrypted. If there is none, it returns the newest, whose
 * download then names the missing key.
 */
export function baseAmong(
  bases: readonly BaseBackup[],
  key: SealingKey | undefined,
): BaseBackup | undefined {
  const keyIds = keyIdsOf(key);
  const isReadable = ({ encryption }: BaseBackup): boolean =>
    encryption === null || keyIds.includes(encryption.keyId);
  return bases.findLast(isReadable) ?? bases.at(-1);
}

/**
 * The timeline with this id, or else those of one cluster, oldest first.
 * @throws BackupError NotFound, Damaged
 */
export function selectTimelines(
  catalog: ArchiveCatalog,
  { owner, timeline: id }: { owner?: Owner | undefined; timeline?: string | undefined },
  label: string,
): Timeline[] {
  if (id !== undefined) {
    const named = catalog.timelines.filter((timeline) => timeline.id === id);
    if (named.length > 0) return named;
    if (catalog.brokenTimelines.includes(id)) throw brokenTimeline(id);
    const known = catalog.timelines.map((timeline) => timeline.id).join(', ') || 'none';
    throw new BackupError('NotFound', `there is no timeline ${id} at ${label} (found: ${known})`);
  }
  if (catalog.timelines.length === 0) return [];
  const [backup] = backupsToChooseFrom(catalog.backups, owner, label);
  return ownedBy(catalog.timelines, owner ?? backup?.cluster);
}

export function brokenTimeline(id: string): BackupError {
  return new BackupError(
    'Damaged',
    `the record of timeline ${id} is missing or damaged, so its log cannot be used. Select another timeline with --timeline, or a backup with --name; 'binnacle backup list' shows both`,
  );
}

/** The highest revision that any backup or timeline at the destination has seen. */
export function highestRevision({ backups, timelines }: ArchiveCatalog): number {
  return [
    ...backups.map(({ content }) => content.revision),
    ...timelines.map(({ end }) => end.revision),
  ].reduce((highest, revision) => Math.max(highest, revision), 0);
}

export const timeText = (timeMs: number): string => new Date(timeMs).toISOString();

export function rangeText({ timeline, from, to, firstRevision }: RecoverableRange): string {
  const revisions = `revisions ${firstRevision} to ${Math.max(to.revision, firstRevision)}`;
  const period = `${timeText(from.timeMs)} to ${timeText(to.timeMs)}`;
  return `${period} (timeline ${timeline.id}, ${revisions})`;
}
