// A caller's mistake must fail before it reaches the disk, where it would outlive the process.
import { expect, test } from 'vitest';
import { SILENT_LOGGER } from '../../../foundation/base/logger.ts';
import { MemoryDisk } from '../../../foundation/base/testing/memory-disk.ts';
import { Entry, type HardState } from '../../../foundation/wire/gen/raft.ts';
import { Wal } from './wal.ts';

const entry = (index: number): Entry => Entry.create({ index, term: 1 });

test.each<[string, HardState | undefined, Entry[]]>([
  ['a save leaves no gap', undefined, [entry(3)]],
  ['the saved term never decreases', { term: 1, vote: 7n, commit: 0 }, []],
  ['a saved vote stays for its term', { term: 2, vote: 8n, commit: 0 }, []],
])('a save that violates "%s" writes nothing', async (invariant, hardState, entries) => {
  const disk = new MemoryDisk();
  const options = { logger: SILENT_LOGGER, segmentBytes: 4096 };
  const wal = await Wal.create(disk, 'data/wal', Uint8Array.of(1), options);
  const voted = { term: 2, vote: 7n, commit: 0 };
  await wal.save(voted, [entry(1)], true);
  await expect(wal.save(hardState, entries, true)).rejects.toThrow(invariant);
  await wal.close();
  const read = await Wal.read(disk, 'data/wal', { index: 0, term: 0 }, SILENT_LOGGER);
  expect([read.hardState, read.entries.length]).toEqual([voted, 1]);
});
