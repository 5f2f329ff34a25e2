import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { utf8FromText } from '../../../foundation/base/index.ts';
import { FakeClock } from '../../../foundation/base/testing/fake-clock.ts';
import { DiskError, MemoryDisk } from '../../../foundation/base/testing/memory-disk.ts';
import { CHECKPOINT, describeStore, openStore } from './testing/checkpointed-store.ts';
import type { OpenStore } from './testing/checkpointed-store.ts';

const SETTINGS = { minDatabaseBytes: 32 * 1024 };
const ALL = Uint8Array.of(0);

/** Puts keys 0 to `count` - 1, commits, and waits for a rewrite that this makes due. */
async function put({ store, backend }: OpenStore, count: number, prefix = 'key'): Promise<void> {
  for (let i = 0; i < count; i++) {
    const txn = store.beginWrite();
    txn.put(utf8FromText(`${prefix}-${i}`), new Uint8Array(1500), 0n);
    txn.end();
  }
  await backend.commitNow();
  await store.compactionEnd;
}

async function filled(prefix?: string): Promise<MemoryDisk> {
  const disk = new MemoryDisk();
  const open = await openStore(disk, SETTINGS);
  await put(open, 100, prefix);
  await put(open, 3, prefix);
  await open.close();
  return disk;
}

test('a small database has no checkpoint, and one that becomes small loses it', async () => {
  const disk = new MemoryDisk();
  const open = await openStore(disk, SETTINGS);
  await put(open, 5);
  expect(await disk.exists(CHECKPOINT)).toBe(false);
  await put(open, 100);
  expect(await disk.exists(CHECKPOINT)).toBe(true);
  const txn = open.store.beginWrite();
  txn.deleteRange(ALL, ALL);
  txn.end();
  await put(open, 1);
  await open.store.compact(open.store.revision);
  await put(open, 1);
  await put(open, 1);
  expect(await disk.exists(CHECKPOINT)).toBe(false);
  expect(open.warnings).toEqual([]);
});

test('a start from the checkpoint reads a small part of the database', async () => {
  const bytesRead = async (disk: MemoryDisk, settings = {}): Promise<number> => {
    let bytes = 0;
    const open = disk.open.bind(disk);
    disk.open = async (path, mode) => {
      const file = await open(path, mode);
      const readAt = file.readAt.bind(file);
      file.readAt = (target, position) => {
        const count = readAt(target, position);
        bytes += Math.max(count, 1024); // a disk reads whole pages
        return count;
      };
      return file;
    };
    await openStore(disk, settings);
    return bytes;
  };
  const disk = await filled();
  expect(await bytesRead(disk.clone(), SETTINGS)).toBeLessThan((await bytesRead(disk)) / 5);
});

test('growth and overwrites keep the size and the number of rewrites bounded', async () => {
  const open = await openStore(new MemoryDisk(), SETTINGS);
  for (const prefix of ['a', 'b', 'c', 'd']) await put(open, 50, prefix);
  // At 50 keys, and when they had more than doubled.
  expect(open.totals.written).toBe(2);
  const checkpoint = open.backend.checkpoint!;
  const grownBytes = checkpoint.sizeBytes;
  for (let round = 0; round < 20; round++) {
    await put(open, 50, 'a');
    await open.store.compact(open.store.revision);
    expect(checkpoint.sizeBytes).toBeLessThan(3 * grownBytes);
  }
  // 1,000 overwrites of 200 keys.
  expect(open.totals.written).toBeGreaterThan(3);
  expect(open.totals.written).toBeLessThanOrEqual(2 + 1000 / 100);
});

