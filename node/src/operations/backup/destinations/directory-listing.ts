// Lists a directory in name order with bounded memory. A file system returns names in any order, so
// each pass over the directory keeps only the next batch of them.
import { lstat, opendir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { codeOf } from '../../../foundation/base/index.ts';
import { isArchiveObject } from '../archive/names.ts';
import type { Listing, StoredObject } from './destination.ts';
import { backupOf } from '../manifest.ts';

const BATCH_NAMES = 100_000;
const PARALLEL_STATS = 64;

interface Batch {
  readonly after: string;
  /** Sorted. */
  readonly names: readonly string[];
  readonly isLast: boolean;
}

/** Rejects with the file system's errors. */
export function directoryListing(
  directory: string,
  isListed: (name: string) => boolean,
  batchNames = BATCH_NAMES,
): Listing {
  let batch: Batch | undefined;
  return async (after, limit) => {
    const objects: StoredObject[] = [];
    for (let last = after; objects.length < limit;) {
      if (batch === undefined || !covers(batch, last))
        batch = await readBatch(directory, isListed, last, batchNames);
      const at = indexAfter(batch.names, last);
      const names = batch.names.slice(at, at + Math.min(limit - objects.length, PARALLEL_STATS));
      if (names.length === 0) break;
      objects.push(...(await Promise.all(names.map((name) => describe(directory, name)))).flat());
      last = names.at(-1)!;
    }
    return objects;
  };
}

function covers({ after, names, isLast }: Batch, name: string): boolean {
  return after <= name && (isLast || name < names.at(-1)!);
}

async function readBatch(
  directory: string,
  isListed: (name: string) => boolean,
  after: string,
  count: number,
): Promise<Batch> {
  const names: string[] = [];
  let highest: string | undefined;
  const trim = (): void => {
    if (names.sort().length <= count) return;
    names.length = count;
    highest = names.at(-1);
  };
  for await (const { name } of await opendir(directory, { bufferSize: 4096 })) {
    if (name <= after || (highest !== undefined && name > highest) || !isListed(name)) continue;
    if (names.push(name) >= count * 1.5) trim();
  }
  trim();
  return { after, names, isLast: highest === undefined };
}

function indexAfter(names: readonly string[], name: string): number {
  let low = 0;
  let high = names.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (names[middle]! <= name) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** Empty if the name is not that of a file, or has been deleted since the pass. */
async function describe(directory: string, name: string): Promise<StoredObject[]> {
  const path = join(directory, name);
  try {
    const found = await stat(path);
    return found.isFile() ? [{ name, bytes: found.size, modifiedAtMs: found.mtimeMs }] : [];
  } catch (error) {
    // Other programs may share the directory.
    if (backupOf(name) === undefined && !isArchiveObject(name)) return [];
    if (codeOf(error) !== 'ENOENT') throw error;
    const link = await lstat(path).catch(() => undefined);
    if (link?.isSymbolicLink() !== true) return [];
    throw new Error(`${name} links to a file that does not exist`, { cause: error });
  }
}
