// Prepares the tail of a WAL for appending.
import type { Logger } from '../../base/logger.ts';
import type { Disk, DiskFile } from '../../base/world.ts';
import { isZero } from './torn.ts';

const COPY_BYTES = 1024 * 1024;

/** Truncates the torn write at `position`, after saving a copy of the segment as `.broken`. */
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
    await copyFile(disk, file, `${path}.broken`);
    await disk.syncDirectory(directory);
    await file.truncate(position);
    await file.datasync();
  } finally {
    await file.close();
  }
  logger.info('repaired', { path, error: 'unexpected EOF' });
}

async function copyFile(disk: Disk, source: DiskFile, path: string): Promise<void> {
  const target = await disk.open(path, 'create');
  try {
    await target.truncate(0);
    const size = source.size();
    for (let position = 0; position < size;) {
      const piece = new Uint8Array(Math.min(COPY_BYTES, size - position));
      await source.readAtAsync(piece, position);
      await target.writeAt(piece, position);
      position += piece.length;
    }
    await target.datasync();
  } finally {
    await target.close();
  }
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
