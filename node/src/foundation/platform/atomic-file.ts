// Replaces small files for commands and jobs. A member must not block, and uses `writeSmallFile`.
import { randomUUID } from 'node:crypto';
import * as fs from 'node:fs';
import { dirname } from 'node:path';

/** Replaces the file through a temporary file. Durable on return. */
export function writeAtomically(path: string, content: string, mode: number): void {
  const temporary = `${path}.tmp-${randomUUID()}`;
  try {
    const file = fs.openSync(temporary, 'w', mode);
    try {
      fs.writeFileSync(file, content); // writeSync can write partially on a full disk
      fs.fsyncSync(file);
    } finally {
      fs.closeSync(file);
    }
    try {
      fs.chmodSync(temporary, mode); // a umask can change the mode
    } catch {
      // On mounts with a fixed owner, such as SMB, even a new file belongs to another user.
    }
    fs.renameSync(temporary, path);
  } catch (error) {
    fs.rmSync(temporary, { force: true }); // free the space, in case the disk is full
    throw error;
  }
  syncDirectory(dirname(path));
}

/** Makes a directory's entries durable. */
export function syncDirectory(path: string): void {
  const directory = fs.openSync(path, 'r');
  try {
    fs.fsyncSync(directory);
  } finally {
    fs.closeSync(directory);
  }
}
