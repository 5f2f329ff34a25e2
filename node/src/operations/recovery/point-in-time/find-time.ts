// Finds the timestamp entry for a wall-clock time: the last one before the leader's clock passed
// that time. Once that clock has gone back, it counts only where the destination's clock confirms
// it. Every doubt is an error. docs/design/clocks.md has the rule.
import {
  Intervals,
  LONGEST_IDLE_MS,
  ORDINARY_SKEW_MS,
  SUSPECT_LAG_MS,
  goesBack,
  pointBefore,
  stepBackMs,
  type Interval,
  type Point,
} from '../../backup/index.ts';
import { followsDirectly, historyOf } from '../../backup/archive/history.ts';
import {
  recoverableRanges,
  timeText,
  type ArchiveSource,
  type RecoverableRange,
} from '../../backup/archive/ranges.ts';
import { readEntries } from '../../backup/archive/reader.ts';
import type { Segment, Timeline } from '../../backup/archive/timeline.ts';
import { BackupError, isBackupError } from '../../backup/errors.ts';
import { keptTime, lagMsOf } from './late-upload.ts';

const MAX_OFFERS = 3;

export interface TimeMatch {
  readonly range: RecoverableRange;
  /** The last timestamp at or before the time. */
  readonly point: Point;
}

interface Match extends TimeMatch {
  readonly segment: Segment;
  /** Undefined at the end of the range. */
  readonly interval?: Interval;
}

/**
 * Undefined if no range covers the time.
 * @param ending the range that may end before the time, because nothing was written since
 * @throws BackupError Refused if the time is uncertain; Damaged, NotFound, Key, Destination
 */
export async function findTime(
  source: ArchiveSource,
  timelines: readonly Timeline[],
  timeMs: number,
  ending?: RecoverableRange,
): Promise<TimeMatch | undefined> {
  const ranges = recoverableRanges(timelines);
  const matches: Match[] = [];
  for (const range of ranges) matches.push(...(await matchesIn(source, range, timeMs)));
  if (matches.length === 0 && ending !== undefined)
    matches.push({ range: ending, point: ending.to, segment: ending.segments.at(-1)! });
  const histories = new Set(matches.map(({ range }) => historyOf(timelines, range.timeline)[0]));
  if (histories.size > 1) {
    throw new BackupError(
      'Refused',
      `${timeText(timeMs)} is in ${histories.size} timelines: ${matches.map(matchText).join(', ')}. Select one with --timeline`,
    );
  }
  let doubt: string | undefined;
  // Two archivers that start together archive the same log in two timelines.
  for (const match of matches.toSorted((a, b) => orderOf(b, timelines) - orderOf(a, timelines))) {
    const distrust = await clockDoubt(source, timelines, match);
    const reason = distrust ?? intervalDoubt(match, timeMs);
    if (reason === undefined) return match;
    doubt ??= reason;
    // The clock was right here, so the time is at no other match.
    if (distrust === undefined) break;
  }
  // A clock that jumped over the time, or is still behind it, never showed it.
  doubt ??= timelines.flatMap((one) => namedSteps(one, timelines).map(stepText)).at(-1);
  if (doubt === undefined) return undefined;
  const offers = matches.slice(0, MAX_OFFERS).map(matchText).join(', or ');
  const byClock = offers
    ? `By the leader's clock, it is at ${offers}`
    : "By the leader's clock, the archive does not cover it";
  throw new BackupError(
    'Refused',
    `cannot restore ${timeText(timeMs)}: the time is uncertain, because ${doubt}. ${byClock}. Select the point with --revision; 'binnacle backup changes' lists revisions`,
  );
}

/**
 * Whether a restore to the time of this timestamp selects it again. Log that cannot be read is left
 * for the restore to report.
 */
export async function isSelectedByTime(
  source: ArchiveSource,
  timeline: Timeline,
  point: Point,
): Promise<boolean> {
  try {
    return (await findTime(source, [timeline], point.timeMs))?.point.index === point.index;
  } catch (error) {
    if (!isBackupError(error)) throw error;
    return error.code !== 'Refused';
  }
}

const orderOf = ({ range }: Match, timelines: readonly Timeline[]): number =>
  timelines.indexOf(range.timeline);

function matchText({ range, point, interval }: Match): string {
  const next = interval?.next.revision ?? point.revision;
  const revisions =
    next > point.revision ? `revisions ${point.revision} to ${next}` : `revision ${point.revision}`;
  return `${revisions} of timeline ${range.timeline.id}`;
}

/** Each place where the clock passed the time, in the order of the log. */
async function matchesIn(source: ArchiveSource, range: RecoverableRange, timeMs: number) {
  const { timeline, from, to, segments } = range;
  const matches: Match[] = [];
  for (const [i, segment] of segments.entries()) {
    const minMs = Math.min(segment.minTimeMs, pointBefore(segments, i)?.timeMs ?? Infinity);
    if (timeMs < minMs || timeMs >= segment.maxTimeMs) continue;
    for (const interval of await intervalsIn(source, timeline, segment)) {
      const { point, next } = interval;
      const isInRange = point.index >= from.index && next.index <= to.index;
      if (isInRange && point.timeMs <= timeMs && timeMs < next.timeMs)
        matches.push({ range, point, segment, interval });
    }
  }
  if (to.timeMs === timeMs) matches.push({ range, point: to, segment: segments.at(-1)! });
  return matches;
}

