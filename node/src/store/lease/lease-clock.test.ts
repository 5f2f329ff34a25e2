import { expect, test } from 'vitest';
import { FakeClock } from '../../foundation/base/testing/fake-clock.ts';
import { LeaseClock } from './lease-clock.ts';

/** The lease time that passes if ticks, due every 100 ms, come after these delays. */
function counted(delaysMs: readonly number[]): number {
  const real = new FakeClock();
  const clock = new LeaseClock(real, 100);
  clock.tick();
  const startMs = clock.monotonicMs();
  for (const delayMs of delaysMs) {
    real.advance(delayMs);
    const beforeTickMs = clock.monotonicMs();
    clock.tick();
    expect(clock.monotonicMs()).toBe(beforeTickMs);
  }
  return clock.monotonicMs() - startMs;
}

test('timer jitter counts in full', () => {
  expect(counted([100, 130, 300, 100])).toBe(630);
});

test('a pause of any length counts as three intervals', () => {
  expect(counted([100, 60_000, 100])).toBe(500);
});

test('time still passes if the event loop is blocked again and again', () => {
  expect(counted([2_000, 2_000, 2_000])).toBe(900);
});
