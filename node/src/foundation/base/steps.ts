// Long-running work as a generator that can be paused between steps. The caller decides when to
// pause, and the result must not depend on it.
import type { Clock } from './world.ts';

export type Steps<T> = Generator<void, T, void>;

/** How long other clients may have to wait for one slice. */
export const SLICE_MS = 5;

/**
 * Runs the steps and yields to the event loop every `sliceMs`, or after every step if it is 0.
 * Before each yield, `pausing` receives the duration of the slice.
 */
export async function runInSlices<T>(
  steps: Steps<T>,
  clock: Clock,
  sliceMs: number,
  pausing: (workedMs: number) => Promise<void> | void = () => {},
): Promise<T> {
  for (;;) {
    const beganMs = clock.monotonicMs();
    let workedMs = 0;
    do {
      const step = steps.next();
      if (step.done === true) return step.value;
      workedMs = clock.monotonicMs() - beganMs;
    } while (workedMs < sliceMs);
    await Promise.all([pausing(workedMs), clock.yieldNow()]);
  }
}

/** Runs the steps without yielding. */
export function runToCompletion<T>(steps: Steps<T>): T {
  for (;;) {
    const step = steps.next();
    if (step.done === true) return step.value;
  }
}

/** The number of items sorted or merged in one step. */
const RUN = 2048;

export type Order<T> = (a: T, b: T) => number;

/** By UTF-16 code unit. */
export const textOrder: Order<string> = (a, b) => (a < b ? -1 : a > b ? 1 : 0);

/** A stable sort. */
export function* sortInSteps<T>(items: readonly T[], order: Order<T>): Steps<T[]> {
  let runs: T[][] = [];
  for (let from = 0; from < items.length; from += RUN) {
    runs.push(items.slice(from, from + RUN).sort(order));
    if (items.length >= RUN) yield;
  }
  while (runs.length > 1) {
    const merged: T[][] = [];
    for (let i = 0; i < runs.length; i += 2) {
      const [left = [], right] = runs.slice(i, i + 2);
      merged.push(right === undefined ? left : yield* mergeInSteps(left, right, order));
    }
    runs = merged;
  }
  return runs[0] ?? [];
}

function* mergeInSteps<T>(left: readonly T[], right: readonly T[], order: Order<T>): Steps<T[]> {
  // Items often come in their order already, or in its reverse.
  if (order(left.at(-1)!, right[0]!) <= 0) return left.concat(right);
  if (order(left[0]!, right.at(-1)!) > 0) return right.concat(left);
  const merged: T[] = [];
  let l = 0;
  let r = 0;
  while (l < left.length && r < right.length) {
    merged.push(order(left[l]!, right[r]!) <= 0 ? left[l++]! : right[r++]!);
    if (merged.length % RUN === 0) yield;
  }
  return merged.concat(left.slice(l), right.slice(r));
}
