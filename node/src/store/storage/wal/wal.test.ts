import { expect, test } from 'vitest';
import { DiskError, MemoryDisk } from '../../../foundation/base/testing/memory-disk.ts';
import { SILENT_LOGGER } from '../../../foundation/base/logger.ts';
import { ConfState, Entry, HardState } from '../../../foundation/wire/gen/raft.ts';
import { purgeFiles } from '../snapshot/purge.ts';
import { removeLog } from './directory.ts';
import { WalCorruptError, WalMismatchError } from './errors.ts';
import { readMetadata, readValidSnapshots, readNewestSnapshot } from './inspect.ts';
import { Wal } from './wal.ts';

const START = { index: 0, term: 0 };
const METADATA = new Uint8Array([8, 1, 16, 2]);
const DIRECTORY = 'data/member/wal';
const options = { logger: SILENT_LOGGER, segmentBytes: 4096 };

const entry = (index: number, size = 20, term = 1): Entry =>
  Entry.create({ index, term, data: new Uint8Array(size).fill(index) });
const state = (commit: number, term = 1): HardState => ({
  term,
  vote: 0xfedcba9876543210n,
  commit,
});
const indexes = (entries: readonly Entry[]): number[] => entries.map((e) => e.index);

async function create(disk: MemoryDisk): Promise<Wal> {
  await disk.makeDirectory('data/member');
  await disk.syncDirectory('');
  await disk.syncDirectory('data');
  return Wal.create(disk, DIRECTORY, METADATA, options);
}

test('reopening recovers the entries, the metadata and the last hard state', async () => {
  const disk = new MemoryDisk();
  expect(await Wal.exists(disk, DIRECTORY)).toBe(false);
  const wal = await create(disk);
  await wal.save(state(0), [entry(1), entry(2, 0)], true);
  await wal.save(state(2), [entry(3, 700)], true);
  await wal.save(undefined, [], true);
  await wal.close();
  expect(await Wal.exists(disk, DIRECTORY)).toBe(true);
  const opened = await Wal.open(disk, DIRECTORY, START, options);
  expect(opened.state.metadata).toEqual(METADATA);
  expect(await readMetadata(disk, DIRECTORY, SILENT_LOGGER)).toEqual(METADATA);
  expect(opened.state.hardState).toEqual(state(2));
  expect(opened.state.entries).toEqual([entry(1), entry(2, 0), entry(3, 700)]);
  await opened.wal.save(state(3), [entry(4)], true);
  await opened.wal.close();
  const again = await Wal.read(disk, DIRECTORY, START, SILENT_LOGGER);
  expect(indexes(again.entries)).toEqual([1, 2, 3, 4]);
  expect(await disk.list('data/member')).toEqual(['wal']);
});

test('an entry at an existing index overwrites it and truncates later entries', async () => {
  const disk = new MemoryDisk();
  const wal = await create(disk);
  await wal.save(state(1), [entry(1), entry(2), entry(3), entry(4)], true);
  await wal.save(state(1, 2), [entry(3, 5, 2)], true);
  await wal.close();
  const { entries } = await Wal.read(disk, DIRECTORY, START, SILENT_LOGGER);
  expect(entries).toEqual([entry(1), entry(2), entry(3, 5, 2)]);
});

test('an entry at or below the snapshot’s index also truncates later entries', async () => {
  for (const [overwritten, snapshotIndex] of [
    [3, 3],
    [2, 3],
  ] as const) {
    const disk = new MemoryDisk();
    const wal = await create(disk);
    const stale = [1, 2, 3, 4, 5].map((index) => entry(index));
    await wal.save(state(1), stale, true);
    // A new leader overwrites the uncommitted entries. Those up to the snapshot are committed, and
    // none follow.
    for (let index: number = overwritten; index <= snapshotIndex; index++)
      await wal.save(state(index, 2), [entry(index, 5, 2)], true);
    const snapshot = { index: snapshotIndex, term: 2 };
    await wal.saveSnapshot({ ...snapshot, confState: ConfState.create({ voters: [1n] }) });
    await wal.close();
    // Leftover entries of term 1 would let this member vote for a candidate that lacks entries
    // committed in term 2.
    expect(indexes((await Wal.read(disk, DIRECTORY, snapshot, SILENT_LOGGER)).entries)).toEqual([]);
  }
});

