import { expect, test } from 'vitest';
import { bytesFromLatin1 as bytes } from '../../../foundation/base/index.ts';
import { FakeClock } from '../../../foundation/base/testing/fake-clock.ts';
import { DiskError, MemoryDisk } from '../../../foundation/base/testing/memory-disk.ts';
import type { Backend } from './backend.ts';
import { checkFile } from './check.ts';
import { contentOf, numbered, openBackend } from './testing/backend-world.ts';

function fill(backend: Backend): void {
  const bucket = backend.bucket('key');
  for (let i = 0; i < 4000; i++) bucket.append(numbered(i), bytes(`value ${i}`));
  backend.createBucket('alarm');
}

function thin(backend: Backend): void {
  for (let i = 0; i < 4000; i++) if (i % 10 !== 0) backend.bucket('key').delete(numbered(i));
}

test('reclaims deleted data and keeps live data', async () => {
  const world = { disk: new MemoryDisk(), clock: new FakeClock() };
  const backend = await openBackend(world);
  fill(backend);
  await backend.commitNow();
  const fullBytes = backend.sizeBytes;
  thin(backend);
  const expected = contentOf(backend);
  const hash = await backend.hash();
  await backend.defragment();
  expect(backend.sizeBytes).toBeLessThan(fullBytes / 5);
  expect(contentOf(backend)).toEqual(expected);
  expect(await backend.hash()).toBe(hash);
  expect(await world.disk.list('/')).toEqual(['db']);
  await backend.close();
  expect(await checkFile(world, '/db')).toEqual([]);
});

test('reserves free space for the WAL, unless it owns the disk', async () => {
  const availableBytes = () => Promise.resolve(20_000);
  const world = {
    disk: Object.assign(new MemoryDisk(), { availableBytes }),
    clock: new FakeClock(),
  };
  const backend = await openBackend(world);
  fill(backend);
  await expect(backend.defragment()).rejects.toThrow('not enough disk space');
  expect(await world.disk.list('/')).toEqual(['db']);
  const expected = contentOf(backend);
  await backend.defragment(true);
  expect(contentOf(backend)).toEqual(expected);
  await backend.close();
});

test('concurrent writes reach the new file, whether or not they were committed during the copy', async () => {
  const world = { disk: new MemoryDisk(), clock: new FakeClock() };
  const backend = await openBackend(world);
  fill(backend);
  const done = backend.defragment();
  let rounds = 0;
  const writing = (async () => {
    for (; rounds < 500; rounds++) {
      backend.bucket('key').put(numbered(rounds * 3), bytes(`late ${rounds}`));
      backend.bucket('key').delete(numbered(rounds * 3 + 1));
      backend.bucket('lease').put(numbered(rounds), bytes('lease'));
      if (rounds % 7 === 0) backend.commitNow().catch(() => undefined);
      await Promise.resolve();
    }
  })();
  await done;
  await writing;
  const expected = contentOf(backend);
  expect(expected.get('lease')?.size).toBe(500);
  await backend.close();
  expect(await checkFile(world, '/db')).toEqual([]);
  expect(contentOf(await openBackend(world))).toEqual(expected);
});

test('the new file holds a complete commit, including the index from beforeCommit', async () => {
  const disk = new MemoryDisk();
  const clock = new FakeClock();
  let applied = 0;
  const backend = await openBackend(
    { disk, clock },
    {
      beforeCommit: () =>
        backend.bucket('meta').put(bytes('consistent_index'), bytes(String(applied))),
    },
  );
  fill(backend);
  let isDone = false;
  const done = backend.defragment().then(() => {
    isDone = true;
  });
  while (!isDone) {
    backend.bucket('lease').put(numbered(applied++), bytes('lease'));
    await Promise.resolve();
  }
  await done;
  const content = contentOf(await openBackend({ disk: disk.crash(() => 0), clock }));
  const index = Number(content.get('meta')?.get('consistent_index'));
  expect(index).toBeGreaterThan(10);
  expect(content.get('lease')?.size).toBe(index);
});

test('an earlier snapshot stays readable', async () => {
  const world = { disk: new MemoryDisk(), clock: new FakeClock() };
  const backend = await openBackend(world);
  fill(backend);
  const snapshot = await backend.snapshot();
  await backend.defragment();
  let size = 0;
  for await (const chunk of snapshot.read()) size += chunk.length;
  expect(size).toBe(snapshot.sizeBytes);
  snapshot.close();
  expect(backend.openReads).toBe(0);
});

test('a failure before the swap leaves the old file in use', async () => {
  const disk = new MemoryDisk();
  const failures: unknown[] = [];
  const backend = await openBackend(
    { disk, clock: new FakeClock() },
    { onFatal: (error) => failures.push(error) },
  );
  fill(backend);
  await backend.commitNow();
  disk.options = {
    before: (operation, path) => {
      if (operation === 'write' && path !== '/db') throw new DiskError('ENOSPC', path);
    },
  };
  await expect(backend.defragment()).rejects.toThrow('ENOSPC');
  expect(await disk.list('/')).toEqual(['db']);
  thin(backend);
  await backend.close();
  expect(failures).toEqual([]);
  expect(await checkFile({ disk, clock: new FakeClock() }, '/db')).toEqual([]);
});

test.each([
  ['EACCES', false],
  ['EPERM', false],
  ['EBUSY', false],
  ['EIO', true],
])('a rename that fails with %s is fatal: %s', async (code, isFatal) => {
  const world = { disk: new MemoryDisk(), clock: new FakeClock() };
  const failures: unknown[] = [];
  const backend = await openBackend(world, { onFatal: (error) => failures.push(error) });
  fill(backend);
  world.disk.options = {
    before: (operation, path) => {
      if (operation !== 'rename') return;
      thin(backend);
      throw new DiskError(code, path);
    },
  };
  await expect(backend.defragment()).rejects.toThrow(code);
  expect([failures.length > 0, backend.wasDefragmentationDenied]).toEqual([isFatal, !isFatal]);
  if (isFatal) return;
  const expected = contentOf(backend);
  await backend.commitNow();
  expect(await world.disk.list('/')).toEqual(['db']);
  expect(contentOf(await openBackend({ ...world, disk: world.disk.clone() }))).toEqual(expected);

  world.disk.options = {};
  await backend.defragment();
  expect([contentOf(backend), backend.wasDefragmentationDenied]).toEqual([expected, false]);
  await backend.close();
});

test('deleting most keys shrinks the tree, not only its pages', async () => {
  const backend = await openBackend({ disk: new MemoryDisk(), clock: new FakeClock() });
  fill(backend);
  await backend.commitNow();
  for (let i = 0; i < 4000; i++) if (i % 100 !== 0) backend.bucket('key').delete(numbered(i));
  await backend.commitNow();
  await backend.commitNow();
  // Forty pairs need only a few pages, plus the root, the free list and the meta pages.
  expect(backend.sizeInUseBytes).toBeLessThan(16 * 1024);
});
