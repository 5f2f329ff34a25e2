import { expect, test } from 'vitest';
import { idleTrimmer, mallocTrim } from './idle-memory.ts';

const MIB = 1024 * 1024;

test('memory is trimmed only when the process is idle and its usage has changed', () => {
  const state = { utilization: 0, residentBytes: 0, trims: 0 };
  const check = idleTrimmer({
    utilization: () => state.utilization,
    residentBytes: () => state.residentBytes,
    trim() {
      state.trims++;
      state.residentBytes -= 20 * MIB;
    },
  });
  const trimsAt = (utilization: number, residentMib: number): boolean => {
    Object.assign(state, { utilization, residentBytes: residentMib * MIB, trims: 0 });
    check();
    return state.trims > 0;
  };
  expect(trimsAt(0.5, 120)).toBe(false);
  expect(trimsAt(0.01, 120)).toBe(true);
  expect(trimsAt(0.01, 100)).toBe(false);
  expect(trimsAt(0.01, 100.6)).toBe(false);
  // Slow growth adds up.
  expect(trimsAt(0.01, 101.2)).toBe(true);
  // V8 has shrunk its heap.
  expect(trimsAt(0.01, 70)).toBe(true);
});

test('malloc_trim releases memory that was freed between live buffers', async () => {
  if (process.platform !== 'linux') return console.warn('skipped: malloc_trim needs glibc');
  const trim = await mallocTrim();
  const buffers = Array.from({ length: 1024 }, () => new Uint8Array(64 * 1024).fill(1).buffer);
  for (const [i, buffer] of buffers.entries()) if (i % 8 !== 7) buffer.transfer(0);
  const beforeBytes = process.memoryUsage.rss();
  trim();
  expect(beforeBytes - process.memoryUsage.rss()).toBeGreaterThan(32 * MIB);
  expect(buffers.at(-1)?.byteLength).toBe(64 * 1024);
});