test('a received snapshot replaces the log, leaving no older entries after it', async () => {
  const disk = new MemoryDisk();
  const wal = await create(disk);
  await wal.save(
    state(1),
    [1, 2, 3, 4, 5].map((index) => entry(index)),
    true,
  );
  const snapshot = { index: 3, term: 2 };
  await wal.saveSnapshot({ ...snapshot, confState: ConfState.create({ voters: [1n] }) });
  await wal.save(state(3, 2), [], true);
  const read = async () =>
    indexes((await Wal.read(disk, DIRECTORY, snapshot, SILENT_LOGGER)).entries);
  expect(await read()).toEqual([]);
  await wal.save(undefined, [entry(4, 5, 2)], true);
  expect(await read()).toEqual([4]);
});

test('overlapping calls share syncs, keep their order and resolve when durable', async () => {
  const disk = new MemoryDisk();
  const wal = await create(disk);
  let syncs = 0;
  disk.options = { before: (operation) => void (operation === 'datasync' && syncs++) };
  const done: number[] = [];
  const saves = Array.from({ length: 100 }, (_, i) =>
    wal.save(undefined, [entry(i + 1, 1)], true).then(() => done.push(i + 1)),
  );
  await Promise.all(saves);
  expect(syncs).toBe(2);
  expect(done).toEqual(Array.from({ length: 100 }, (_, i) => i + 1));
  const after = disk.crash(() => 0);
  expect(indexes((await Wal.read(after, DIRECTORY, START, SILENT_LOGGER)).entries)).toEqual(done);
});

test('without mustSync nothing is synced', async () => {
  const disk = new MemoryDisk();
  const wal = await create(disk);
  let syncs = 0;
  disk.options = { before: (operation) => void (operation === 'datasync' && syncs++) };
  await wal.save(state(1), [], false);
  expect(syncs).toBe(0);
});

test('full segments are truncated to their length, the next is named by its first index, and the CRC chain continues', async () => {
  const disk = new MemoryDisk();
  const wal = await create(disk);
  for (let index = 1; index <= 30; index++) await wal.save(state(index), [entry(index, 500)], true);
  await wal.close();
  const names = await disk.list(DIRECTORY);
  expect(names.length).toBeGreaterThan(3);
  expect(names[0]).toBe('0000000000000000-0000000000000000.wal');
  expect(names[1]).toMatch(/^0000000000000001-000000000000000[89]\.wal$/);
  for (const name of names.slice(0, -1))
    expect(disk.contentOf(`${DIRECTORY}/${name}`).length).toBeLessThan(4096 + 600);
  const { entries, hardState } = await Wal.read(disk, DIRECTORY, START, SILENT_LOGGER);
  expect(indexes(entries)).toEqual(Array.from({ length: 30 }, (_, i) => i + 1));
  expect(hardState.commit).toBe(30);
});

