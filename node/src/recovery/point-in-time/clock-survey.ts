// Collects the steps of the leaders' clocks that matter for some times. It downloads only the
// segments near those times, and those whose names or upload times suggest a jump.
import {
  LONGEST_DOUBT_MS,
  ORDINARY_SKEW_MS,
  goesBack,
  isLong,
  lengthMsOf,
  type Move,
  type Step,
} from '../../backup/archive/clock-jumps.ts';
import { followsDirectly } from '../../backup/archive/history.ts';
import type { Point } from '../../backup/archive/names.ts';
import { Intervals, LONGEST_IDLE_MS, type Interval } from '../../backup/archive/pauses.ts';
import type { ArchiveSource, RecoverableRange } from '../../backup/archive/ranges.ts';
import { readEntries } from '../../backup/archive/reader.ts';
import type { Segment, Timeline } from '../../backup/archive/timeline.ts';
import { isBackupError } from '../../backup/errors.ts';

/** Only a quiet cluster has longer segments. They are few and small, so more of them are read. */
const LONG_SEGMENT_MS = 3_600_000;

export interface SurveyedStep extends Step {
  readonly timeline: Timeline;
  /** Undefined if the step spans log that is missing or was not read. */
  readonly interval: Interval | undefined;
}

/** A segment, and what the log has before it. */
interface Link {
  readonly timeline: Timeline;
  readonly segment: Segment;
  readonly previous: Segment | undefined;
  /** The last known timestamp: the segment's own first one, unless log is missing. */
  readonly before: Point | undefined;
}

export interface SurveyQuery {
  readonly timelines: readonly Timeline[];
  readonly timesMs: readonly number[];
  /** A segment of these ranges that spans one of the times must be readable. */
  readonly required: readonly RecoverableRange[];
}

/**
 * The jumps, and the steps that contain one of the times, in the order of the log.
 * @throws BackupError Damaged, NotFound, Key, Destination
 */
export async function surveyClock(
  source: ArchiveSource,
  { timelines, timesMs, required }: SurveyQuery,
): Promise<SurveyedStep[]> {
  const links = timelines.flatMap((timeline) => linksOf(timeline, timelines));
  const needed = new Set(required.flatMap(({ segments }) => segments));
  const found = new Map<Link, Omit<SurveyedStep, 'position'>[]>();
  const steps = (): SurveyedStep[] =>
    links.flatMap((link) => found.get(link) ?? []).map((step, position) => ({ ...step, position }));
  const isRelevant = (step: Move): boolean =>
    goesBack(step) ||
    isLong(step) ||
    timesMs.some((ms) => step.point.timeMs <= ms && ms < step.next.timeMs);
  const read = async (link: Link): Promise<void> => {
    const { segment } = link;
    const isNeeded = needed.has(segment) && timesMs.some((ms) => spans(segment, ms));
    const all = await stepsOf(source, link).catch((error: unknown) => {
      if (isNeeded || !isBackupError(error) || error.code === 'Destination') throw error;
      return stepsByName(link);
    });
    found.set(link, all.filter(isRelevant));
  };
  for (const link of links) if (isSuspect(link, timesMs)) await read(link);
  // The step forward that reverses a step back can be anywhere.
  const backMs = steps()
    .filter((step) => goesBack(step) && isLong(step))
    .reduce((min, step) => Math.min(min, -lengthMsOf(step)), Infinity);
  const leastMs = Math.max(backMs - 2 * LONGEST_IDLE_MS, LONGEST_IDLE_MS);
  for (const link of links) if (!found.has(link) && spreadMsOf(link) >= leastMs) await read(link);
  return steps();
}

function linksOf(timeline: Timeline, all: readonly Timeline[]): Link[] {
  const { segments, start } = timeline;
  const earlier = all.find((one) => followsDirectly(timeline, one));
  const first = earlier?.end ?? (segments[0]?.first.id === start.id ? start : undefined);
  return segments.map((segment, i) => {
    const previous = segments[i - 1];
    const isUnlisted = timeline.unlisted.some(
      ({ fromIndex, toIndex }) =>
        fromIndex < segment.first.index && toIndex > (previous?.last.index ?? 0),
    );
    return {
      timeline,
      segment,
      previous,
      before: isUnlisted ? undefined : (previous?.last ?? first),
    };
  });
}

