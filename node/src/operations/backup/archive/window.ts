// What the recovery window no longer needs.
import type { Manifest } from '../manifest.ts';
import { compareTimelines, concurrentHistories, isEmpty, replacedTimeline } from './history.ts';
import { pauseObject, timelineObject } from './names.ts';
import { LONGEST_IDLE_MS } from './pauses.ts';
import { isUnlisted, type BaseBackup, type Timeline } from './timeline.ts';

/**
 * A copy with a short window must not delete the history of the cluster that it was copied from.
 */
const CONCURRENT_KEPT_MS = 7 * 24 * 3_600_000;

export interface WindowInput {
  /** The timelines of one cluster, oldest first. */
  readonly timelines: readonly Timeline[];
  readonly backups: readonly Manifest[];
  /** The upload times of the backups' objects. */
  readonly storedAtMs?: ReadonlyMap<string, number> | undefined;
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

/** The present according to the archiver, the leader and the destination. */
interface Now {
  readonly archiverMs: number;
  readonly leaderMs: number;
  readonly storedMs: number;
}

/** An age by each of those clocks; undefined where a clock is known to have been wrong. */
type Ages = readonly (number | undefined)[];

export function expiriesOf(input: WindowInput): Expiry[] {
  const { timelines, backups, current, windowMs } = input;
  const newest = current.segments.at(-1);
  if (newest === undefined || windowMs === 0) return [];
  const now = {
    archiverMs: input.nowMs,
    leaderMs: newest.last.timeMs,
    storedMs: newest.modifiedAtMs,
  };
  const withData = timelines.filter((one) => one.ranges.length > 0 && !isEmpty(one));
  const lastWithData = withData.includes(current) ? current : withData.at(-1);
  const concurrent = concurrentHistories(timelines, current).flat();
  const replaced = replacedTimeline(timelines, current);
  return timelines.flatMap((timeline) => {
    const { id, end, pauses } = timeline;
    if (replaced !== undefined && compareTimelines(id, replaced.id) <= 0) return [];
    const isConcurrent = concurrent.includes(timeline);
    const keptMs = isConcurrent ? Math.max(windowMs, CONCURRENT_KEPT_MS) : windowMs;
    // A timeline whose age is unknown is still older than the one that follows it.
    const isOver =
      isOlder(endAgesOf(timeline, now), keptMs) ??
      (!isConcurrent && firstNeededIndex(current, now, input) > 0);
    const isEndKnown = !isUnlisted(timeline, { fromIndex: end.index, toIndex: Infinity });
    const isExpired = isOver && isEndKnown && timeline !== current && timeline !== lastWithData;
    const untilIndex = isExpired
      ? Infinity
      : isConcurrent
        ? 0
        : firstNeededIndex(timeline, now, input);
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

/**
 * One clock is enough to keep something, and it takes two to delete it. Undefined if fewer know its
 * age.
 */
function isOlder(ages: Ages, limitMs: number): boolean | undefined {
  const known = ages.filter((ageMs) => ageMs !== undefined);
  if (known.some((ageMs) => ageMs < limitMs)) return false;
  return known.length >= 2 ? true : undefined;
}

/** The leader's and the destination's present are those of the last upload. */
const isFuture = (timeMs: number, nowMs: number): boolean => timeMs > nowMs + LONGEST_IDLE_MS;

function endAgesOf({ all, segments, end }: Timeline, now: Now): Ages {
  const times = [
    end.timeMs,
    ...all.flatMap(({ last, modifiedAtMs }) => [last.timeMs, modifiedAtMs]),
  ];
  const endMs = Math.min(end.timeMs, segments.at(-1)?.modifiedAtMs ?? Infinity);
  return [now.archiverMs, now.leaderMs, now.storedMs].map((nowMs) =>
    isFuture(endMs, nowMs)
      ? undefined
      : times.reduce(
          (min, ms) => (isFuture(ms, nowMs) ? min : Math.min(min, nowMs - ms)),
          Infinity,
        ),
  );
}

/**
 * A copy of the archive has new upload times, so they count only where the archiver's and the
 * leader's clocks disagree, now or about the backup.
 */
function baseAgesOf({ archive, savedAt }: BaseBackup, now: Now, storedMs?: number): Ages {
  const ageMs = (timeMs: number, nowMs: number): number | undefined =>
    isFuture(timeMs, nowMs) ? undefined : nowMs - timeMs;
  const savedMs = Date.parse(savedAt);
  const offsetsMs = [savedMs - archive.end.timeMs, now.archiverMs - now.leaderMs];
  const isAgreed = offsetsMs.every((offsetMs) => Math.abs(offsetMs) <= LONGEST_IDLE_MS);
  const uploadMs = isAgreed ? savedMs : (storedMs ?? savedMs);
  return [
    ageMs(savedMs, now.archiverMs),
    ageMs(archive.end.timeMs, now.leaderMs),
    ageMs(uploadMs, now.storedMs),
  ];
}

/** Where the newest base backup that precedes the window starts; 0 if there is none. */
function firstNeededIndex(
  { bases }: Timeline,
  now: Now,
  { windowMs, storedAtMs }: WindowInput,
): number {
  let index = 0;
  let earlier: Ages = [];
  for (const base of bases) {
    const ages = baseAgesOf(base, now, storedAtMs?.get(base.data.object));
    // A base backup cannot be older than the one before it.
    const plausible = ages.map((ageMs, i) =>
      ageMs !== undefined && ageMs > (earlier[i] ?? Infinity) + LONGEST_IDLE_MS ? undefined : ageMs,
    );
    const isOld = isOlder(plausible, windowMs);
    if (isOld === false) break;
    if (isOld) index = base.archive.start.index;
    earlier = ages;
  }
  return index;
}
