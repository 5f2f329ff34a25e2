import { expect, test } from 'vitest';
import { SnapshotBackoff } from './snapshot-backoff.ts';

function setUp() {
  const clock = { nowMs: 0, monotonicMs: () => clock.nowMs };
  const backoff = new SnapshotBackoff(clock);
  /** Raft asks at every heartbeat. Returns the seconds at which a transfer began. */
  const failFor = (durationMs: number) => {
    const attempts = [];
    for (const startMs = clock.nowMs; clock.nowMs < startMs + durationMs; clock.nowMs += 100) {
      if (!backoff.allows(1n)) continue;
      attempts.push(Math.floor((clock.nowMs - startMs) / 1000));
      backoff.record(1n, false);
    }
    return attempts;
  };
  return { clock, backoff, failFor };
}

test('a follower that stores no snapshot gets them at growing intervals, and delays no other', () => {
  const { backoff, failFor } = setUp();
  expect(failFor(100_000)).toEqual([0, 0, 1, 3, 7, 15, 31, 61, 91]);
  expect(backoff.allows(2n)).toBe(true);
});

test('a success or a long pause ends the backoff', () => {
  const { clock, backoff, failFor } = setUp();
  failFor(100_000);
  backoff.record(1n, true);
  expect(failFor(2000)).toEqual([0, 0, 1]);
  clock.nowMs += 60_000;
  expect(failFor(2000)).toEqual([0, 0, 1]);
});
