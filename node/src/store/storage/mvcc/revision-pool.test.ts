import { expect, test } from 'vitest';
import { EMPTY_BYTES, SILENT_LOGGER, utf8FromText } from '../../../foundation/base/index.ts';
import { FakeClock } from '../../../foundation/base/testing/fake-clock.ts';
import { MemoryDisk } from '../../../foundation/base/testing/memory-disk.ts';
import { Backend } from '../backend/index.ts';
import type { KeyIndex } from './key-index.ts';
import { MvccStore } from './store.ts';

test('a compaction frees the pages of the index, although each has a record that stays', async () => {
  const options = { clock: new FakeClock(), logger: SILENT_LOGGER, compactionSleepIntervalMs: 0 };
  const backend = await Backend.open({ ...options, disk: new MemoryDisk() }, 'db', options);
  const store = await MvccStore.open(backend, options);
  const { pool } = store.indexCounts as KeyIndex;
  const emptyBytes = pool.sizeBytes;
  const busy = Array.from({ length: 1000 }, (_, i) => utf8FromText(`busy/${i}`));
  const write = (round: number) => {
    const txn = store.beginWrite();
    for (const key of [...busy, utf8FromText(`kept/${round}`)]) txn.put(key, EMPTY_BYTES, 0n);
    txn.end();
  };
  for (let round = 0; round < 200; round++) write(round);
  const revision = store.revision - 2;
  const read = () =>
    [revision, 0].map((at) => store.range(Uint8Array.of(0), Uint8Array.of(0), { revision: at }));
  const before = read();
  expect(pool.sizeBytes).toBeGreaterThan(10 * emptyBytes);

  await store.compact(revision);
  expect(pool.sizeBytes).toBe(emptyBytes);
  expect(read()).toEqual(before);
  for (let round = 0; round < 40; round++) write(round);
  expect(read()[0]!.kvs).toEqual(before[0]!.kvs);
  await store.close();
  await backend.close();
});
