import { execFileSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { growingPercent, nextGarbageBytes } from './heap-policy.ts';

const MIB = 1024 * 1024;

test('a small heap may gather garbage, a large one is left to V8', () => {
  expect(growingPercent(10 * MIB)).toBe(400);
  expect(growingPercent(24 * MIB)).toBe(200);
  expect(growingPercent(48 * MIB)).toBe(100);
  expect(growingPercent(49 * MIB)).toBe(0);
  expect(growingPercent(2000 * MIB)).toBe(0);
});

test('a large heap grows by half of the free memory when memory is low', () => {
  expect(growingPercent(1000 * MIB, 8000 * MIB)).toBe(0);
  expect(growingPercent(1000 * MIB, 600 * MIB)).toBe(30);
  expect(growingPercent(1000 * MIB, -5 * MIB)).toBe(10);
});

test('the garbage allowance is small while collections are rare, and grows when they are frequent', () => {
  expect(nextGarbageBytes(48 * MIB, Infinity)).toBe(8 * MIB);
  expect(nextGarbageBytes(48 * MIB, 20_000)).toBe(24 * MIB);
  expect(nextGarbageBytes(8 * MIB, 5_000)).toBe(16 * MIB);
  expect(nextGarbageBytes(8 * MIB, 0)).toBe(48 * MIB);
  expect(growingPercent(32 * MIB, Infinity, 8 * MIB)).toBe(25);
});

/** Collects a small heap, adds 20 MB to it, and collects again. */
const GROW = `
import { setImmediate } from 'node:timers/promises';
import { tuneHeapGrowth } from ${JSON.stringify(new URL('heap-policy.ts', import.meta.url).href)};
tuneHeapGrowth();
gc();
gc();
for (let i = 0; i < 10; i++) await setImmediate();
gc();
globalThis.kept = Array.from({ length: 25000 }, () => new Array(100).fill(1));
gc();
for (let i = 0; i < 10; i++) await setImmediate();
gc();
`;

// V8 does not promise to honor a flag that is set while it runs, so its own trace is the evidence.
test('V8 applies the percentage, and it follows the size of the heap', () => {
  const flags = ['--expose-gc', '--trace-gc-verbose', '--input-type=module'];
  const trace = execFileSync(process.execPath, [...flags, '-e', GROW], { encoding: 'utf8' });
  const factors = (trace.match(/(?<=\[HeapController\] factor )[\d.]+/g) ?? []).map(Number);
  // V8's own factor is at most 4.
  expect(factors).toContain(5);
  expect(factors.at(-1)).toBeGreaterThanOrEqual(2.4);
  expect(factors.at(-1)).toBeLessThanOrEqual(3);
});
