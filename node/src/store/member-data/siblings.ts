// Files stored next to a data directory: the data generation, a staged restore, and old data that a
// restore replaced.
//
//   /var/lib/binnacle/data          →  generation   staged-7   staged.json   old-2026…
//   .binnacle/members/m1            →  m1.generation   m1.staged-7   m1.staged.json   m1.old-2026…
//
// Nothing next to a mount point is on its volume, so there the files are stored next to `member`.
import { basename, dirname, join, resolve } from 'node:path';
import { ifMissing, textFromUtf8, utf8FromText, type Disk } from '../../foundation/base/index.ts';
import { readSmallFile, writeSmallFile } from '../integrity/history/small-file.ts';

export interface SiblingPaths {
  /** The parent directory of all these paths. */
  readonly directory: string;
  /** The data directory is a mount point, and contains all these paths. */
  readonly isInside: boolean;
  readonly generation: string;
  /** The file that describes the staged restore and whether it is committed. */
  readonly marker: string;
  /** Path prefix of staged data directories. */
  readonly stagedPrefix: string;
  /** Path prefix of old data directories. A timestamp follows, so the newest sorts last. */
  readonly oldPrefix: string;
  /** The copy of a standby's member. */
  readonly standby: string;
}

const FIRST_GENERATION = 1;

export function siblingPaths(disk: Disk, dataDir: string): SiblingPaths {
  const path = resolve(dataDir);
  const isInside = disk.isMountPoint?.(path) === true;
  const directory = isInside ? path : dirname(path);
  // A member with its own parent directory needs no prefix. Members that share one use their names.
  const prefix = isInside || basename(path) === 'data' ? join(directory, '/') : `${path}.`;
  return {
    directory,
    isInside,
    generation: `${prefix}generation`,
    marker: `${prefix}staged.json`,
    stagedPrefix: `${prefix}staged-`,
    oldPrefix: `${prefix}old-`,
    standby: `${prefix}standby`,
  };
}

/**
 * Each restore of the whole cluster increments the generation. Data from an older generation
 * belongs to an abandoned history.
 */
export async function readGeneration(disk: Disk, dataDir: string): Promise<number> {
  const text = await readIfExists(disk, siblingPaths(disk, dataDir).generation);
  const generation = Number(text?.trim() ?? FIRST_GENERATION);
  return Number.isSafeInteger(generation) && generation > 0 ? generation : FIRST_GENERATION;
}

/** The write is durable on return. */
export function writeGeneration(disk: Disk, dataDir: string, generation: number): Promise<void> {
  return writeAtomically(disk, siblingPaths(disk, dataDir).generation, `${generation}\n`);
}

/** Lists staged data directories. The pattern excludes directories that the operator created. */
export function stagedDirectories(disk: Disk, dataDir: string): Promise<string[]> {
  return siblingsWith(disk, siblingPaths(disk, dataDir).stagedPrefix, /^\d+$/);
}

/** Lists old data directories, newest last. */
export function oldDirectories(disk: Disk, dataDir: string): Promise<string[]> {
  return siblingsWith(disk, siblingPaths(disk, dataDir).oldPrefix, /^\d{4}-\d\d-\d\d(T[\d.-]+Z)?$/);
}

async function siblingsWith(disk: Disk, prefix: string, rest: RegExp): Promise<string[]> {
  const directory = dirname(prefix);
  const names = await disk.list(directory);
  return names
    .map((name) => join(directory, name))
    .filter((path) => path.startsWith(prefix) && rest.test(path.slice(prefix.length)))
    .sort();
}

/** In an old data directory: the cluster has every write that was committed in it. */
const SUPERSEDED = 'superseded';

export const markSuperseded = (disk: Disk, oldDirectory: string): Promise<void> =>
  writeAtomically(disk, join(oldDirectory, SUPERSEDED), '');

/**
 * Removes superseded old data directories, except for the newest directory. Any other may hold the
 * only copy of some writes, so only a person deletes it.
 */
export async function removeOldData(disk: Disk, dataDir: string): Promise<void> {
  const old = await oldDirectories(disk, dataDir);
  for (const path of old.slice(0, -1))
    if (await disk.exists(join(path, SUPERSEDED))) await disk.removeDirectory(path);
}

export async function readIfExists(disk: Disk, path: string): Promise<string | undefined> {
  // Another process may remove the file after its existence was checked.
  const bytes = await readSmallFile(disk, path).catch(ifMissing);
  return bytes && textFromUtf8(bytes);
}

/** Replaces a small file atomically and durably. */
export const writeAtomically = (disk: Disk, path: string, content: string): Promise<void> =>
  writeSmallFile(disk, path, utf8FromText(content));
