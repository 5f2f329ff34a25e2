// The order of the timestamps in the log is certain, but their times are those of successive
// leaders, whose clocks can go back.
import type { Point } from './names.ts';
import type { Segment } from './timeline.ts';

/** A smaller difference is ordinary skew. `doctor` and etcd accept the same between members. */
export const ORDINARY_SKEW_MS = 1_000;

/** An upload that is this much later than earlier ones may be of a clock that fell behind unseen. */
export const SUSPECT_LAG_MS = 60_000;

export const goesBack = (fromMs: number, toMs: number): boolean => fromMs - toMs > ORDINARY_SKEW_MS;

/**
 * How far a segment's name shows the clock to have gone back, or 0. A name hides a step that stays
 * within the segment's period.
 * @param before the last timestamp before the segment
 */
export function stepBackMs({ last, minTimeMs, maxTimeMs }: Segment, before?: Point): number {
  const stepMs = Math.max((before?.timeMs ?? minTimeMs) - minTimeMs, maxTimeMs - last.timeMs);
  return stepMs > ORDINARY_SKEW_MS ? stepMs : 0;
}

/** The timestamp that a timeline's segment continues from, if the previous segment is listed. */
export function pointBefore(segments: readonly Segment[], i: number): Point | undefined {
  const before = segments[i - 1]?.last;
  return before?.id === segments[i]?.first.id ? before : undefined;
}
