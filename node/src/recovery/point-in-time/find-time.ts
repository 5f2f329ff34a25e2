// Finds the timestamp entry for a wall-clock time. The times are those of successive leaders, so
// they can jump both ways.
import { historyOf } from '../../backup/archive/history.ts';
import type { Point } from '../../backup/archive/names.ts';
import { Intervals, LONGEST_IDLE_MS } from '../../backup/archive/pauses.ts';
import { readEntries } from '../../backup/archive/reader.ts';
import type { Timeline } from '../../backup/archive/timeline.ts';
import { BackupError } from '../../backup/errors.ts';
import {
  timeText,
  type ArchiveSource,
  type RecoverableRange,
} from '../../backup/archive/ranges.ts';

/** A place in the log where the clock passed the requested time. */
export interface TimeMatch {
  readonly range: RecoverableRange;
  /** The last timestamp at or before that time. */
  readonly point: Point;
  /** The timestamp after it; undefined at the end of the range. */
  readonly next: Point | undefined;
  /** Writes between the two may have been acknowledged before the time. */
  readonly isUntimed: boolean;
}

/**
 * Undefined if no range covers the time.
 * @throws BackupError Refused if the time is ambiguous; Damaged, NotFound, Key, Destination
 */
export async function findTime(
  source: ArchiveSource,
  all: readonly Timeline[],
  ranges: readonly RecoverableRange[],
  timeMs: number,
): Promise<TimeMatch | undefined> {
  const found: TimeMatch[] = [];
  for (const range of ranges) found.push(...(await matchesIn(source, range, timeMs)));
  const plausible = found.filter((match) => !isClockExcursion(match));
  const close = plausible.filter((match) => !followsSilence(match));
  const matches = close.length > 0 ? close : plausible;
  const timelines = new Set(matches.map(({ range }) => historyOf(all, range.timeline)[0]));
  if (timelines.size > 1) {
    throw new BackupError(
      'Refused',
      `${timeText(timeMs)} is in ${timelines.size} timelines: ${matches.map(matchText).join(', ')}. Select one with --timeline`,
    );
  }
  const timeline = matches.at(-1)?.range.timeline;
  const own = matches.filter(({ range }) => range.timeline === timeline);
  if (new Set(own.map(({ point }) => point.revision)).size > 1) {
    throw new BackupError(
      'Refused',
      `${timeText(timeMs)} occurs ${matches.length} times in the archive, because the leader's clock went back: ${matches.map(matchText).join(', ')}. Select the point with --revision; 'binnacle backup changes' lists revisions`,
    );
  }
  const [excursion] = found;
  if (matches.length === 0 && excursion?.next !== undefined) {
    throw new BackupError(
      'Refused',
      `cannot locate ${timeText(timeMs)} in the archive: after ${matchText(excursion)}, the leader's clock jumped from ${timeText(excursion.point.timeMs)} to ${timeText(excursion.next.timeMs)} and later went back. Select the point with --revision; 'binnacle backup changes' lists revisions`,
    );
  }
  return own[0];
}

/** No timestamp was written for a long time: the cluster was down, or a clock jumped ahead. */
function followsSilence({ point, next }: TimeMatch): boolean {
  return next !== undefined && next.timeMs - point.timeMs > LONGEST_IDLE_MS;
}

/** The clock jumped far ahead here, and was corrected later. */
function isClockExcursion(match: TimeMatch): boolean {
  const { next, range } = match;
  if (next === undefined || !followsSilence(match)) return false;
  return range.segments.some(
    ({ last }) => last.index > next.index && last.timeMs < next.timeMs - LONGEST_IDLE_MS,
  );
}

function matchText({ range, point }: TimeMatch): string {
  return `revision ${point.revision} of timeline ${range.timeline.id}`;
}

/** Downloads only the segments whose names show that they span the time. */
async function matchesIn(
  { destination, key }: ArchiveSource,
  range: RecoverableRange,
  timeMs: number,
): Promise<TimeMatch[]> {
  const matches = new Map<number, TimeMatch>();
  for (const { first, last, minTimeMs, maxTimeMs } of range.segments) {
    if (timeMs < minTimeMs || timeMs >= maxTimeMs) continue;
    const fromIndex = Math.max(first.index, range.from.index);
    const intervals = new Intervals();
    const batches = readEntries(destination, range.timeline, fromIndex, last.index, key);
    for await (const batch of batches) {
      for (const { point, next, isUntimed } of intervals.add(batch)) {
        if (point.timeMs <= timeMs && timeMs < next.timeMs)
          matches.set(point.index, { range, point, next, isUntimed });
      }
    }
  }
  const atEnd = { range, point: range.to, next: undefined, isUntimed: false };
  return [...matches.values(), ...(range.to.timeMs === timeMs ? [atEnd] : [])];
}
