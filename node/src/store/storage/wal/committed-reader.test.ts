import { expect, test } from 'vitest';
import { SILENT_LOGGER } from '../../../foundation/base/logger.ts';
import { MemoryDisk } from '../../../foundation/base/testing/memory-disk.ts';
import { ConfState, Entry, HardState } from '../../../foundation/wire/gen/raft.ts';
import { CommittedReader } from './committed-reader.ts';
import { Wal } from './wal.ts';

const entry = (index: number, term: number): Entry =>
  Entry.create({ index, term, data: new Uint8Array(300).fill(index + term) });

async function logOf() {
  const disk = new MemoryDisk();
  await disk.makeDirectory('member');
  const options = { logger: SILENT_LOGGER, segmentBytes: 2048 };
  const wal = await Wal.create(disk, 'member/wal', new Uint8Array([8, 1]), options);
  const reader = new CommittedReader(disk, 'member/wal');
  return {
    disk,
    reader,
    save: (term: number, commit: number, ...indexes: number[]) =>
      wal.save(
        HardState.create({ term, commit }),
        indexes.map((index) => entry(index, term)),
        true,
      ),
    snapshot: (index: number, term: number) =>
      wal.saveSnapshot({ index, term, confState: ConfState.create() }),
    /** As `index/term`. */
    read: async (from: number, index: number, term: number) =>
      (await reader.read(from, { index, term }, Infinity)).map((one) => `${one.index}/${one.term}`),
  };
}

test('entries that were overwritten are never returned', async () => {
  const { save, read } = await logOf();
  await save(1, 1, 1, 2, 3, 4, 5, 6, 7, 8);
  await save(2, 2, 3, 4);
  await save(2, 4, 5);
  expect(await read(1, 4, 2)).toEqual(['1/1', '2/1', '3/2', '4/2']);
  expect(await read(4, 5, 2)).toEqual(['4/2', '5/2']);
});

test('a commit index that lags in the files does not hide committed entries', async () => {
  const { save, read } = await logOf();
  await save(1, 0, 1, 2, 3, 4);
  expect(await read(1, 3, 1)).toEqual(['1/1', '2/1', '3/1']);
});

test('reading stops at the hole that a snapshot from the leader leaves', async () => {
  const { save, snapshot, read } = await logOf();
  await save(1, 2, 1, 2, 3, 4, 5);
  await snapshot(4, 2);
  await save(2, 4);
  await save(2, 6, 5, 6);
  expect(await read(1, 6, 2)).toEqual(['1/1', '2/1']);
  expect(await read(3, 6, 2)).toEqual([]);
  expect(await read(5, 6, 2)).toEqual(['5/2', '6/2']);
});

test('a snapshot that never took effect leaves no hole', async () => {
  const { save, snapshot, read } = await logOf();
  await save(1, 1, 1, 2);
  await snapshot(4, 2);
  await save(2, 5, 3, 4, 5);
  expect(await read(1, 5, 2)).toEqual(['1/1', '2/1', '3/2', '4/2', '5/2']);
});

test('pages continue across files, and a purged entry is reported as absent', async () => {
  const { disk, save, reader, read } = await logOf();
  for (let index = 1; index <= 40; index++) await save(1, index - 1, index);
  const all = [entry(1, 1)];
  while (all.length < 40) {
    const page = await reader.read(all.length, { index: 40, term: 1 }, 700);
    expect(page.length).toBeGreaterThan(1);
    expect(page.length).toBeLessThan(4);
    all.push(...page.slice(1));
  }
  expect(all).toEqual(Array.from({ length: 40 }, (_, i) => entry(i + 1, 1)));
  const [oldest] = (await disk.list('member/wal')).filter((name) => name.endsWith('.wal'));
  await disk.remove(`member/wal/${oldest}`);
  expect(await read(1, 40, 1)).toEqual([]);
});
