import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { DiskFile } from '../base/index.ts';
import { OverlayDisk, createView } from './overlay-disk.ts';

const CONTENT = Buffer.from(Array.from({ length: 20_000 }, (_, at) => 1 + (at % 251)));
const disk = new OverlayDisk();

function viewOf(bytes: number) {
  const directory = fs.mkdtempDisposableSync(join(tmpdir(), 'binnacle-overlay-'));
  const [original, view, copy] = ['original', 'view', 'copy'].map((name) =>
    join(directory.path, name),
  ) as [string, string, string];
  fs.writeFileSync(original, CONTENT);
  fs.writeFileSync(copy, CONTENT.subarray(0, bytes));
  createView(original, bytes, view);
  return { original, view, copy, [Symbol.dispose]: () => directory.remove() };
}

function read(file: DiskFile, position: number, length: number): string {
  const target = Buffer.alloc(length);
  return target.toString('hex', 0, file.readAt(target, position));
}

const offset = fc.oneof(
  fc.nat(25_000),
  fc.nat(6).map((block) => block * 4096),
);
const step = fc.record({
  kind: fc.constantFrom('write', 'write twice', 'truncate', 'reopen'),
  position: offset,
  length: offset,
  byte: fc.constantFrom(0, 255),
});

test('a view behaves like a copy, and the original stays as it was', async () => {
  const sizes = fc.constantFrom(16_384, 19_968);
  const holds = fc.asyncProperty(sizes, fc.array(step), async (bytes, steps) => {
    using paths = viewOf(bytes);
    const copy = await disk.open(paths.copy, 'create');
    let view = await disk.open(paths.view, 'create');
    for (const { kind, position, length, byte } of steps) {
      const source = Buffer.alloc(length, byte);
      for (const file of [view, copy]) {
        if (kind === 'write') await file.writeAt(source, position);
        if (kind === 'truncate') await file.truncate(position);
        if (kind === 'write twice')
          await Promise.all([0, length].map((at) => file.writeAt(source, position + at)));
      }
      if (kind === 'reopen') view = await view.close().then(() => disk.open(paths.view, 'create'));
      expect(read(view, length, position)).toBe(read(copy, length, position));
    }
    const whole = Buffer.alloc(view.size() + 1);
    const count = await view.readAtAsync(whole, 0);
    expect(whole.subarray(0, count).equals(fs.readFileSync(paths.copy))).toBe(true);
    expect(fs.readFileSync(paths.original).equals(CONTENT)).toBe(true);
    await Promise.all([view.close(), copy.close()]);
  });
  await fc.assert(holds, { seed: 1, numRuns: 150 });
});

test('a view survives the deletion of its original, but not a change to it', async () => {
  using paths = viewOf(8192);
  const view = await disk.open(paths.view, 'read');
  const descriptor = fs.openSync(paths.original, 'r+');
  fs.rmSync(paths.original);
  expect(read(view, 0, 2)).toBe('0102');
  fs.ftruncateSync(descriptor, 100);
  expect(() => read(view, 0, 2)).toThrow(/original has changed since it was opened/);
  fs.closeSync(descriptor);
  await view.close();
});

test('a file that replaces a view is read as it is', async () => {
  using paths = viewOf(8192);
  fs.writeFileSync(paths.copy, 'ab');
  await disk.rename(paths.copy, paths.view);
  const file = await disk.open(paths.view, 'read');
  expect(read(file, 0, 9)).toBe('6162');
  await file.close();
});
