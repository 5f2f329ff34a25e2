// Opens files so that reading them does not update their access time. That update is a write to the
// file system's journal, so on a stalled disk it blocks even a read of a cached page.
import * as fs from 'node:fs';
import { promisify } from 'node:util';
import { codeOf } from '../base/thrown.ts';

/** Only Linux has the flag. */
const NO_ACCESS_TIME = (fs.constants as { O_NOATIME?: number }).O_NOATIME ?? 0;

/** The flag requires owning the file. Any other cause of EPERM recurs in the second attempt. */
const isForeign = (error: unknown): boolean => codeOf(error) === 'EPERM';

const open = promisify(fs.open);

/** Returns the descriptor. */
export function openFile(path: string, flags: number, mode: number): Promise<number> {
  return open(path, flags | NO_ACCESS_TIME, mode).catch((error: unknown) => {
    if (!isForeign(error)) throw error;
    return open(path, flags, mode);
  });
}

/** Returns the descriptor. */
export function openToReadSync(path: string): number {
  try {
    return fs.openSync(path, fs.constants.O_RDONLY | NO_ACCESS_TIME);
  } catch (error) {
    if (!isForeign(error)) throw error;
    return fs.openSync(path, 'r');
  }
}

export function readTextSync(path: string): string {
  const descriptor = openToReadSync(path);
  try {
    return fs.readFileSync(descriptor, 'utf8');
  } finally {
    fs.closeSync(descriptor);
  }
}
