// Compaction of a database that is too large to be read each time, on the real backend.
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { SILENT_LOGGER, utf8FromText, type Clock } from '../../base/index.ts';
import { MemoryDisk } from '../../base/testing/memory-disk.ts';
import { Backend } from '../backend/index.ts';
import { mainOf, subOf } from './revision.ts';
import { MvccStore, type MvccOptions } from './store.ts';
import { QUICK_CLOCK } from './testing/quick-clock.ts';

async function open(options: Partial<MvccOptions> = {}) {
  const disk = new MemoryDisk();
  await disk.makeDirectory('/member');
  const io = { readBytes: 0 };
  const openFile = disk.open.bind(disk);
  disk.open = async (...args) => {
    const file = await openFile(...args);
    const readAt = file.readAt.bind(file);
    file.readAt = (target, position) => {
      io.readBytes += target.length;
      return readAt(target, position);
    };
    return file;
  };
  const backend = await Backend.open({ disk, clock: QUICK_CLOCK }, '/member/db', {
    logger: SILENT_LOGGER,
    pageBytes: 1024,
    cacheBytes: 64 * 1024,
  });
  const store = await MvccStore.open(backend, {
    clock: QUICK_CLOCK,
    logger: SILENT_LOGGER,
    compactionHashesUpToBytes: 0,
    ...options,
  });
  /** A size of 0 deletes the key. */
  const write = (...changes: (readonly [key: number, bytes: number])[]): void => {
    const txn = store.beginWrite();
    for (const [key, bytes] of changes) {
      if (bytes === 0) txn.deleteRange(utf8FromText(`${key}`), undefined);
      else txn.put(utf8FromText(`${key}`), new Uint8Array(bytes).fill(key + bytes), 0n);
    }
    txn.end();
  };
  return { io, backend, store, write };
}

test('reads in proportion to the revisions that it removes, whatever the database size', async () => {
  const readBytes: number[] = [];
  for (const keys of [1_000, 8_000]) {
    const { io, backend, store, write } = await open();
    for (let key = 0; key < keys; key++) write([key, 2_500]);
    for (let key = 0; key < keys; key += keys / 10) write([key, 2_500]);
    await backend.commitNow();
    io.readBytes = 0;
    await store.compact(store.revision);
    expect(store.times.compactedRevisions).toBe(10);
    readBytes.push(io.readBytes);
  }
  expect(readBytes[1]).toBeLessThan(1.5 * readBytes[0]!);
});

test('leaves the same pairs as a compaction that reads everything', async () => {
  const change = fc.tuple(fc.nat(60), fc.constantFrom(0, 10, 300, 2_500));
  const round = fc.array(fc.array(change, { minLength: 1, maxLength: 4 }), { size: 'large' });
  await fc.assert(
    fc.asyncProperty(fc.array(round, { maxLength: 4 }), async (rounds) => {
      const results = [];
      for (const compactionHashesUpToBytes of [0, Infinity]) {
        const options = { compactionHashesUpToBytes, compactionBatchLimit: 7 };
        const { backend, store, write } = await open(options);
        for (const txns of rounds) {
          for (const changes of txns) write(...changes);
          if (store.revision - 2 > Math.max(0, store.compactRevision))
            await store.compact(store.revision - 2);
        }
        const revisions: string[] = [];
        backend.bucket('key').forEach(new Uint8Array(0), undefined, (key) => {
          revisions.push(`${mainOf(key)}.${subOf(key)}`);
        });
        expect(revisions).toHaveLength(store.indexCounts.revisions);
        results.push({ revisions, hash: await backend.hash() });
      }
      expect(results[0]).toEqual(results[1]);
    }),
    { numRuns: 25 },
  );
});

test('takes longer slices while requests keep the thread busy', async () => {
  const slices: number[] = [];
  for (const busyMs of [0, 20]) {
    let nowMs = 0;
    const wait = (delayMs: number) => void (nowMs += delayMs + busyMs);
    const clock: Clock = {
      ...QUICK_CLOCK,
      monotonicMs: () => nowMs,
      after: (delayMs, callback) => (wait(delayMs), QUICK_CLOCK.after(0, callback)),
      yieldNow: () => (wait(0), QUICK_CLOCK.yieldNow()),
    };
    const { store, write } = await open({ clock });
    for (let i = 0; i < 10_000; i++) write([1, 10]);
    await store.compact(store.revision);
    slices.push(store.times.compactionSliceMs.counts.reduce((sum, count) => sum + count));
  }
  expect(slices[1]).toBeLessThan(slices[0]! / 3);
});
