// Writes a commit to disk: the pages, a sync, the meta page and another sync.
import { assert, type DiskFile } from '../../../foundation/base/index.ts';
import { FIRST_DATA_PAGE } from './format.ts';
import { type Meta, encodeMeta } from './meta.ts';
import type { Page } from './page.ts';

/** A round trip through the thread pool costs as much as copying 150 KB into the page cache. */
const MAX_WRITE_BYTES = 256 * 1024;
/** libuv's threads are shared with the WAL, whose writes must not queue behind these. */
const PARALLEL_WRITES = 2;

/** A small file doubles in size, starting here (bbolt: db.mmapSize). */
const FIRST_FILE_BYTES = 32 * 1024;
/** A large file grows in steps of this size (bbolt: DefaultAllocSize). */
const GROWTH_BYTES = 16 * 1024 * 1024;

/**
 * `pages` must be sorted by ID. Resolves when the commit is durable.
 * @param alongside a concurrent write that must end before the commit takes effect
 */
export async function writeCommit(
  file: DiskFile,
  meta: Meta,
  pages: readonly Page[],
  alongside?: Promise<void>,
): Promise<void> {
  const { root, highWater } = meta;
  assert(root.id >= FIRST_DATA_PAGE && root.id < highWater, 'the root is a data page of the file');
  await writePages(file, meta, pages);
  await file.datasync();
  const id = meta.txid % 2;
  if (alongside !== undefined) await alongside;
  await file.writeAt(encodeMeta(meta, id), id * meta.pageBytes);
  await file.datasync();
}

type Extent = Pick<Meta, 'pageBytes' | 'highWater'>;

/** `pages` must be sorted by ID. They have no effect until a commit refers to them. */
export async function writePages(
  file: DiskFile,
  meta: Extent,
  pages: readonly Page[],
): Promise<void> {
  assertPlaced(pages, meta);
  await grow(file, meta.highWater * meta.pageBytes);
  const runs = contiguousRuns(pages, meta.pageBytes);
  for (let i = 0; i < runs.length; i += PARALLEL_WRITES) {
    const writes = runs
      .slice(i, i + PARALLEL_WRITES)
      .map((run) => file.writevAt(run.buffers, run.position));
    try {
      await Promise.all(writes);
    } catch (error) {
      await Promise.allSettled(writes); // the file is closed after this
      throw error;
    }
  }
}

/** A violation would overwrite other data, or make `readMeta` reject the commit. */
function assertPlaced(pages: readonly Page[], { pageBytes, highWater }: Extent): void {
  let next = FIRST_DATA_PAGE;
  for (const { id, bytes } of pages) {
    assert(id >= next, 'the pages of a commit overlap neither each other nor a meta page');
    next = id + bytes.length / pageBytes;
  }
  assert(next <= highWater, 'the pages of a commit are below its high-water mark');
}

async function grow(file: DiskFile, neededBytes: number): Promise<void> {
  if (neededBytes <= file.size()) return;
  let size = FIRST_FILE_BYTES;
  while (size < neededBytes && size < GROWTH_BYTES) size *= 2;
  if (size < neededBytes) size = neededBytes + GROWTH_BYTES;
  await file.truncate(size);
  await file.datasync();
}

interface Run {
  readonly position: number;
  readonly buffers: Uint8Array[];
}

function contiguousRuns(pages: readonly Page[], pageBytes: number): Run[] {
  const runs: Run[] = [];
  let run: Run | undefined;
  let bytes = 0;
  for (const page of pages) {
    const position = page.id * pageBytes;
    const isNext =
      run !== undefined &&
      run.position + bytes === position &&
      bytes + page.bytes.length <= MAX_WRITE_BYTES;
    if (run === undefined || !isNext) {
      run = { position, buffers: [] };
      runs.push(run);
      bytes = 0;
    }
    run.buffers.push(page.bytes);
    bytes += page.bytes.length;
  }
  return runs;
}