const spans = ({ minTimeMs, maxTimeMs }: Segment, timeMs: number): boolean =>
  minTimeMs <= timeMs && timeMs < maxTimeMs;

function boundsOf({ segment, before = segment.last }: Link): [number, number] {
  return [Math.min(segment.minTimeMs, before.timeMs), Math.max(segment.maxTimeMs, before.timeMs)];
}

function spreadMsOf(link: Link): number {
  const [fromMs, toMs] = boundsOf(link);
  return toMs - fromMs;
}

function isSuspect(link: Link, timesMs: readonly number[]): boolean {
  const [fromMs, toMs] = boundsOf(link);
  const spreadMs = toMs - fromMs;
  const isWithin = (marginMs: number): boolean =>
    timesMs.some((ms) => fromMs - marginMs <= ms && ms <= toMs + marginMs);
  if (stepsByName(link).some(goesBack))
    return spreadMs > LONGEST_IDLE_MS || isWithin(spreadMs + LONGEST_IDLE_MS);
  // A name can hide a jump that is smaller than the period of its segment.
  return (
    isWithin(spreadMs < LONG_SEGMENT_MS ? 2 * spreadMs : LONGEST_DOUBT_MS) ||
    offsetChangeMs(link) !== 0
  );
}

/** Steps that the segment must contain, or else larger ones. They have no exact revisions. */
function stepsByName({ timeline, segment, before }: Link): Omit<SurveyedStep, 'position'>[] {
  const { first, last, minTimeMs, maxTimeMs } = segment;
  const from = before ?? { ...first, timeMs: minTimeMs };
  const isLow = minTimeMs < from.timeMs - ORDINARY_SKEW_MS;
  const isHigh = maxTimeMs > last.timeMs + ORDINARY_SKEW_MS;
  const points = [
    from,
    ...(isLow ? [{ ...last, timeMs: minTimeMs }] : []),
    ...(isHigh ? [{ ...first, timeMs: maxTimeMs }] : []),
    last,
  ];
  return points
    .slice(1)
    .map((next, i) => ({ timeline, point: points[i]!, next, interval: undefined }));
}

/**
 * How far the leader's clock moved against the destination's. Late uploads and copies of an archive
 * have later upload times, so this is 0 unless the two clocks agree on exactly one side.
 */
function offsetChangeMs({ segment, previous }: Link): number {
  if (previous === undefined) return 0;
  const [beforeMs, afterMs] = [offsetMsOf(previous), offsetMsOf(segment)];
  const agrees = (offsetMs: number): boolean => Math.abs(offsetMs) <= LONGEST_IDLE_MS;
  return agrees(beforeMs) === agrees(afterMs) ? 0 : afterMs - beforeMs;
}

const offsetMsOf = ({ last, modifiedAtMs }: Segment): number => last.timeMs - modifiedAtMs;

async function stepsOf(
  { destination, key }: ArchiveSource,
  link: Link,
): Promise<Omit<SurveyedStep, 'position'>[]> {
  const { timeline, segment, previous, before } = link;
  // Segments can overlap.
  const fromIndex = Math.max(segment.first.index, previous?.last.index ?? 0);
  const reader = new Intervals();
  const intervals: Interval[] = [];
  for await (const batch of readEntries(destination, timeline, fromIndex, segment.last.index, key))
    intervals.push(...reader.add(batch));
  const changeMs = offsetChangeMs(link);
  const steps = intervals.map((interval) => ({
    timeline,
    point: interval.point,
    next: interval.next,
    interval,
    isProvenJump: changeMs > Math.max(lengthMsOf(interval) / 2, LONGEST_IDLE_MS),
  }));
  const first = intervals[0]?.point;
  if (before === undefined || first === undefined || before.id === first.id) return steps;
  return [{ timeline, point: before, next: first, interval: undefined }, ...steps];
}