test.each([
  ['is empty', /changed or replaced/, () => new Uint8Array(0)],
  ['is torn', /damaged at byte/, (own: Uint8Array) => own.subarray(0, -1)],
  ['has a flipped bit', /damaged at byte/, (own: Uint8Array) => own.with(99, own[99]! ^ 1)],
  // The two databases have the same transaction ID and the same page numbers.
  [
    'is from a similar database',
    /changed or replaced/,
    (_: Uint8Array, other: Uint8Array) => other,
  ],
])('a checkpoint that %s is discarded and replaced', async (_, reason, spoil) => {
  const disk = await filled();
  const expected = await describeStore(await openStore(disk.clone()));
  const other = (await filled('KEY')).contentOf(CHECKPOINT);
  disk.setContent(CHECKPOINT, spoil(disk.contentOf(CHECKPOINT).slice(), other));
  const open = await openStore(disk, SETTINGS);
  expect(await describeStore(open)).toEqual(expected);
  expect(open.warnings).toMatchObject([
    { path: CHECKPOINT, reason: expect.stringMatching(reason) },
  ]);
  await open.close();
  expect((await openStore(disk, SETTINGS)).totals).toMatchObject({ loaded: 1, discarded: 0 });
});

test('without space for the checkpoint, commits continue and it is retried later', async () => {
  const disk = await filled();
  const clock = new FakeClock();
  const open = await openStore(disk, { ...SETTINGS, clock });
  disk.options = {
    before(operation, path) {
      if (operation === 'write' && path.startsWith(CHECKPOINT)) throw new DiskError('ENOSPC', path);
    },
  };
  for (let i = 0; i < 5; i++) await put(open, 1);
  // The append failed, and then one attempt to write a new file.
  expect(open.totals.discarded).toBe(2);
  expect([await disk.exists(CHECKPOINT), await disk.exists(`${CHECKPOINT}.tmp`)]).toEqual([
    false,
    false,
  ]);
  disk.options = {};
  clock.advance(60_000);
  await put(open, 1);
  await open.close();
  const again = await openStore(disk, SETTINGS);
  expect([again.totals.loaded, again.store.revision]).toEqual([1, open.store.revision]);
});

test('closing the store aborts a rewrite', async () => {
  const disk = await filled();
  await disk.remove(CHECKPOINT);
  const open = await openStore(disk, SETTINGS);
  while (!(await disk.exists(`${CHECKPOINT}.tmp`)));
  await open.close();
  expect([await disk.exists(`${CHECKPOINT}.tmp`), disk.openFiles]).toEqual([false, 0]);
  expect([open.totals.written, open.warnings]).toEqual([0, []]);
});

test('a rewrite gives up instead of holding more than 32 MiB of changes', async () => {
  const disk = new MemoryDisk();
  const open = await openStore(disk, SETTINGS);
  await put(open, 100);
  const { checkpoint } = open.backend;
  const rewriting = checkpoint?.rewrite(function* () {
    checkpoint.takeChanges = () => [new Uint8Array(33 * 1024 * 1024)];
    open.backend.bucket('lease').put(ALL, ALL);
    yield Uint8Array.of(0);
  });
  await expect(rewriting).rejects.toThrow('too many keys were written');
  expect(await disk.exists(`${CHECKPOINT}.tmp`)).toBe(false);
});

test('a raised revision is in the index and the checkpoint, as a full scan finds it', async () => {
  const step = fc.constantFrom('put', 'raise', 'compact', 'restart');
  await fc.assert(
    fc.asyncProperty(fc.array(step, { maxLength: 8 }), async (steps) => {
      const disk = await filled();
      let open = await openStore(disk, SETTINGS);
      for (const next of [...steps, 'raise']) {
        const { store } = open;
        if (next === 'put') await put(open, 3);
        else if (next === 'raise') store.raiseRevision(store.revision + 1000);
        else if (next === 'restart')
          open = await open.close().then(() => openStore(disk, SETTINGS));
        else if (store.revision > store.compactRevision) await store.compact(store.revision);
      }
      await put(open, 2);
      const { hash } = await open.store.hashKv(0);
      await open.close();

      const scanned = await openStore(disk.clone());
      const loaded = await openStore(disk, SETTINGS);
      expect(loaded.totals.loaded).toBe(1);
      expect((await scanned.store.hashKv(0)).hash).toBe(hash);
      expect(await describeStore(loaded)).toEqual(await describeStore(scanned));
    }),
    { numRuns: 15 },
  );
});
