import { expect, test } from 'vitest';
import {
  EMPTY_BYTES,
  bytesFromLatin1 as bytes,
  latin1FromBytes,
} from '../../../foundation/base/index.ts';
import { FakeClock } from '../../../foundation/base/testing/fake-clock.ts';
import { MemoryDisk } from '../../../foundation/base/testing/memory-disk.ts';
import type { DiskFile } from '../../../foundation/base/index.ts';
import type { Backend } from './backend.ts';
import { ReadAhead } from './read-ahead.ts';
import { numbered, openBackend } from './testing/backend-world.ts';

const PAGE_BYTES = 1024;

/** A file in which every byte is its page number. Records all reads. */
function numberedFile(pages: number): {
  file: Pick<DiskFile, 'readAt'>;
  reads: [number, number][];
} {
  const reads: [number, number][] = [];
  const readAt = (target: Uint8Array, position: number): number => {
    const length = Math.max(0, Math.min(target.length, pages * PAGE_BYTES - position));
    reads.push([position / PAGE_BYTES, target.length / PAGE_BYTES]);
    for (let i = 0; i < length; i++) target[i] = Math.floor((position + i) / PAGE_BYTES);
    return length;
  };
  return { file: { readAt }, reads };
}

test('read-ahead grows during sequential access and resets on a seek', () => {
  const { file, reads } = numberedFile(200);
  const ahead = new ReadAhead(file, PAGE_BYTES);
  expect(ahead.read(2, 1, 200)[0]).toBe(2);
  expect(ahead.isSequential).toBe(false);
  for (let id = 5; id < 130; id += 3) expect(ahead.read(id, 1, 200)[0]).toBe(id);
  expect(ahead.isSequential).toBe(true);
  expect(reads).toEqual([
    [2, 1],
    [5, 4],
    [11, 16],
    [29, 64],
    [95, 105],
  ]);
  expect(ahead.read(7, 1, 200)[0]).toBe(7);
  expect(ahead.isSequential).toBe(false);
  expect(ahead.read(190, 1, 200)[0]).toBe(190);
  expect(ahead.read(191, 1, 194)[0]).toBe(191);
  expect(reads.slice(5)).toEqual([
    [7, 1],
    [190, 1],
    [191, 3],
  ]);
});

test('read-ahead stays short while most large pages are skipped', () => {
  const { file, reads } = numberedFile(2_000);
  const ahead = new ReadAhead(file, PAGE_BYTES);
  for (let id = 0; id < 1_900; id += 36) ahead.read(id, 12, 2_000);
  expect(reads.reduce((sum, [, pages]) => sum + pages, 0)).toBeLessThan(1_000);
});

test('the buffer is reloaded after a write, and reads stop at the end of the file', () => {
  const { file, reads } = numberedFile(10);
  const ahead = new ReadAhead(file, PAGE_BYTES);
  expect([...new Set(ahead.read(3, 4, 10))]).toEqual([3, 4, 5, 6]);
  ahead.forget();
  expect(ahead.read(4, 1, 10)[0]).toBe(4);
  expect(reads.length).toBe(2);
  expect(ahead.read(9, 4, 13).length).toBe(PAGE_BYTES);
});

function walk(backend: Backend, use: 'keep' | 'once'): string[] {
  const found: string[] = [];
  const visit = (key: Uint8Array, value: Uint8Array): void => {
    found.push(`${latin1FromBytes(key)}=${value.length}:${value[0]},${value.at(-1)}`);
  };
  backend.bucket('key').forEach(EMPTY_BYTES, undefined, visit, use);
  return found;
}

test('an uncached scan matches other reads, including after commits', async () => {
  const world = { disk: new MemoryDisk(), clock: new FakeClock() };
  const backend = await openBackend(world, { cacheBytes: 1 });
  const bucket = backend.bucket('key');
  for (let round = 0; round < 6; round++) {
    for (let i = round; i < 400; i += 7)
      bucket.put(numbered(i), new Uint8Array(i % 20 === 0 ? 5000 : 30).fill(round + 1));
    for (let i = 3 * round; i < 100; i += 13) bucket.delete(numbered(i));
    expect(walk(backend, 'once')).toEqual(walk(backend, 'keep'));
    const written = backend.commitNow();
    expect(walk(backend, 'once')).toEqual(walk(backend, 'keep'));
    await written;
    expect(walk(backend, 'once')).toEqual(walk(backend, 'keep'));
  }
  bucket.put(bytes('last'), bytes('value'));
  expect(walk(backend, 'once').at(-1)).toBe('last=5:118,101');
});
