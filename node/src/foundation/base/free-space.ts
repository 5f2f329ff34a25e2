// Protects a running member from commands that write large files to its disk: the member exits if
// its WAL runs out of space.
import { sizeText } from './humanize.ts';
import type { Disk } from './world.ts';

/** One WAL segment. */
const RESERVED_BYTES = 64 * 1024 * 1024;

/** @throws Error with code ENOSPC if writing `bytes` more would leave too little free space */
export type FreeSpaceCheck = (bytes: number) => Promise<void>;

/** Reserves half of the current free space or one WAL segment, whichever is smaller. */
export async function createFreeSpaceCheck(disk: Disk, directory: string): Promise<FreeSpaceCheck> {
  const availableBytes = async (): Promise<number> =>
    (await disk.availableBytes?.(directory)) ?? Infinity;
  const sparedBytes = Math.min((await availableBytes()) / 2, RESERVED_BYTES);
  return async (bytes) => {
    const leftBytes = await availableBytes();
    if (leftBytes - bytes >= sparedBytes) return;
    const reason = `not enough disk space in ${directory} to write ${sizeText(bytes)}: ${sizeText(leftBytes)} free, part of which the running member needs. Free up space, or stop the member first`;
    throw Object.assign(new Error(reason), { code: 'ENOSPC' });
  };
}
