import { expect, test } from 'vitest';
import { SILENT_LOGGER } from '../../../foundation/base/logger.ts';
import { DiskError, MemoryDisk } from '../../../foundation/base/testing/memory-disk.ts';
import { Entry } from '../../../foundation/wire/gen/raft.ts';
import { Wal } from './wal.ts';

const START = { index: 0, term: 0 };
const DIRECTORY = 'member/wal';
const options = { logger: SILENT_LOGGER, segmentBytes: 4096 };

const entry = (index: number, size: number): Entry =>
  Entry.create({ index, term: 1, data: new Uint8Array(size).fill(index) });

test('the repair of a torn write saves only that write, and leaves no file if the disk is full', async () => {
  const disk = new MemoryDisk();
  await disk.makeDirectory('member');
  const wal = await Wal.create(disk, DIRECTORY, Uint8Array.of(8, 1), options);
  await wal.save(undefined, [entry(1, 2000)], true);
  await wal.save(undefined, [entry(2, 1000)], true);
  await wal.close();
  const [name] = await disk.list(DIRECTORY);
  const path = `${DIRECTORY}/${name}`;
  disk.setContent(path, disk.contentOf(path).slice(0, 2560));
  disk.options = {
    before(operation) {
      if (operation === 'write') throw new DiskError('ENOSPC', 'write');
    },
  };
  await expect(Wal.open(disk, DIRECTORY, START, options)).rejects.toThrow(
    /\.wal\.broken, which needs \d{3} B: ENOSPC/,
  );
  expect(await disk.list(DIRECTORY)).toEqual([name]);
  disk.options = {};
  const { state: recovered } = await Wal.open(disk, DIRECTORY, START, options);
  expect(recovered.entries).toEqual([entry(1, 2000)]);
  expect(new Set(disk.contentOf(`${path}.broken`).subarray(0, 2000))).toEqual(new Set([0]));
});
