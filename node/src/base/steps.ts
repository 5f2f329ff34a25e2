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

/** Sorts by UTF-16 code unit. */
export function* sortInSteps(texts: readonly string[]): Steps<string[]> {
  let runs: string[][] = [];
  for (let from = 0; from < texts.length; from += RUN) {
    runs.push(texts.slice(from, from + RUN).sort());
    yield;
  }
  while (runs.length > 1) {
    const merged: string[][] = [];
    for (let i = 0; i < runs.length; i += 2) {
      const [left = [], right] = runs.slice(i, i + 2);
      merged.push(right === undefined ? left : yield* mergeInSteps(left, right));
    }
    runs = merged;
  }
  return runs[0] ?? [];
}

function* mergeInSteps(left: readonly string[], right: readonly string[]): Steps<string[]> {
  const merged: string[] = [];
  let l = 0;
  let r = 0;
  while (l < left.length && r < right.length) {
    merged.push(left[l]! <= right[r]! ? left[l++]! : right[r++]!);
    if (merged.length % RUN === 0) yield;
  }
  for (; l < left.length; l++) merged.push(left[l]!);
  for (; r < right.length; r++) merged.push(right[r]!);
  return merged;
}
