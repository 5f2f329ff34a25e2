// Prepares the tail of a WAL for appending.
import { sizeText } from '../../../foundation/base/humanize.ts';
import type { Logger } from '../../../foundation/base/logger.ts';
import { messageOf } from '../../../foundation/base/thrown.ts';
import type { Disk, DiskFile } from '../../../foundation/base/world.ts';
import { isZero } from './torn.ts';

const COPY_BYTES = 1024 * 1024;

/**
 * Truncates the torn write at `position`, after saving it in a sparse file `.broken`, at the same
 * offset. A full disk often causes the torn write, and has no space for a copy of the whole segment.
 */
export async function cutTornTail(
  disk: Disk,
  directory: string,
  name: string,
  position: number,
  logger: Logger,
): Promise<void> {
  const path = `${directory}/${name}`;
  logger.info('repairing', { path, position });
  const file = await disk.open(path, 'readWrite');
  try {
    await saveTail(disk, file, position, `${path}.broken`);
    await disk.syncDirectory(directory);
    await file.truncate(position);
    await file.datasync();
  } finally {
    await file.close();
  }
  logger.info('repaired', { path, error: 'unexpected EOF' });
}

async function saveTail(disk: Disk, source: DiskFile, from: number, path: string): Promise<void> {
  const pieces = await writtenPieces(source, from);
  const target = await disk.open(path, 'create');
  try {
    await target.truncate(0);
    for (const [position, piece] of pieces) await target.writeAt(piece, position);
    await target.truncate(source.size());
    await target.datasync();
    await target.close();
  } catch (cause) {
    await Promise.allSettled([target.close()]);
    await Promise.allSettled([disk.remove(path)]);
    const size = sizeText(pieces.reduce((sum, [, piece]) => sum + piece.length, 0));
    throw new Error(
      `cannot save the interrupted write in ${path}, which needs ${size}: ${messageOf(cause)}`,
      { cause },
    );
  }
}

/** The pieces after `from` that are not all zeros, by their position. */
async function writtenPieces(file: DiskFile, from: number): Promise<[number, Uint8Array][]> {
  const pieces: [number, Uint8Array][] = [];
  for (let position = from; position < file.size(); position += COPY_BYTES) {
    const piece = new Uint8Array(Math.min(COPY_BYTES, file.size() - position));
    await file.readAtAsync(piece, position);
    if (!isZero(piece, 0, piece.length)) pieces.push([position, piece]);
  }
  return pieces;
}

/**
 * Zeroes remnants of a torn write after the last record. Sectors can reach the disk out of order,
 * and new records could otherwise be followed by stale ones.
 */
export async function zeroTail(file: DiskFile, position: number): Promise<void> {
  const size = file.size();
  let changed = false;
  const buffer = new Uint8Array(Math.min(COPY_BYTES, size - position));
  for (let at = position; at < size;) {
    const piece = buffer.subarray(0, size - at);
    await file.readAtAsync(piece, at);
    if (!isZero(piece, 0, piece.length)) {
      await file.writeAt(piece.fill(0), at);
      changed = true;
    }
    at += piece.length;
  }
  if (changed) await file.datasync();
}

/**
 * Rewrites the data unchanged. After a failed sync, the kernel may mark unwritten pages clean
 * (ext4, XFS), and no later sync would write them ("Can Applications Recover from fsync Failures?",
 * USENIX ATC '20). Only the last segment can be affected, because earlier ones were synced before
 * it was named.
 * @param from everything before this offset is known to be durable
 */
export async function rewrite(file: DiskFile, from: number, end: number): Promise<void> {
  const buffer = new Uint8Array(Math.min(COPY_BYTES, end - from));
  for (let at = from; at < end;) {
    const piece = buffer.subarray(0, end - at);
    await file.readAtAsync(piece, at);
    await file.writeAt(piece, at);
    at += piece.length;
  }
}
