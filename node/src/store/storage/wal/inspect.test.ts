import { expect, test } from 'vitest';
import { SILENT_LOGGER } from '../../../foundation/base/logger.ts';
import { MemoryDisk } from '../../../foundation/base/testing/memory-disk.ts';
import { ConfState, Entry } from '../../../foundation/wire/gen/raft.ts';
import { readNewestSnapshot, readValidSnapshots } from './inspect.ts';
import { Wal } from './wal.ts';

const DIRECTORY = 'data/member/wal';
const options = { logger: SILENT_LOGGER, segmentBytes: 4096 };
const ABANDONED = { index: 20, term: 1, confState: ConfState.create({ voters: [1n] }) };

test.each([10, 500, 5000])(
  'a log opens after it has caught up past a snapshot that was never committed: entries of %i bytes',
  async (size) => {
    const disk = new MemoryDisk();
    await disk.makeDirectory('data/member');
    const interrupted = await Wal.create(disk, DIRECTORY, new Uint8Array([8, 1]), options);
    await interrupted.saveSnapshot(ABANDONED);
    await interrupted.close();

    const { wal } = await Wal.open(disk, DIRECTORY, { index: 0, term: 0 }, options);
    for (let index = 1; index <= 25; index++) {
      const entry = Entry.create({ index, term: 1, data: new Uint8Array(size) });
      await wal.save({ term: 1, vote: 0n, commit: index }, [entry], true);
    }
    await wal.close();

    const { snapshot } = await readNewestSnapshot(disk, DIRECTORY, SILENT_LOGGER);
    expect((await readValidSnapshots(disk, DIRECTORY, SILENT_LOGGER)).at(-1)).toEqual(snapshot);
    const { entries } = await Wal.read(disk, DIRECTORY, snapshot!, SILENT_LOGGER);
    expect(entries[0]?.index).toBe(snapshot!.index + 1);
    expect(entries.at(-1)?.index).toBe(25);
  },
);