async function intervalsIn(
  { destination, key }: ArchiveSource,
  timeline: Timeline,
  { first, last }: Segment,
): Promise<Interval[]> {
  const reader = new Intervals();
  const intervals: Interval[] = [];
  for await (const batch of readEntries(destination, timeline, first.index, last.index, key))
    intervals.push(...reader.add(batch));
  return intervals;
}

/** The timestamps around the time do not show which writes precede it. */
function intervalDoubt({ range, point, segment, interval }: Match, timeMs: number) {
  if (timeMs === point.timeMs) return undefined;
  if (interval === undefined) {
    return goesBack(segment.modifiedAtMs, timeMs)
      ? "the archive ends before it by the leader's clock, and after it by the destination's"
      : undefined;
  }
  const { next, isUntimed, isUnexplained, wasOff } = interval;
  const { segments } = range.timeline;
  const uploadedMs = segments[segments.indexOf(segment) - 1]?.modifiedAtMs ?? -Infinity;
  const isSkipped =
    next.timeMs - point.timeMs > segment.modifiedAtMs - uploadedMs + LONGEST_IDLE_MS;
  return isUntimed || isUnexplained || (isSkipped && !wasOff)
    ? `no timestamps were written from ${timeText(point.timeMs)} to ${timeText(next.timeMs)}`
    : undefined;
}

const stepText = ({ first, last }: Segment): string =>
  `the leader's clock went back between revisions ${first.revision} and ${last.revision}`;

function namedSteps(timeline: Timeline, all: readonly Timeline[]): Segment[] {
  const { segments } = timeline;
  const earlier = all.find((one) => followsDirectly(timeline, one));
  return segments.filter((one, i) => stepBackMs(one, segments[i - 1]?.last ?? earlier?.end) > 0);
}

/** Why the leader's clock cannot be trusted at the match. */
async function clockDoubt(
  source: ArchiveSource,
  timelines: readonly Timeline[],
  { range: { timeline }, segment }: Match,
): Promise<string | undefined> {
  const related = timelines.filter((one) => one === timeline || precedes(one, timeline, timelines));
  const segments = related.flatMap((one) => one.segments);
  const at = segments.indexOf(segment);
  const steps = new Set(related.flatMap((one) => namedSteps(one, timelines)));
  // A name can hide a step. It is looked for next to the match, and where uploads became later.
  let laterLagMs = Infinity;
  for (let i = Math.min(at + 1, segments.length - 1); i >= 0; i--) {
    const one = segments[i]!;
    if (i <= at) laterLagMs = Math.min(laterLagMs, lagMsOf(one));
    const isSuspect = i >= at - 1 || (i > 0 && goesBack(laterLagMs, lagMsOf(segments[i - 1]!)));
    const owner = related.find(({ id }) => id === one.timeline)!;
    if (isSuspect && !steps.has(one) && (await hidesStep(source, owner, one))) steps.add(one);
  }
  const stepAt = segments.findLastIndex((one, i) => i <= at && steps.has(one));
  const [step = segments[stepAt]] = stepAt < 0 ? steps : [];
  const earlierLagMs = segments
    .slice(Math.max(stepAt, 0), at)
    .reduce((least, one) => Math.min(least, lagMsOf(one)), Infinity);
  const toleranceMs = Math.max(earlierLagMs, 0) + SUSPECT_LAG_MS;
  const read = (one: Segment) => intactIntervalsIn(source, timeline, one);
  if (!(await keptTime(segment, segments.slice(at + 1), toleranceMs, read)))
    return `the log around it was uploaded later than the leader's clock accounts for, so that clock may have fallen behind`;
  if (step === undefined) return undefined;
  const isShared = segments.some(
    (one, i) =>
      i > 0 && steps.has(one) && goesBack(segments[i - 1]!.modifiedAtMs, one.modifiedAtMs),
  );
  // Without a step back, a clock that was not behind earlier, and is not ahead later, is right.
  const isConfirmed =
    !isShared && earlierLagMs <= ORDINARY_SKEW_MS && lagMsOf(segment) >= -ORDINARY_SKEW_MS;
  return isConfirmed ? undefined : stepText(step);
}

/** Whether `later` continues `earlier`, directly or through other timelines. */
function precedes(earlier: Timeline, later: Timeline, all: readonly Timeline[]): boolean {
  const previous = all.slice(0, all.indexOf(later)).find((one) => followsDirectly(later, one));
  return previous !== undefined && (previous === earlier || precedes(earlier, previous, all));
}

async function hidesStep(source: ArchiveSource, timeline: Timeline, segment: Segment) {
  const intervals = await intactIntervalsIn(source, timeline, segment);
  return intervals.some(({ point, next }) => goesBack(point.timeMs, next.timeMs));
}

/** A segment that cannot be read fails the restore only if the replay needs it. */
async function intactIntervalsIn(source: ArchiveSource, timeline: Timeline, segment: Segment) {
  try {
    return await intervalsIn(source, timeline, segment);
  } catch (error) {
    if (!isBackupError(error) || error.code === 'Destination') throw error;
    return [];
  }
}