test('opening at a snapshot reads only later entries and identifies the committed snapshots', async () => {
  const disk = new MemoryDisk();
  const wal = await create(disk);
  const confState = {
    voters: [1n],
    learners: [],
    votersOutgoing: [],
    learnersNext: [],
    autoLeave: false,
  };
  for (let index = 1; index <= 30; index++) {
    await wal.save(state(index), [entry(index, 500)], true);
    if (index === 12 || index === 20) await wal.saveSnapshot({ index, term: 1, confState });
  }
  await wal.saveSnapshot({ index: 99, term: 1, confState });
  await wal.releaseTo(20);
  const names = (await disk.list(DIRECTORY)).filter((name) => name.endsWith('.wal'));
  const held = names.filter((name) => wal.holds(name));
  const startOf = (name: string | undefined): number => Number(`0x${name?.slice(17, 33)}`);
  expect(startOf(held[0])).toBeLessThan(20);
  expect(startOf(held[1])).toBeGreaterThanOrEqual(20);
  await wal.close();
  for (const name of names) if (!held.includes(name)) await disk.remove(`${DIRECTORY}/${name}`);
  const opened = await Wal.open(disk, DIRECTORY, { index: 20, term: 1 }, options);
  expect(indexes(opened.state.entries)).toEqual([21, 22, 23, 24, 25, 26, 27, 28, 29, 30]);
  await opened.wal.close();
  const valid = await readValidSnapshots(disk, DIRECTORY, SILENT_LOGGER);
  expect(valid.map((snapshot) => snapshot.index).filter((index) => index > 12)).toEqual([20]);
  await expect(Wal.open(disk, DIRECTORY, { index: 20, term: 2 }, options)).rejects.toThrow(
    'has term 1, not 2',
  );
  await expect(Wal.open(disk, DIRECTORY, { index: 21, term: 1 }, options)).rejects.toThrow(
    WalMismatchError,
  );
  await expect(Wal.open(disk, DIRECTORY, START, options)).rejects.toThrow(
    'begins after the snapshot index 0',
  );
});

test.each([0, 9])(
  'the newest snapshot has the highest index, even if an older one was recorded later, as etcd may do: %i entries between',
  async (size) => {
    const disk = new MemoryDisk();
    const wal = await create(disk);
    const record = { term: 1, confState: ConfState.create({ voters: [1n] }) };
    for (let index = 1; index <= 9; index++) await wal.save(state(index), [entry(index, 10)], true);
    await wal.saveSnapshot({ ...record, index: 8 });
    // Also when the older one is in another segment.
    for (let i = 0; i < size; i++) await wal.save(state(10 + i), [entry(10 + i, 5000)], true);
    await wal.saveSnapshot({ ...record, index: 5 });
    await wal.close();
    const { snapshot } = await readNewestSnapshot(disk, DIRECTORY, SILENT_LOGGER);
    expect(snapshot?.index).toBe(8);
    const valid = await readValidSnapshots(disk, DIRECTORY, SILENT_LOGGER);
    expect(valid.at(-1)?.index).toBe(8);
  },
);

test('a missing segment in the middle is rejected', async () => {
  const disk = new MemoryDisk();
  const wal = await create(disk);
  for (let index = 1; index <= 30; index++) await wal.save(state(index), [entry(index, 500)], true);
  await wal.close();
  const names = await disk.list(DIRECTORY);
  await disk.remove(`${DIRECTORY}/${names[1]}`);
  await expect(Wal.open(disk, DIRECTORY, START, options)).rejects.toThrow(
    `segments between ${names[0]} and ${names[2]} are missing`,
  );
});

test('files that are not segments survive creating, opening, purging and removing a WAL', async () => {
  const disk = new MemoryDisk();
  const others = ['0-first.wal', 'notes.tmp'].map((name) => `${DIRECTORY}/${name}`);
  others.push(`${DIRECTORY}/backups/monday.db`, `${DIRECTORY}.tmp/file`);
  for (const path of others) {
    await disk.makeDirectory(path.slice(0, path.lastIndexOf('/')));
    disk.setContent(path, METADATA);
  }
  const wal = await Wal.create(disk, DIRECTORY, METADATA, options);
  for (let index = 1; index < 9; index++) await wal.save(state(0), [entry(index, 2000)], true);
  await wal.close();
  await (await Wal.open(disk, DIRECTORY, START, options)).wal.close();
  const task = { directory: DIRECTORY, suffix: '.wal', keep: 1 };
  expect(await purgeFiles(disk, task, SILENT_LOGGER)).not.toEqual([]);
  await removeLog(disk, DIRECTORY);
  expect(await Wal.exists(disk, DIRECTORY)).toBe(false);
  for (const path of others) expect(await disk.exists(path), path).toBe(true);
});

