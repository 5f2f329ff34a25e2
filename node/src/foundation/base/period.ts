// Periodic work on a common grid, so that an idle process wakes once for all of it.
import type { Clock, Timer } from './world.ts';

/** A timer can fire slightly early, and must not be set for the same grid point again. */
const MIN_SHARE = 0.1;

/**
 * Calls `callback` at the next multiple of `periodMs` on the monotonic clock. Timers whose periods
 * are multiples of each other then fire together.
 */
export function atNextPeriod(clock: Clock, periodMs: number, callback: () => void): Timer {
  const leftMs = periodMs - (clock.monotonicMs() % periodMs);
  const delayMs = leftMs < periodMs * MIN_SHARE ? leftMs + periodMs : leftMs;
  return clock.after(Math.ceil(delayMs), callback);
}

const GRID_MS = 100;
/** Rounding would change shorter delays by more than a tenth. */
const MIN_ROUNDED_MS = 10 * GRID_MS;

/** Like `clock.after`, but a long delay is extended to the next point of the grid. */
export function afterOnGrid(clock: Clock, delayMs: number, callback: () => void): Timer {
  if (delayMs < MIN_ROUNDED_MS) return clock.after(delayMs, callback);
  const nowMs = clock.monotonicMs();
  const dueMs = Math.ceil((nowMs + delayMs) / GRID_MS) * GRID_MS;
  return clock.after(Math.ceil(dueMs - nowMs), callback);
}
