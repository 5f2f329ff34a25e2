import { execFileSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { youngBufferCollector } from './young-buffers.ts';

const MIB = 1024 * 1024;

/** The collections during 100 allocations of 1 MiB, of which `keptBytes` each are not freed. */
function collectionsFor(keptBytes: number): number {
  let bufferBytes = 500 * MIB;
  let collections = 0;
  const allocated = youngBufferCollector({
    bufferBytes: () => bufferBytes,
    collectYoung: () => void collections++,
    collectAll: () => expect.unreachable(),
    isNearLimit: () => false,
    monotonicMs: () => 0,
  });
  for (let i = 0; i < 100; i++) {
    allocated(MIB);
    bufferBytes += keptBytes;
  }
  return collections;
}

test('buffers that their owner frees cause no collection', () => {
  expect(collectionsFor(0)).toBe(0);
});

test('buffers that stay alive cause only one collection for each step of growth', () => {
  expect(collectionsFor(MIB)).toBe(7);
});

test('near the limit, collections are full ones for a bounded share of the time', () => {
  let bufferBytes = 0;
  let nowMs = 0;
  let pausedMs = 0;
  const allocated = youngBufferCollector({
    bufferBytes: () => bufferBytes,
    collectYoung: () => {},
    collectAll: () => {
      nowMs += 50;
      pausedMs += 50;
    },
    isNearLimit: () => true,
    monotonicMs: () => nowMs,
  });
  for (; nowMs < 10_000; nowMs++, bufferBytes += MIB) allocated(MIB);
  expect(pausedMs / nowMs).toBeCloseTo(0.2, 1);
});

test('memory is freed before each large buffer that would come near the limit', () => {
  let collections = 0;
  const allocated = youngBufferCollector({
    bufferBytes: () => 0,
    collectYoung: () => {},
    collectAll: () => void collections++,
    isNearLimit: (addedBytes) => addedBytes > 50 * MIB,
    monotonicMs: () => 0,
  });
  for (const mib of [80, 40, 80]) allocated(mib * MIB);
  expect(collections).toBe(2);
});

test('V8 frees dropped buffers without a full collection', () => {
  const urlOf = (path: string): string => JSON.stringify(new URL(path, import.meta.url).href);
  const script = `
    import { uninitializedBytes } from ${urlOf('../../base/bytes.ts')};
    import { collectYoungBuffers } from ${urlOf('young-buffers.ts')};
    collectYoungBuffers();
    let peakBytes = 0;
    const beforeBytes = process.memoryUsage().arrayBuffers;
    for (let i = 0; i < 200; i++) {
      uninitializedBytes(${MIB});
      peakBytes = Math.max(peakBytes, process.memoryUsage().arrayBuffers - beforeBytes);
    }
    console.log(peakBytes);`;
  const flags = ['--no-warnings', '--no-concurrent-array-buffer-sweeping', '--input-type=module'];
  const output = execFileSync(process.execPath, [...flags, '--eval', script], { encoding: 'utf8' });
  expect(Number(output)).toBeLessThan(20 * MIB);
});
