// How the timelines of one cluster name relate: which continue each other, which were live at the
// same time, and which is the latest.
import { BackupError } from '../errors.ts';
import { timeText } from './context.ts';
import type { Timeline } from './timeline.ts';

/**
 * Two archivers that start together each begin a timeline, and abandon one of them, within this
 * time.
 */
const SAME_START_MS = 60_000;
/** A cluster that was there first, and outlived the other by this much, is not the copy. */
const OUTLIVED_MS = 24 * 3_600_000;

/** The timelines of one running cluster, oldest first: each later one follows a gap. */
export type History = readonly [Timeline, ...Timeline[]];

export function compareTimelines(a: string, b: string): number {
  return parseInt(a) - parseInt(b) || Number(a > b) - Number(a < b);
}

/** Whether nothing was ever written to the timeline's cluster. */
export function isEmpty({ end }: Timeline): boolean {
  return end.revision <= 1;
}

/** @param timelines of one cluster name, oldest first */
export function historiesOf(timelines: readonly Timeline[]): History[] {
  const histories: [Timeline, ...Timeline[]][] = [];
  for (const timeline of timelines) {
    const history = histories.find((all) => all.some((one) => continues(timeline, one)));
    if (history === undefined) histories.push([timeline]);
    else history.push(timeline);
  }
  return histories;
}

function continues(later: Timeline, earlier: Timeline): boolean {
  const { cluster, previous, reason, start } = later;
  if (cluster.id !== earlier.cluster.id) return false;
  // Cluster IDs are reused, so a timeline that kept growing belongs to another cluster.
  const hasEnded =
    endsBefore([earlier], [later], []) || earlier.end.timeMs - start.timeMs < SAME_START_MS;
  if (previous === earlier.id) return hasEnded && reason === 'gap';
  const isTogether = Math.abs(start.timeMs - earlier.start.timeMs) < SAME_START_MS;
  return hasEnded && isTogether && previous === earlier.previous && reason === earlier.reason;
}

export function historyOf(timelines: readonly Timeline[], timeline: Timeline): History {
  return historiesOf(timelines).find((history) => history.includes(timeline)) ?? [timeline];
}

/**
 * Other clusters that archived under the same name while this timeline's cluster did, such as a
 * copy from a rehearsal.
 */
export function concurrentHistories(timelines: readonly Timeline[], timeline: Timeline): History[] {
  const own = historyOf(timelines, timeline);
  return historiesOf(timelines).filter(
    (other) =>
      other[0] !== own[0] &&
      !other.every(isEmpty) &&
      !endsBefore(other, own, timelines) &&
      !endsBefore(own, other, timelines),
  );
}

/** Whether `earlier` has not grown since `later` began. No clock is involved. */
export function followsDirectly(later: Timeline, earlier: Timeline): boolean {
  return later.previous === earlier.id && earlier.end.index <= (later.previousEndIndex ?? -1);
}

/** The leaders' clocks decide only if the links between the timelines do not. */
function endsBefore(a: History, b: History, timelines: readonly Timeline[]): boolean {
  const [first] = b;
  const last = a.at(-1)!;
  if (followsDirectly(first, last)) return true;
  if (first.previous === last.id && isUploadedAfter(last, first)) return false;
  if (endMsOf(a) <= first.start.timeMs) return true;
  const between = timelines.find(
    (one) => followsDirectly(first, one) && compareTimelines(one.id, first.id) < 0,
  );
  return between !== undefined && endsBefore(a, [between], timelines);
}

/** Whether log was added to `earlier` well after `later` began, by the destination's clock. */
function isUploadedAfter(earlier: Timeline, later: Timeline): boolean {
  const endMs = earlier.segments.at(-1)?.modifiedAtMs ?? -Infinity;
  const startMs = later.segments[0]?.modifiedAtMs ?? Infinity;
  return later.previousEndIndex !== undefined && endMs - startMs >= SAME_START_MS;
}

function endMsOf(history: History): number {
  return Math.max(...history.map(({ end }) => end.timeMs));
}

export function wasLiveAt(history: History, timeMs: number): boolean {
  return history[0].start.timeMs <= timeMs && timeMs <= endMsOf(history);
}

export function historyText(history: History): string {
  const { id, cluster, end } = history.at(-1)!;
  const period = `${timeText(history[0].start.timeMs)} to ${timeText(endMsOf(history))}`;
  return `timeline ${id} (cluster ID ${cluster.id}, ${period}, last revision ${end.revision})`;
}

/**
 * The timeline that holds the latest restorable point. A cluster that was bootstrapped empty after
 * a total loss never becomes the latest automatically, and neither does one that was live at the
 * same time as another.
 * @param timelines of one cluster name, oldest first
 * @throws BackupError NotFound, Refused if the operator must choose
 */
export function latestTimeline(timelines: readonly Timeline[]): Timeline | undefined {
  const restorable = timelines.filter(({ ranges }) => ranges.length > 0);
  const withData = restorable.filter((timeline) => !isEmpty(timeline));
  const newest = withData.at(-1) ?? restorable.at(-1);
  if (newest === undefined) return undefined;
  const latest = survivorOf(timelines, newest);
  const other = replacedTimeline(timelines, latest);
  if (other === undefined) return latest;
  throw new BackupError(
    'NotFound',
    `cannot choose the latest archived point: timeline ${latest.id} belongs to a new cluster that did not start from the data of timeline ${other.id}. Select one with --timeline`,
  );
}

/**
 * The last timeline with data before the cluster of `timeline` started empty, unless the operator
 * has accepted that.
 */
export function replacedTimeline(
  timelines: readonly Timeline[],
  timeline: Timeline,
): Timeline | undefined {
  const [origin] = historyOf(timelines, timeline);
  if (origin.reason !== 'unrelated' || origin.isAccepted) return undefined;
  return timelines.findLast(
    (one) => one.ranges.length > 0 && !isEmpty(one) && compareTimelines(one.id, origin.id) < 0,
  );
}

function survivorOf(timelines: readonly Timeline[], newest: Timeline): Timeline {
  const concurrent = concurrentHistories(timelines, newest);
  if (concurrent.length === 0) return newest;
  const all = [historyOf(timelines, newest), ...concurrent];
  const [first, ...later] = all.sort(([a], [b]) => compareTimelines(a.id, b.id));
  const survivor = first!.findLast(({ ranges }) => ranges.length > 0);
  const hasOutlived = later.every((other) => endMsOf(first!) - endMsOf(other) >= OUTLIVED_MS);
  if (survivor !== undefined && hasOutlived) return survivor;
  throw new BackupError(
    'Refused',
    `cannot choose the latest archived point: ${all.length} clusters archived under this name at the same time: ${all.map(historyText).join(' and ')}. Select one with --timeline`,
  );
}
