// What the recovery window no longer needs.
import type { Manifest } from '../manifest.ts';
import { compareTimelines, concurrentHistories, isEmpty, replacedTimeline } from './history.ts';
import { pauseObject, timelineObject } from './names.ts';
import { isUnlisted, type Timeline } from './timeline.ts';

/**
 * A copy with a short window must not delete the history of the cluster that it was copied from.
 */
const CONCURRENT_KEPT_MS = 7 * 24 * 3_600_000;

export interface WindowInput {
  /** The timelines of one cluster, oldest first. */
  readonly timelines: readonly Timeline[];
  readonly backups: readonly Manifest[];
  /** The timeline that is being written. */
  readonly current: Timeline;
  readonly windowMs: number;
  readonly nowMs: number;
}

/** What to delete of one timeline. */
export interface Expiry {
  readonly timeline: string;
  readonly backups: readonly Manifest[];
  /** Segments that end at or before this index. */
  readonly untilIndex: number;
  readonly others: readonly string[];
}

export function expiriesOf(input: WindowInput): Expiry[] {
  const { timelines, backups, current, windowMs } = input;
  const newest = current.segments.at(-1);
  if (newest === undefined || windowMs === 0) return [];
  // The archiver's, the leader's and the destination's clocks must all agree that something is old.
  const nowMs = Math.min(input.nowMs, newest.last.timeMs, newest.modifiedAtMs);
  const cutoffMs = nowMs - windowMs;
  const withData = timelines.filter((one) => one.ranges.length > 0 && !isEmpty(one));
  const lastWithData = withData.includes(current) ? current : withData.at(-1);
  const concurrent = concurrentHistories(timelines, current).flat();
  const replaced = replacedTimeline(timelines, current);
  return timelines.flatMap((timeline) => {
    const { id, all, end, pauses } = timeline;
    if (replaced !== undefined && compareTimelines(id, replaced.id) <= 0) return [];
    const endMs = all.reduce(
      (max, { last, modifiedAtMs }) => Math.max(max, last.timeMs, modifiedAtMs),
      end.timeMs,
    );
    const isConcurrent = concurrent.includes(timeline);
    const isOver =
      endMs < (isConcurrent ? Math.min(cutoffMs, nowMs - CONCURRENT_KEPT_MS) : cutoffMs);
    const isEndKnown = !isUnlisted(timeline, { fromIndex: end.index, toIndex: Infinity });
    const isExpired = isOver && isEndKnown && timeline !== current && timeline !== lastWithData;
    const untilIndex = isExpired
      ? Infinity
      : isConcurrent
        ? 0
        : firstNeededIndex(timeline, cutoffMs);
    if (untilIndex === 0) return [];
    const expired = backups.filter(
      ({ archive }) => archive?.timeline === id && archive.start.index < untilIndex,
    );
    const others = [
      ...pauses.filter(({ index }) => index <= untilIndex).map(pauseObject),
      ...(isExpired ? [timelineObject(id)] : []),
    ];
    return [{ timeline: id, backups: expired, untilIndex, others }];
  });
}

/** Where the newest base backup that precedes the window starts; 0 if there is none. */
function firstNeededIndex({ bases }: Timeline, cutoffMs: number): number {
  const inside = bases.findIndex(
    ({ archive, savedAt }) => Math.max(archive.end.timeMs, Date.parse(savedAt)) > cutoffMs,
  );
  return (inside < 0 ? bases : bases.slice(0, inside)).at(-1)?.archive.start.index ?? 0;
}
