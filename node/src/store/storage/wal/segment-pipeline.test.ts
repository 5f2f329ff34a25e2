import { expect, test } from 'vitest';
import { SILENT_LOGGER } from '../../../foundation/base/logger.ts';
import { DiskError, MemoryDisk } from '../../../foundation/base/testing/memory-disk.ts';
import { SegmentPipeline } from './segment-pipeline.ts';

const MIB = 1024 * 1024;
const STEP_BYTES = 64 * 1024;
const DIRECTORY = 'wal';

async function setUp(segmentBytes = 4 * MIB) {
  const disk = new MemoryDisk();
  await disk.makeDirectory(DIRECTORY);
  const errors: string[] = [];
  const logger = { ...SILENT_LOGGER, error: (message: string) => void errors.push(message) };
  const pipeline = new SegmentPipeline(disk, DIRECTORY, segmentBytes, logger);
  return { disk, errors, pipeline };
}

test('a segment is filled on demand, and has its full size when it is taken', async () => {
  const { disk, pipeline } = await setUp();
  pipeline.prepare(0);
  expect(await disk.list(DIRECTORY)).toEqual([]);
  pipeline.prepare(1);
  await expect.poll(() => disk.usedBytes()).toBe(STEP_BYTES);
  pipeline.prepare(MIB);
  pipeline.prepare(MIB + 1);
  await expect.poll(() => disk.usedBytes()).toBe(MIB + STEP_BYTES);
  const { file, path } = await pipeline.take();
  const content = disk.contentOf(path);
  expect(content.length).toBe(4 * MIB);
  expect(content.every((byte) => byte === 0)).toBe(true);
  await file.close();
  await pipeline.close();
  expect(await disk.list(DIRECTORY)).toEqual([path.slice(DIRECTORY.length + 1)]);
});

test('a segment is handed over only after its last write is synced', async () => {
  const { disk, pipeline } = await setUp(2 * MIB);
  const sync = Promise.withResolvers<void>();
  let syncs = 0;
  disk.options = {
    before: (operation) => (operation === 'datasync' && ++syncs === 2 ? sync.promise : undefined),
  };
  pipeline.prepare(2 * MIB);
  await expect.poll(() => syncs).toBe(2);
  let isTaken = false;
  const taken = pipeline.take().then(() => (isTaken = true));
  await new Promise((resolve) => setTimeout(resolve, 20));
  expect(isTaken).toBe(false);
  sync.resolve();
  await taken;
});

test('an unprepared segment is created when it is taken, under the alternate name', async () => {
  const { disk, pipeline } = await setUp(100_000);
  const first = await pipeline.take();
  const second = await pipeline.take();
  expect(second.path).not.toBe(first.path);
  expect(disk.contentOf(second.path).length).toBe(100_000);
});

test('a failure is logged once and cleaned up, and the segment is then sparse', async () => {
  const { disk, errors, pipeline } = await setUp();
  disk.options = {
    before: (operation, path) => {
      if (operation === 'write') throw new DiskError('ENOSPC', path);
    },
  };
  pipeline.prepare(1);
  pipeline.prepare(2 * MIB);
  await expect.poll(() => errors.length).toBe(1);
  pipeline.prepare(3 * MIB);
  expect(await disk.list(DIRECTORY)).toEqual([]);
  const { path } = await pipeline.take();
  expect(errors).toHaveLength(1);
  expect(disk.contentOf(path).length).toBe(4 * MIB);
});

test('the unrequested part stays a hole', async () => {
  const { disk, pipeline } = await setUp();
  let writes = 0;
  disk.options = {
    before: (operation) => void (operation === 'write' && writes++),
  };
  await pipeline.take();
  expect(writes).toBe(0);
  pipeline.prepare(1);
  const { path } = await pipeline.take();
  expect(writes).toBe(1);
  expect(disk.contentOf(path).length).toBe(4 * MIB);
});

test('closing removes the prepared segment', async () => {
  const { disk, pipeline } = await setUp();
  pipeline.prepare(2 * MIB);
  await pipeline.close();
  expect(await disk.list(DIRECTORY)).toEqual([]);
});
