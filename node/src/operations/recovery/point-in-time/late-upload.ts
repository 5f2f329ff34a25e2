// Tells a late upload from a leader's clock that has fallen behind. Both make a segment's upload time
// later than its last timestamp. But only if the upload was late do the timestamps that follow show
// the segment as not archived until then.
import { LONGEST_IDLE_MS, type Interval } from '../../backup/index.ts';
import type { Segment } from '../../backup/archive/timeline.ts';

/** How long after its last timestamp a segment was uploaded. It is more if the clock is behind. */
export const lagMsOf = ({ modifiedAtMs, last }: Segment): number => modifiedAtMs - last.timeMs;

/** A leader does not stay silent for this long, so its clock may have been corrected here. */
const mayBeJump = ({ point, next }: Interval): boolean =>
  next.timeMs - point.timeMs > LONGEST_IDLE_MS;

/**
 * Whether the leader's clock was behind the destination's by at most `toleranceMs` at the segment.
 * @param later the segments that follow it
 */
export async function keptTime(
  segment: Segment,
  later: readonly Segment[],
  toleranceMs: number,
  intervalsIn: (segment: Segment) => Promise<Interval[]>,
): Promise<boolean> {
  for (let i = 0, current = segment; ; current = later[i++]!) {
    if (lagMsOf(current) <= toleranceMs) return true;
    const dueMs = current.modifiedAtMs - toleranceMs;
    const atUpload = later.slice(i).find(({ maxTimeMs }) => maxTimeMs >= dueMs);
    const crossing = (atUpload ? await intervalsIn(atUpload) : []).find(
      ({ next }) => next.timeMs >= dueMs,
    );
    if (crossing !== undefined && crossing.archivedIndex < current.last.index) {
      const hasWaited = crossing.point.timeMs - current.last.timeMs > toleranceMs;
      if (hasWaited || !mayBeJump(crossing)) return true;
    }
    // A merged segment was archived before it was written, so the next one speaks for it.
    const next = later[i];
    if (!current.isMerged || next === undefined) return false;
    if ((await intervalsIn(next)).some(mayBeJump)) return false;
  }
}