test('an interrupted creation leaves no WAL', async () => {
  for (let failAt = 1; failAt < 40; failAt++) {
    const disk = new MemoryDisk();
    await disk.makeDirectory('data/member');
    await disk.syncDirectory('');
    await disk.syncDirectory('data');
    let count = 0;
    disk.options = {
      before: () => {
        if (++count === failAt) throw new DiskError('EIO', 'power');
      },
    };
    const failed = await Wal.create(disk, DIRECTORY, METADATA, options).then(
      () => false,
      () => true,
    );
    const after = disk.crash(() => 0.99);
    if (await Wal.exists(after, DIRECTORY)) {
      // If the rename survived, the content must have too.
      const { metadata } = await Wal.read(after, DIRECTORY, START, SILENT_LOGGER);
      expect(metadata).toEqual(METADATA);
    } else expect(failed).toBe(true);
    if (!failed) return;
    if (!(await Wal.exists(after, DIRECTORY))) await create(after);
  }
  expect.fail('creation never finished');
});

test('a failed sync is fatal: all current and later calls are rejected, and nothing is retried', async () => {
  const disk = new MemoryDisk();
  await disk.makeDirectory('data/member');
  const fatal: unknown[] = [];
  const wal = await Wal.create(disk, DIRECTORY, METADATA, {
    ...options,
    onFatal: (error) => fatal.push(error),
  });
  let attempts = 0;
  disk.options = {
    before: (operation) => {
      if (operation === 'datasync' && ++attempts > 0) throw new DiskError('EIO', 'disk');
    },
  };
  const results = await Promise.allSettled([
    wal.save(undefined, [entry(1)], true),
    wal.save(undefined, [entry(2)], true),
    wal.save(undefined, [entry(3)], true),
  ]);
  expect(results.map((r) => r.status)).toEqual(['rejected', 'rejected', 'rejected']);
  disk.options = {};
  await expect(wal.save(undefined, [entry(4)], true)).rejects.toThrow('failed to write the log');
  expect(attempts).toBe(1);
  expect(fatal).toHaveLength(1);
  await wal.close();
});

test('a full disk gives a clear error, acknowledged entries are intact, and saving works once space is available', async () => {
  const disk = new MemoryDisk({ capacityBytes: 9000 });
  const wal = await create(disk);
  let acknowledged = 0;
  const failure = await (async () => {
    for (let index = 1; index < 100; index++) {
      await wal.save(state(index), [entry(index, 300)], true);
      acknowledged = index;
    }
    return undefined;
  })().catch((error: unknown) => error);
  expect(String(failure)).toContain('ENOSPC');
  expect(acknowledged).toBeGreaterThan(5);
  disk.options = {};
  const opened = await Wal.open(disk, DIRECTORY, START, options);
  expect(opened.state.entries.length).toBeGreaterThanOrEqual(acknowledged);
  const next = opened.state.entries.length + 1;
  await opened.wal.save(state(next), [entry(next)], true);
  await opened.wal.close();
  expect((await Wal.read(disk, DIRECTORY, START, SILENT_LOGGER)).entries).toHaveLength(next);
});

test('leftover and unrelated files are ignored, and an existing WAL is not overwritten', async () => {
  const disk = new MemoryDisk();
  const wal = await create(disk);
  await wal.save(state(1), [entry(1)], true);
  await wal.close();
  disk.setContent(`${DIRECTORY}/0.tmp`, new Uint8Array(9).fill(7));
  disk.setContent(`${DIRECTORY}/notes.txt`, new Uint8Array(9).fill(7));
  const warnings: string[] = [];
  const logger = { ...SILENT_LOGGER, warn: (message: string) => void warnings.push(message) };
  const opened = await Wal.open(disk, DIRECTORY, START, { ...options, logger });
  await opened.wal.close();
  expect(await disk.list(DIRECTORY)).toEqual([
    '0000000000000000-0000000000000000.wal',
    'notes.txt',
  ]);
  expect(warnings).toEqual(['skipped a file that is not a WAL segment']);
  await expect(Wal.create(disk, DIRECTORY, METADATA, options)).rejects.toThrow('already exists');
  await expect(opened.wal.save(state(2), [], true)).rejects.toThrow('is closed');
});

