// Writes a large stream to a file, while the stream continues to arrive.
import { freeBytes } from './bytes.ts';
import type { DiskFile } from './world.ts';

/** Each write waits for the thread pool, so small chunks are combined. */
const BLOCK_BYTES = 1024 * 1024;
/**
 * Syncing as the data arrives keeps the disk busy from the start. It also bounds the backlog that a
 * sync of the write-ahead log waits behind.
 */
const SYNC_BYTES = 16 * BLOCK_BYTES;

/** The block is valid only during the call. */
type BlockObserver = (block: Uint8Array, position: number) => void;

/**
 * Writes the chunks from the start of the file. Each is copied before the next is requested. The
 * end of the file is durable only after a further sync.
 * @param observe sees all data, in blocks of 1 MiB except for the last
 * @returns the number of bytes written
 */
export async function writeStream(
  file: Pick<DiskFile, 'writevAt' | 'datasync'>,
  chunks: AsyncIterable<Uint8Array>,
  observe?: BlockObserver,
): Promise<number> {
  let position = 0;
  let writing = Promise.resolve();
  let syncing = Promise.resolve();
  const buffers = [new Uint8Array(BLOCK_BYTES), new Uint8Array(BLOCK_BYTES)] as const;
  try {
    for await (const block of inBlocks(chunks, buffers)) {
      await writing;
      if (position > 0 && position % SYNC_BYTES === 0) {
        await syncing;
        syncing = inBackground(file.datasync());
      }
      writing = inBackground(file.writevAt([block], position));
      observe?.(block, position);
      position += block.length;
    }
  } finally {
    // Wait for the file operations after a failure too, because the caller then closes the file.
    await Promise.allSettled([writing, syncing]);
    buffers.forEach(freeBytes);
  }
  await Promise.all([writing, syncing]);
  return position;
}

/** The failure is thrown when the promise is awaited. */
function inBackground(work: Promise<void>): Promise<void> {
  work.catch(() => undefined);
  return work;
}

/** Fills the buffers alternately, so a block stays valid while the next one is filled. */
export async function* inBlocks(
  chunks: AsyncIterable<Uint8Array>,
  [filling, other]: readonly [Uint8Array, Uint8Array],
): AsyncGenerator<Uint8Array> {
  let used = 0;
  for await (const chunk of chunks) {
    for (let at = 0; at < chunk.length;) {
      const part = chunk.subarray(at, at + filling.length - used);
      filling.set(part, used);
      at += part.length;
      used += part.length;
      if (used < filling.length) break;
      yield filling;
      [filling, other] = [other, filling];
      used = 0;
    }
  }
  if (used > 0) yield filling.subarray(0, used);
}
