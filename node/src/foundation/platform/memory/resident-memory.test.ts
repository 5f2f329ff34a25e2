import { expect, test } from 'vitest';
import { residentMemoryOf } from './resident-memory.ts';

/** 1,500 of its 1,600 bytes are usable, and a collection takes 100 ms. */
function processWith(liveBytes: number, garbageBytes: number) {
  const state = { liveBytes, garbageBytes, nowMs: 0, collections: 0 };
  const memory = residentMemoryOf({
    totalBytes: 1600,
    residentBytes: () => state.liveBytes + state.garbageBytes,
    reclaim: () =>
      Object.assign(state, {
        garbageBytes: 0,
        nowMs: state.nowMs + 100,
        collections: state.collections + 1,
      }),
    monotonicMs: () => state.nowMs,
  });
  return { state, memory };
}

test.each([
  ['fits at once', 500, 500, 0, true, 0],
  ['fits after the garbage is freed', 1000, 500, 0, true, 1],
  ['fits after other calls have ended', 1400, 0, 400, true, 0],
  ['does not fit beside the live memory', 1001, 100, 0, false, 1],
])('a response that %s', (_, liveBytes, garbageBytes, returnedBytes, fits, collections) => {
  const { state, memory } = processWith(liveBytes, garbageBytes);
  expect(memory.hasRoom(500, returnedBytes)).toBe(fits);
  expect(state.collections).toBe(collections);
});

test('requests that never fit pause the member for a fifth of the time', () => {
  const { state, memory } = processWith(1400, 0);
  for (; state.nowMs < 10_000; state.nowMs++) expect(memory.hasRoom(500, 0)).toBe(false);
  expect(state.collections).toBe(20);
});
