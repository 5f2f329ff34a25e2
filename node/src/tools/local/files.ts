// Atomic writes and reads of small files.
import * as fs from 'node:fs';
import { dirname } from 'node:path';
import { ifMissing } from '../../foundation/base/index.ts';
import { readTextFileSync } from '../../foundation/platform/user-files.ts';
import { syncDirectory, writeAtomically } from '../../foundation/platform/atomic-file.ts';

export { syncDirectory, writeAtomically };

/** For private keys and other owner-only files. */
export const PRIVATE_MODE = 0o600;
export const PUBLIC_MODE = 0o644;

export function readIfThere(path: string): string | undefined {
  try {
    return fs.readFileSync(path, 'utf8');
  } catch (error) {
    return ifMissing(error);
  }
}

/** Renames the files in direct succession, because a key and its certificate must match. */
export function writeChanged(files: readonly [path: string, text: string, mode: number][]): void {
  const changed = files.filter(([path, text]) => readIfThere(path) !== text);
  for (const [path, text, mode] of changed) writeAtomically(`${path}.new`, text, mode);
  for (const [path] of changed) fs.renameSync(`${path}.new`, path);
  for (const directory of new Set(changed.map(([path]) => dirname(path)))) syncDirectory(directory);
}

/** Reads cluster.yaml in any supported encoding. Returns undefined if it does not exist. */
export function readConfigIfThere(path: string): string | undefined {
  try {
    return readTextFileSync(path, 'configuration');
  } catch (error) {
    return ifMissing(error);
  }
}

export function readTail(path: string, bytes: number): string {
  const file = fs.openSync(path, 'r');
  try {
    const { size } = fs.fstatSync(file);
    const length = Math.min(size, bytes);
    const buffer = Buffer.alloc(length);
    const read = fs.readSync(file, buffer, 0, length, size - length);
    return buffer.toString('utf8', 0, read);
  } finally {
    fs.closeSync(file);
  }
}
