// Atomic writes and reads of small files.
import * as fs from 'node:fs';
import { ifMissing } from '../base/index.ts';
import { readTextFileSync } from '../platform/user-files.ts';

export { syncDirectory, writeAtomically } from '../platform/atomic-file.ts';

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
