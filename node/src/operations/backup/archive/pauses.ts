// Finds writes whose time the log does not show. Normally a timestamp entry follows each write
// within 100 ms, but none is written while archiving is off, or between a leader's failure and the
// next leader.
import {
  IDLE_TIMESTAMP_MS,
  entryRequest,
  hasLiveArchiver,
  timestampOf,
  type Timestamp,
} from '../../../store/apply/index.ts';
import { EntryType, type Entry } from '../../../foundation/wire/gen/raft.ts';
import type { Point } from './names.ts';
import { pointOf } from './segment.ts';

/** The leader writes timestamps even when the cluster is idle. */
export const LONGEST_IDLE_MS = IDLE_TIMESTAMP_MS + 60_000;

/** More writes than a leader accepts before its first timestamp, or after its last one. */
const MANY_WRITES = 1_000;

/** From one timestamp entry to the next. */
export interface Interval {
  readonly point: Point;
  readonly next: Point;
  /** How far the leader knew the log to be archived at `point`. */
  readonly archivedIndex: number;
  /** Archiving was turned off, or its hold time had expired. */
  readonly wasOff: boolean;
  /** The interval has writes, which may have been acknowledged at any time in it. */
  readonly isUntimed: boolean;
  /** No member led for most of the interval, so its few writes were made at one of its ends. */
  readonly wasStopped: boolean;
  /** One leader wrote no timestamp for a long time, although archiving was not turned off. */
  readonly isUnexplained: boolean;
}

export class Intervals {
  private last: { point: Point; timestamp: Timestamp; term: number } | undefined;
  private firstWrite: Entry | undefined;
  private entryCount = 0;

  /** Takes consecutive entries, and returns the intervals that end among them. */
  add(entries: readonly Entry[]): Interval[] {
    const intervals: Interval[] = [];
    for (const entry of entries) {
      const timestamp = timestampOf(entry);
      if (timestamp === undefined) {
        if (this.firstWrite === undefined && isWrite(entry)) this.firstWrite = entry;
        this.entryCount++;
        continue;
      }
      const { last, firstWrite, entryCount } = this;
      const next = pointOf(entry)!;
      this.last = { point: next, timestamp, term: entry.term };
      this.entryCount = 0;
      this.firstWrite = undefined;
      if (last === undefined) continue;
      const { holdMs, reportedMs, archivedIndex } = last.timestamp.progress;
      const wasOff = holdMs === 0 || next.timeMs > reportedMs + holdMs;
      const isLong = next.timeMs - last.point.timeMs > LONGEST_IDLE_MS;
      const isUntimed =
        firstWrite !== undefined && (wasOff || isLong || firstWrite.term !== entry.term);
      const isNewTerm = last.term !== entry.term;
      const wasStopped =
        isNewTerm &&
        hasLiveArchiver(last.point.timeMs, last.timestamp.progress) &&
        entryCount < MANY_WRITES;
      const isUnexplained = isLong && !isNewTerm && holdMs > 0;
      const flags = { wasOff, isUntimed, wasStopped, isUnexplained };
      intervals.push({ point: last.point, next, archivedIndex, ...flags });
    }
    return intervals;
  }
}

/** Whether an entry can change what a restore contains. */
export function isWrite(entry: Entry): boolean {
  if (entry.type !== EntryType.EntryNormal || entry.data.length === 0) return false;
  if (timestampOf(entry) !== undefined) return false;
  const { clusterMemberAttrSet, clusterVersionSet, authenticate } = entryRequest(entry.data);
  return (clusterMemberAttrSet ?? clusterVersionSet ?? authenticate) === undefined;
}
