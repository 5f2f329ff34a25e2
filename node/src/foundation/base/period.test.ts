import { expect, test } from 'vitest';
import { afterOnGrid, atNextPeriod } from './period.ts';
import { FakeClock } from './testing/fake-clock.ts';

/** When a timer that is set `offsetMs` after a point of the grid fires, relative to that point. */
function firedAt(set: typeof atNextPeriod, offsetMs: number, spanMs: number): number {
  const clock = new FakeClock();
  const gridMs = clock.monotonicMs();
  clock.advance(offsetMs);
  let firedMs = NaN;
  set(clock, spanMs, () => (firedMs = clock.monotonicMs() - gridMs));
  clock.advance(10_000);
  return firedMs;
}

test('periodic timers that are set at different times fire together', () => {
  expect([0, 7, 60].map((offsetMs) => firedAt(atNextPeriod, offsetMs, 100))).toEqual([
    100, 100, 100,
  ]);
  expect(firedAt(atNextPeriod, 130, 500)).toBe(500);
});

test('a timer that fired slightly early is set for the following period', () => {
  expect(firedAt(atNextPeriod, 99, 100)).toBe(200);
});

test('long delays are extended to the grid, and short ones are exact', () => {
  expect(firedAt(afterOnGrid, 7, 5_120)).toBe(5_200);
  expect(firedAt(afterOnGrid, 0, 5_000)).toBe(5_000);
  expect(firedAt(afterOnGrid, 7, 120)).toBe(127);
});