test('large entries round-trip and do not trigger preallocation', async () => {
  const zerosFor = async (size: number): Promise<boolean> => {
    const disk = new MemoryDisk();
    await disk.makeDirectory('data/member');
    const large = { logger: SILENT_LOGGER, segmentBytes: 1_000_000 };
    const wal = await Wal.create(disk, DIRECTORY, METADATA, large);
    const entries = Array.from({ length: 600_000 / size }, (_, i) => entry(i + 1, size));
    for (const each of entries) await wal.save(undefined, [each], true);
    const hasZeros = (await disk.list(DIRECTORY)).some((name) => name.endsWith('.tmp'));
    for (const each of entries) await wal.save(undefined, [{ ...each, term: 2 }], true);
    await wal.close();
    const read = await Wal.read(disk, DIRECTORY, START, SILENT_LOGGER);
    expect(read.entries).toEqual(entries.map((each) => ({ ...each, term: 2 })));
    return hasZeros;
  };
  expect(await zerosFor(100_000)).toBe(false);
  expect(await zerosFor(10_000)).toBe(true);
});

test('a save with a gap between its entries fails before anything is written', async () => {
  const disk = new MemoryDisk();
  const wal = await create(disk);
  await expect(wal.save(undefined, [entry(1), entry(3)], true)).rejects.toThrow('are consecutive');
  await wal.close();
  expect((await Wal.read(disk, DIRECTORY, START, SILENT_LOGGER)).entries).toEqual([]);
});

test('a gap in the files is reported as corruption', async () => {
  const disk = new MemoryDisk();
  const wal = await create(disk);
  await wal.save(undefined, [entry(1)], true);
  // A reader that starts before this snapshot finds no entry 2.
  await wal.saveSnapshot({ index: 2, term: 1, confState: ConfState.create() });
  await wal.save(undefined, [entry(3)], true);
  await wal.close();
  const failure = await Wal.read(disk, DIRECTORY, START, SILENT_LOGGER).catch((e: unknown) => e);
  expect(failure).toBeInstanceOf(WalCorruptError);
  expect(String(failure)).toContain('entry 3 follows entry 1');
});

test('opening makes a killed process’s unsynced records durable', async () => {
  const disk = new MemoryDisk();
  const wal = await create(disk);
  await wal.save(undefined, [entry(1)], true);
  await wal.save(state(1), [entry(2)], false);
  const opened = await Wal.open(disk, DIRECTORY, START, options);
  expect(indexes(opened.state.entries)).toEqual([1, 2]);
  const after = disk.crash(() => 0);
  const { entries, hardState } = await Wal.read(after, DIRECTORY, START, SILENT_LOGGER);
  expect(indexes(entries)).toEqual([1, 2]);
  expect(hardState).toEqual(state(1));
});

test('opening rewrites records that a failed sync left only in the page cache', async () => {
  const disk = new MemoryDisk();
  const wal = await create(disk);
  await wal.save(state(1), [entry(1)], true);
  let broken = true;
  disk.options = {
    failedSync: 'dropped', // ext4 and XFS: the pages count as clean from then on
    before: (operation) => {
      if (broken && operation === 'datasync') throw new DiskError('EIO', DIRECTORY);
    },
  };
  await expect(wal.save(state(1), [entry(2, 3000)], true)).rejects.toThrow('EIO');
  broken = false;
  const opened = await Wal.open(disk, DIRECTORY, START, options);
  // And so this member may tell others that it has 2.
  expect(indexes(opened.state.entries)).toEqual([1, 2]);
  const after = disk.crash(() => 0);
  const { entries } = await Wal.read(after, DIRECTORY, START, SILENT_LOGGER);
  expect(indexes(entries)).toEqual([1, 2]);
});

