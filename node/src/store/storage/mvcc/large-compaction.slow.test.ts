// Compaction of a database that is too large to be read each time, on the real backend.
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { SILENT_LOGGER, utf8FromText, type Clock } from '../../../foundation/base/index.ts';
import { MemoryDisk } from '../../../foundation/base/testing/memory-disk.ts';
import { Backend, SCRUB_START } from '../backend/index.ts';
import { mainOf, subOf } from './revision.ts';
import { MvccStore, type MvccOptions } from './store.ts';
import { QUICK_CLOCK } from './testing/quick-clock.ts';

async function open(options: Partial<MvccOptions> = {}) {
  const disk = new MemoryDisk();
  await disk.makeDirectory('/member');
  const io = { readBytes: 0, blockingBytes: 0, duringRead: async () => {} };
  const openFile = disk.open.bind(disk);
  disk.open = async (...args) => {
    const file = await openFile(...args);
    const readAt = file.readAt.bind(file);
    file.readAt = (target, position) => {
      io.readBytes += target.length;
      io.blockingBytes += target.length;
      return readAt(target, position);
    };
    file.readAtAsync = async (target, position) => {
      io.readBytes += target.length;
      const count = readAt(target, position);
      await io.duringRead();
      return count;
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

async function withHistory() {
  const opened = await open();
  for (let key = 0; key < 4_000; key++) opened.write([key, key % 7 === 0 ? 2_500 : 600]);
  for (let key = 0; key < 3_000; key++) opened.write([key, 10]);
  await opened.backend.commitNow();
  opened.io.readBytes = opened.io.blockingBytes = 0;
  return opened;
}

async function scrub(backend: Backend) {
  const file = await backend.onDisk();
  for (let next = await file.scrub(SCRUB_START); next;) next = await file.scrub(next);
  file.close();
}

test.for(['compaction', 'scrub'])('a %s leaves its reads to the thread pool', async (scan) => {
  const { io, backend, store } = await withHistory();
  await (scan === 'scrub' ? scrub(backend) : store.compact(store.revision));
  expect(io.readBytes).toBeGreaterThan(2e6);
  expect(io.blockingBytes).toBeLessThan(io.readBytes / 100);
});

test.for(['commits reuse its pages', 'the file is replaced', 'the reads fail'])(
  'loses nothing if %s while it prefetches',
  async (event) => {
    const { io, backend, store, write } = await withHistory();
    let reads = 0;
    io.duringRead = async () => {
      if (event === 'the reads fail') throw new Error('EAGAIN');
      write([5_000 + reads++, 2_500]);
      await backend.commitNow();
      if (event === 'the file is replaced' && reads === 10) await backend.defragment();
    };
    await store.compact(store.revision);
    io.duringRead = async () => {};
    let pairs = 0;
    backend.bucket('key').forEach(new Uint8Array(), undefined, () => void pairs++);
    expect(pairs).toBe(4_000 + reads);
    await scrub(backend);
  },
);

test('a prefetched page is discarded when a commit reuses its place', async () => {
  const { backend } = await withHistory();
  const bucket = backend.bucket('key');
  const from = new Uint8Array();
  while ((await bucket.prefetch!(from, (key) => key)) === from);
  const keys: Uint8Array[] = [];
  bucket.forEach(from, undefined, (key) => void keys.push(key.slice()));
  for (const fill of [1, 2]) {
    for (const key of keys) bucket.put(key, new Uint8Array(100).fill(fill));
    await backend.commitNow();
  }
  expect(new Set(keys.map((key) => bucket.get(key)![0]))).toEqual(new Set([2]));
});

test('leaves the same pairs as a compaction that reads everything', async () => {
  const change = fc.tuple(fc.nat(60), fc.constantFrom(0, 10, 300, 2_500));
  const round = fc.array(fc.array(change, { minLength: 1, maxLength: 4 }), { size: 'large' });
  await fc.assert(
    fc.property(fc.array(round, { maxLength: 4 }), async (rounds) => {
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
