// Interprets the steps between consecutive timestamps. Their order in the log is certain, but their
// times are those of successive leaders, whose clocks can jump either way.
import type { Point } from './names.ts';
import { LONGEST_IDLE_MS } from './pauses.ts';
import { timeText } from './context.ts';

/** A smaller step back is ordinary skew. `doctor` and etcd accept the same between members. */
export const ORDINARY_SKEW_MS = 1_000;
/** A jump that was never reversed casts no doubt on times that are further from it than this. */
export const LONGEST_DOUBT_MS = 24 * 3_600_000;

/** From one timestamp to a later one in the log. */
export interface Move {
  readonly point: Point;
  readonly next: Point;
}

export interface Step extends Move {
  /** Orders the steps of several timelines, whose indexes are not comparable. */
  readonly position: number;
  /** The destination's clock shows that this much time did not pass. */
  readonly isProvenJump?: boolean;
}

/** A clock jumped, and later jumped about as far the other way. The times in between are wrong. */
export interface Excursion {
  readonly start: Step;
  readonly end: Step;
}

export interface ClockJumps {
  readonly excursions: readonly Excursion[];
  /** The clock was wrong either before or after each of these, and the log does not show which. */
  readonly lasting: readonly Step[];
}

export const lengthMsOf = ({ point, next }: Move): number => next.timeMs - point.timeMs;
export const goesBack = (step: Move): boolean => lengthMsOf(step) < -ORDINARY_SKEW_MS;

/**
 * A step back of this size can be matched with a step forward. A shorter step forward looks like an
 * idle cluster, and a longer one is either a jump or an outage.
 */
export const isLong = (step: Move): boolean => Math.abs(lengthMsOf(step)) > LONGEST_IDLE_MS;

/** @param steps in the order of the log */
export function jumpsAmong(steps: readonly Step[]): ClockJumps {
  const excursions: Excursion[] = [];
  const open = new Set(steps.filter((step) => goesBack(step) || isLong(step)));
  for (const back of steps.filter(goesBack)) {
    // An outage of the same length looks alike, so the nearest candidate is taken.
    const distanceOf = ({ point }: Step): number => Math.abs(point.index - back.point.index);
    const [forward] = [...open]
      .filter((one) => reverses(one, back))
      .sort((a, b) => distanceOf(a) - distanceOf(b));
    if (forward === undefined) continue;
    open.delete(forward);
    open.delete(back);
    const [start, end] = back.position < forward.position ? [back, forward] : [forward, back];
    excursions.push({ start, end });
  }
  const all = [...open, ...excursions.map(remainderOf)];
  return { excursions, lasting: all.filter((step) => goesBack(step) || step.isProvenJump) };
}

/** What the last step of an excursion would be without the error that it reverses. */
function remainderOf({ start, end }: Excursion): Step {
  const point = { ...end.point, timeMs: end.point.timeMs - lengthMsOf(start) };
  return { point, next: end.next, position: end.position };
}

/** Each of the two steps also contains up to one idle period. */
function reverses(forward: Step, back: Step): boolean {
  const remainderMs = Math.abs(lengthMsOf(forward) + lengthMsOf(back));
  return !goesBack(forward) && isLong(back) && remainderMs <= 2 * LONGEST_IDLE_MS;
}

export function isDuring({ start, end }: Excursion, position: number): boolean {
  return start.position <= position && position <= end.position;
}

/**
 * Whether a lasting jump casts doubt on a part of this period: the times that it skipped or
 * repeated, and as much again on both sides, plus an idle period that may hide its reversal.
 */
export function isNear(jump: Step, fromMs: number, toMs = fromMs): boolean {
  const times = [jump.point.timeMs, jump.next.timeMs];
  const marginMs = Math.min(Math.abs(lengthMsOf(jump)), LONGEST_DOUBT_MS) + LONGEST_IDLE_MS;
  return Math.min(...times) - marginMs <= toMs && fromMs <= Math.max(...times) + marginMs;
}

export function jumpText(step: Step): string {
  const { point, next } = step;
  return `the leader's clock jumped ${goesBack(step) ? 'back' : 'forward'} from ${timeText(point.timeMs)} to ${timeText(next.timeMs)} after revision ${point.revision}`;
}

export function excursionText({ start, end }: Excursion): string {
  return `${jumpText(start)}, and was wrong until ${timeText(end.next.timeMs)} (revision ${end.next.revision})`;
}
