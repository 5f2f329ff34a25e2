// Helpers for the WAL directory. With --wal-dir it can also hold files that are not the member's.
import type { Disk } from '../../../foundation/base/world.ts';
import { parseSegmentName } from './format.ts';

/** etcd uses the same names for the segments that it preallocates. */
const TEMPORARY_NAMES = ['0.tmp', '1.tmp'];

/** Removes segments that were being preallocated when the process exited. */
export async function removeLeftovers(disk: Disk, directory: string): Promise<void> {
  for (const name of await disk.list(directory)) {
    if (TEMPORARY_NAMES.includes(name)) await disk.remove(`${directory}/${name}`);
  }
}

/** Removes the log, and leaves any other files. */
export async function removeLog(disk: Disk, directory: string): Promise<void> {
  for (const name of await disk.list(directory)) {
    if (parseSegmentName(name) !== undefined) await disk.remove(`${directory}/${name}`);
  }
  await disk.syncDirectory(directory);
}
