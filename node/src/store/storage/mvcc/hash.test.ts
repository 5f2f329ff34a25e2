// transcript.test.ts compares the hashes of many more histories with those of a real etcd.
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { isEtcdError, SILENT_LOGGER, utf8FromText } from '../../../foundation/base/index.ts';
import { MemoryDisk } from '../../../foundation/base/testing/memory-disk.ts';
import { MvccStore } from './store.ts';
import { openStore } from './testing/checkpointed-store.ts';
import { MemoryBackend } from './testing/memory-backend.ts';
import { QUICK_CLOCK } from './testing/quick-clock.ts';

function put(store: MvccStore, key: string, value: string): void {
  const txn = store.beginWrite();
  txn.put(utf8FromText(key), utf8FromText(value), 0n);
  txn.end();
}

function del(store: MvccStore, key: string): void {
  const txn = store.beginWrite();
  txn.deleteRange(utf8FromText(key), undefined);
  txn.end();
}

function open(backend = new MemoryBackend(), compactionBatchLimit = 1000): Promise<MvccStore> {
  return MvccStore.open(backend, {
    clock: QUICK_CLOCK,
    logger: SILENT_LOGGER,
    compactionBatchLimit,
  });
}

function putAll(store: MvccStore, from: number, count: number): void {
  for (let i = from; i < from + count; i++) put(store, `/pods/${(i * i) % 11}`, `phase ${i}`);
}

test('a compaction stores the hash that HashKV returned before it', async () => {
  const store = await open(new MemoryBackend(), 7);
  putAll(store, 0, 41);
  del(store, '/pods/1');
  del(store, '/pods/4');
  putAll(store, 41, 20);
  let previous = -1;
  for (const revision of [30, 43, 44, 60]) {
    const before = await store.hashKv(revision);
    await store.compact(revision);
    expect(store.hashes().at(-1)).toEqual({
      hash: before.hash,
      compactRevision: previous,
      revision,
    });
    expect(await store.hashKv(revision)).toEqual(before);
    previous = revision;
  }
});

test('without any key, the hash is the same during a compaction and after it', async () => {
  const store = await open(new MemoryBackend(), 1);
  for (let i = 0; i < 20; i++) put(store, 'key', `${i}`);
  del(store, 'key');
  const compacting = store.compact(15);
  const during = await store.hashKv(0);
  await compacting;
  expect(during).toEqual(await store.hashKv(0));
});

test('the ten newest hashes are kept', async () => {
  const store = await open();
  putAll(store, 0, 20);
  for (let revision = 2; revision <= 13; revision++) await store.compact(revision);
  expect(store.hashes().map((hash) => hash.revision)).toEqual([4, 5, 6, 7, 8, 9, 10, 11, 12, 13]);
});

test('rejects compacted and future revisions', async () => {
  const store = await open();
  putAll(store, 0, 20);
  await store.compact(5);
  await store.compact(10);
  const codeAt = (revision: number) =>
    store.hashKv(revision).then(
      () => 'fine',
      (error: unknown) => (isEtcdError(error) ? error.code : 'other'),
    );
  expect(await codeAt(9)).toBe('Compacted');
  expect(await codeAt(5)).toBe('fine'); // remembered
  expect(await codeAt(10)).toBe('fine');
  expect(await codeAt(22)).toBe('FutureRev');
});

test('close aborts a running hash', async () => {
  const store = await open();
  putAll(store, 0, 5000);
  const hashing = store.hashKv(0).catch((error: unknown) => error);
  await Promise.resolve();
  await store.close();
  expect(isEtcdError(await hashing, 'Stopped')).toBe(true);
});

test('records that are read from the file have the same hash as in memory', async () => {
  const write = fc.tuple(fc.nat(30), fc.constantFrom(-1, 5, 300, 3000, 20_000));
  const history = fc.array(write, { minLength: 40, maxLength: 120 });
  await fc.assert(
    fc.property(history, fc.nat(), fc.nat(), async (writes, compacted, hashed) => {
      const disk = new MemoryDisk();
      const written = await openStore(disk);
      const inMemory = await open();
      for (const store of [written.store, inMemory]) {
        put(store, 'first', '');
        for (const [i, [key, bytes]] of writes.entries()) {
          if (bytes < 0) del(store, `${key}`);
          else put(store, `${key}`, `${i}`.repeat(bytes));
        }
        await store.compact(1 + (compacted % (store.revision - 1)));
      }
      await written.store.close();
      await written.backend.close();
      const { store } = await openStore(disk);
      const revision = store.revision - (hashed % (store.revision - store.compactRevision));
      expect(await store.hashKv(revision)).toEqual(await inMemory.hashKv(revision));
    }),
    { numRuns: 15 },
  );
});
