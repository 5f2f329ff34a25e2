// Finds writes whose time the log does not show. Normally a timestamp entry follows each write
// within 100 ms, but none is written while archiving is off, or between a leader's failure and the
// next leader.
import { IDLE_TIMESTAMP_MS, entryRequest, timestampOf, type Timestamp } from '../../apply/index.ts';
import { EntryType, type Entry } from '../../wire/gen/raft.ts';
import type { Point } from './names.ts';
import { pointOf } from './segment.ts';

/** The leader writes timestamps even when the cluster is idle. */
export const LONGEST_IDLE_MS = IDLE_TIMESTAMP_MS + 60_000;

/** From one timestamp entry to the next. */
export interface Interval {
  readonly point: Point;
  readonly next: Point;
  /** Archiving was turned off, or its hold time had expired. */
  readonly wasOff: boolean;
  /** The interval has writes, which may have been acknowledged at any time in it. */
  readonly isUntimed: boolean;
}

export class Intervals {
  private last: { point: Point; timestamp: Timestamp } | undefined;
  private firstWrite: Entry | undefined;

  /** Takes consecutive entries, and returns the intervals that end among them. */
  add(entries: readonly Entry[]): Interval[] {
    const intervals: Interval[] = [];
    for (const entry of entries) {
      const timestamp = timestampOf(entry);
      if (timestamp === undefined) {
        if (this.firstWrite === undefined && isWrite(entry)) this.firstWrite = entry;
        continue;
      }
      const { last, firstWrite } = this;
      const next = pointOf(entry)!;
      this.last = { point: next, timestamp };
      this.firstWrite = undefined;
      if (last === undefined) continue;
      const { holdMs, reportedMs } = last.timestamp.progress;
      const wasOff = holdMs === 0 || next.timeMs > reportedMs + holdMs;
      const isLong = next.timeMs - last.point.timeMs > LONGEST_IDLE_MS;
      const isUntimed =
        firstWrite !== undefined && (wasOff || isLong || firstWrite.term !== entry.term);
      intervals.push({ point: last.point, next, wasOff, isUntimed });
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