test('opening makes a killed process’s unsynced segment name durable', async () => {
  const disk = new MemoryDisk();
  const wal = await create(disk);
  let renamed = false;
  disk.options = {
    before: (operation) => {
      // The process is killed between renaming the segment and syncing the directory.
      if (renamed && operation === 'syncDirectory') return new Promise(() => {});
      if (operation === 'rename') renamed = true;
      return undefined;
    },
  };
  for (let index = 1; index <= 9; index++) void wal.save(state(index), [entry(index, 500)], true);
  while (!renamed) await new Promise((resolve) => setImmediate(resolve));
  await new Promise((resolve) => setImmediate(resolve));
  disk.options = {};
  const opened = await Wal.open(disk, DIRECTORY, START, options);
  const next = opened.state.entries.length + 1;
  await opened.wal.save(undefined, [entry(next)], true);
  const after = disk.crash(() => 0);
  const { entries } = await Wal.read(after, DIRECTORY, START, SILENT_LOGGER);
  expect(entries).toHaveLength(next);
});

test('preallocation starts at one eighth of a segment, but not because of data found at startup', async () => {
  const disk = new MemoryDisk();
  const isPrepared = async (): Promise<boolean> => {
    for (let turn = 0; turn < 50; turn++) await Promise.resolve();
    return (await disk.list(DIRECTORY)).some((name) => name.endsWith('.tmp'));
  };
  const wal = await create(disk);
  await wal.save(state(1), [entry(1, 100)], true);
  expect(await isPrepared()).toBe(false);
  await wal.save(state(1), [entry(2, 1200)], true);
  expect(await isPrepared()).toBe(true);
  await wal.close();
  const opened = await Wal.open(disk, DIRECTORY, START, options);
  await opened.wal.save(state(2), [entry(3, 20)], true);
  expect(await isPrepared()).toBe(false);
  await opened.wal.save(state(2), [entry(4, 200)], true);
  expect(await isPrepared()).toBe(true);
  await opened.wal.close();
});

test('preallocation keeps pace with writes and finishes before the current segment is full', async () => {
  const disk = new MemoryDisk();
  const segmentBytes = 8 * 1024 * 1024;
  await disk.makeDirectory('data/member');
  const wal = await Wal.create(disk, DIRECTORY, METADATA, { ...options, segmentBytes });
  const preparedShare = (): number => disk.usedBytes() / segmentBytes - 1;
  const logged = async (share: number): Promise<void> => {
    for (; written < share * segmentBytes; written += 16_384)
      await wal.save(undefined, [entry(++index, 16_384)], true);
  };
  let written = 0;
  let index = 0;
  await logged(0.1);
  expect(preparedShare()).toBe(0);
  await logged(0.5);
  await expect.poll(preparedShare).toBeGreaterThan(0.4);
  expect(preparedShare()).toBeLessThan(0.7);
  await logged(0.95);
  await expect.poll(preparedShare).toBe(1);
  await wal.close();
});

test('by default, segments grow from 2 MB to 64 MB, including across restarts', async () => {
  const disk = new MemoryDisk();
  await disk.makeDirectory('data/member');
  const growing = { logger: SILENT_LOGGER };
  let wal = await Wal.create(disk, DIRECTORY, METADATA, growing);
  expect(disk.usedBytes()).toBe(2_000_000);
  let index = 0;
  for (const segments of [2, 3, 4, 5, 6, 7]) {
    const names = async () =>
      (await disk.list(DIRECTORY)).filter((name) => name.endsWith('.wal')).sort();
    while ((await names()).length < segments)
      await wal.save(undefined, [entry(++index, 500_000)], true);
    const newest = (await names()).at(-1) ?? '';
    const bytes = Math.min(2_000_000 * 2 ** (segments - 1), 64_000_000);
    expect(disk.contentOf(`${DIRECTORY}/${newest}`).length).toBe(bytes);
    await wal.close();
    ({ wal } = await Wal.open(disk, DIRECTORY, START, growing));
  }
  await wal.close();
});
