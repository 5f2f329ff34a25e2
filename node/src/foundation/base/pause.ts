// Waiting: for a time, for work with a time limit, and between attempts.
import type { Clock, Timer } from './world.ts';

/** Resolves after `delayMs` on the injected clock. */
export function pause(clock: Clock, delayMs: number): Promise<void> {
  return new Promise((resolve) => clock.after(delayMs, resolve));
}

/** Settles like `work`, or resolves with undefined after `limitMs`. The work is not canceled. */
export function waitAtMost<T>(
  clock: Clock,
  limitMs: number,
  work: Promise<T>,
): Promise<T | undefined> {
  let timer: Timer | undefined;
  const late = new Promise<undefined>((resolve) => {
    timer = clock.after(limitMs, () => resolve(undefined));
  });
  return Promise.race([work, late]).finally(() => timer?.cancel());
}

/** Exponential backoff: `firstMs` before the first retry, which is number 0. */
export function backoffDelayMs(retry: number, firstMs: number, longestMs = Infinity): number {
  return Math.min(firstMs * 2 ** retry, longestMs);
}
