// Files stored next to a data directory: the data generation, a staged restore, and old data that a
// restore replaced.
//
//   /var/lib/binnacle/data          →  generation   staged-7   staged.json   old-2026…
//   .binnacle/members/m1            →  m1.generation   m1.staged-7   m1.staged.json   m1.old-2026…
//
// Nothing next to a mount point is on its volume, so there the files are stored next to `member`.
import { existsSync, lstatSync, readFileSync, realpathSync } from 'node:fs';
import { readFile, readdir, rm } from 'node:fs/promises';
import { basename, dirname, join, resolve } from 'node:path';
import { ifMissing } from '../../base/index.ts';
import { RealDisk } from '../../platform/real-disk.ts';
import { writeSmallFile } from '../../integrity/history/small-file.ts';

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
}

const FIRST_GENERATION = 1;

export function siblingPaths(dataDir: string): SiblingPaths {
  const path = resolve(dataDir);
  const isInside = isMountPoint(path);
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
  };
}

const MOUNTS = '/proc/self/mountinfo';

/** False for a symbolic link to a mount point. */
export function isMountPoint(directory: string): boolean {
  if (!existsSync(directory) || lstatSync(directory).isSymbolicLink()) return false;
  const path = realpathSync(directory);
  if (lstatSync(path).dev !== lstatSync(dirname(path)).dev) return true;
  // A bind mount has the same device as its parent. Linux lists all mounts, with the path in the
  // fifth field.
  const mounts = existsSync(MOUNTS) ? readFileSync(MOUNTS, 'utf8') : '';
  return mounts.split('\n').some((line) => line.split(' ')[4] === path);
}

/**
 * Each restore of the whole cluster increments the generation. Data from an older generation
 * belongs to an abandoned history.
 */
export async function readGeneration(dataDir: string): Promise<number> {
  const text = await readIfExists(siblingPaths(dataDir).generation);
  const generation = Number(text?.trim() ?? FIRST_GENERATION);
  return Number.isSafeInteger(generation) && generation > 0 ? generation : FIRST_GENERATION;
}

/** The write is durable on return. */
export function writeGeneration(dataDir: string, generation: number): Promise<void> {
  return writeAtomically(siblingPaths(dataDir).generation, `${generation}\n`);
}

/** Lists staged data directories. The pattern excludes directories that the operator created. */
export function stagedDirectories(dataDir: string): Promise<string[]> {
  return siblingsWith(siblingPaths(dataDir).stagedPrefix, /^\d+$/);
}

/** Lists old data directories, newest last. */
export function oldDirectories(dataDir: string): Promise<string[]> {
  return siblingsWith(siblingPaths(dataDir).oldPrefix, /^\d{4}-\d\d-\d\d(T[\d.-]+Z)?$/);
}

async function siblingsWith(prefix: string, rest: RegExp): Promise<string[]> {
  const directory = dirname(prefix);
  const names = await readdir(directory);
  return names
    .map((name) => join(directory, name))
    .filter((path) => path.startsWith(prefix) && rest.test(path.slice(prefix.length)))
    .sort();
}

/** Removes all old data directories except the newest. */
export async function removeOldData(dataDir: string): Promise<void> {
  const old = await oldDirectories(dataDir);
  for (const path of old.slice(0, -1)) await rm(path, { recursive: true, force: true });
}

export const readIfExists = (path: string): Promise<string | undefined> =>
  readFile(path, 'utf8').catch(ifMissing);

/** Replaces a small file atomically and durably. */
export const writeAtomically = (path: string, content: string): Promise<void> =>
  writeSmallFile(new RealDisk(), path, Buffer.from(content));
