// Defragmentation while other work changes the database faster than it is copied.
import { expect, test } from 'vitest';
import { bytesFromLatin1 as bytes } from '../../../foundation/base/index.ts';
import { FakeClock } from '../../../foundation/base/testing/fake-clock.ts';
import { MemoryDisk, DiskError } from '../../../foundation/base/testing/memory-disk.ts';
import type { Backend } from './backend.ts';
import { checkFile } from './check.ts';
import { numbered, openBackend } from './testing/backend-world.ts';

const MIB = 1024 ** 2;
const LARGE = new Uint8Array(MIB).fill(7);

async function filled(pairs: number, value: Uint8Array) {
  const world = { disk: new MemoryDisk(), clock: new FakeClock() };
  const backend = await openBackend(world, { pageBytes: 4096 });
  for (let i = 0; i < pairs; i++) backend.bucket('key').append(numbered(i), value);
  backend.bucket('lease').put(bytes('z'), bytes('last'));
  await backend.commitNow();
  return { world, backend };
}

/** Calls `write` as fast as the backend allows, until the defragmentation is over. */
async function defragmentUnder(backend: Backend, write: (round: number) => void): Promise<number> {
  const done = backend.defragment();
  let rounds = 0;
  for (; backend.isDefragmenting; await backend.backpressure()) write(rounds++);
  await done;
  return rounds;
}

test('slows down a writer that is faster than the copy, and finishes', async () => {
  const { world, backend } = await filled(24, LARGE);
  let pairs = 24;
  await defragmentUnder(backend, () => {
    if (pairs > 100) throw new Error('the writer was not slowed down');
    for (let i = 0; i < 8; i++) backend.bucket('key').append(numbered(pairs++), LARGE);
  });
  expect(pairs).toBeGreaterThan(32);
  expect(backend.bucket('key').get(numbered(pairs - 1))?.length).toBe(MIB);
  await backend.close();
  expect(await checkFile(world, '/db')).toEqual([]);
});

test('large values are committed to the new file a few at a time', async () => {
  const { world, backend } = await filled(40, LARGE);
  let syncs = 0;
  world.disk.options = { before: (operation) => void (syncs += Number(operation === 'datasync')) };
  await backend.defragment();
  expect(syncs).toBeGreaterThanOrEqual(2 * (40 / 8));
});

test('deletions from the part that is already copied reach the new file', async () => {
  const { world, backend } = await filled(60_000, bytes('value'));
  const dropAll = { keeps: () => false, isDone: () => false };
  const rounds = await defragmentUnder(backend, (round) => {
    backend.bucket('key').prune(numbered(round * 20), numbered(round * 20 + 19), dropAll);
  });
  let left = 0;
  backend.bucket('key').forEach(numbered(0), undefined, () => void left++);
  expect(left).toBe(60_000 - 19 * Math.min(rounds, 3000));
  await backend.close();
  expect(await checkFile(world, '/db')).toEqual([]);
});

test('writers that wait are released if the defragmentation fails', async () => {
  const { world, backend } = await filled(40, LARGE);
  let waited: Promise<void> | undefined;
  let writes = 0;
  world.disk.options = {
    before: (operation, path) => {
      if (operation !== 'write' || path === '/db' || ++writes !== 3) return;
      for (let i = 0; i < 9; i++) backend.bucket('lease').put(numbered(i), LARGE);
      expect(backend.isBacklogFull).toBe(true);
      waited = backend.backpressure();
      throw new DiskError('ENOSPC', path);
    },
  };
  await expect(backend.defragment()).rejects.toThrow('ENOSPC');
  await expect(waited).resolves.toBeUndefined();
  expect(backend.isBacklogFull).toBe(false);
});

test.each([0, 1])('the new file is complete although its meta page %i is damaged', async (page) => {
  const { world, backend } = await filled(24, LARGE);
  await backend.defragment();
  const hash = await backend.hash();
  await backend.close();
  const file = await world.disk.open('/db', 'readWrite');
  await file.writeAt(new Uint8Array(4096), page * 4096);
  await file.close();
  expect(await (await openBackend(world)).hash()).toBe(hash);
});
