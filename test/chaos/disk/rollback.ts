// Simulates a power failure from an undo log: synced changes survive, along with an arbitrary
// subset of the rest.
import {
  closeSync,
  fstatSync,
  ftruncateSync,
  lstatSync,
  mkdirSync,
  openSync,
  readdirSync,
  readSync,
  renameSync,
  writeSync,
} from 'node:fs';
import { join } from 'node:path';
import { judge, ownersOf, RecordKind, type Change, type UndoRecord } from './undo-log.ts';

const SECTOR_BYTES = 512;

/** Decides which unsynced changes survive. */
export interface Survival {
  /** Whether one sector of an unsynced write, or one unsynced size change, survives. */
  sector(): boolean;
  /** How many of a directory's unsynced changes survive, oldest first: a number in [0, count]. */
  names(count: number): number;
}

export const NOTHING_SURVIVES: Survival = { sector: () => false, names: () => 0 };
export const ALL_SURVIVES: Survival = { sector: () => true, names: (count) => count };

export interface Losses {
  /** Number of unsynced content and name changes. */
  unsynced: number;
  /** Number of writes that lost at least one sector. */
  writes: number;
  names: number;
}

/**
 * Rewrites the files under `root` to a possible state after a power failure. `grave` holds the
 * unlinked files.
 */
export function powerFailure(
  root: string,
  grave: string,
  records: readonly UndoRecord[],
  survival: Survival,
): Losses {
  const changes = judge(records);
  const unsynced = changes.filter(({ isSafe }) => !isSafe).length;
  const losses = { unsynced, writes: 0, names: 0 };
  const byFile = Map.groupBy(
    changes.filter(({ record }) => record.kind <= RecordKind.Truncate),
    ({ record }) => record.inode,
  );
  const paths = pathsOf(root, grave);
  for (const [inode, contents] of byFile) {
    const path = paths.get(inode);
    if (path === undefined) throw new Error(`the file of inode ${inode} is gone`);
    losses.writes += rewrite(path, contents, survival);
  }
  const lost = lostNames(
    changes.filter(({ record }) => record.kind > RecordKind.FailedSync),
    survival,
  );
  const names = new NameUndo(root, grave);
  for (const record of lost.toReversed()) names.undo(record);
  losses.names = lost.length;
  return losses;
}

/**
 * Rolls a file back to before its first unsynced change, then replays the surviving ones. Returns
 * the number of lost writes.
 */
function rewrite(path: string, contents: readonly Change[], survival: Survival): number {
  const firstUnsafe = contents.findIndex((change) => !change.isSafe);
  if (firstUnsafe < 0) return 0;
  const open = contents.slice(firstUnsafe);
  const file = openSync(path, 'r+');
  try {
    const written: Buffer[] = [];
    for (let index = open.length - 1; index >= 0; index--) {
      const { record } = open[index]!;
      written[index] = sectorsOf(file, record);
      undo(file, record);
    }
    let lost = 0;
    open.forEach((change, index) => {
      if (!repeat(file, change, written[index]!, survival)) lost++;
    });
    return lost;
  } finally {
    closeSync(file);
  }
}

function undo(file: number, { kind, first, second, third, data }: UndoRecord): void {
  if (kind !== RecordKind.Truncate) {
    const before = Buffer.alloc(Math.max(0, Math.min(second, third - first)));
    data.copy(before);
    writeSync(file, before, 0, before.length, first);
  }
  ftruncateSync(file, third);
}

/** Returns false if any part of the change is lost. */
function repeat(
  file: number,
  { record, isSafe }: Change,
  written: Buffer,
  survival: Survival,
): boolean {
  if (record.kind === RecordKind.Cut) return true;
  if (record.kind === RecordKind.Truncate) {
    const survives = isSafe || survival.sector();
    if (survives) ftruncateSync(file, record.first);
    return survives;
  }
  let whole = true;
  const from = record.first - (record.first % SECTOR_BYTES);
  for (let at = 0; at < written.length; at += SECTOR_BYTES) {
    if (isSafe || survival.sector()) putSector(file, from + at, written.subarray(at));
    else whole = false;
  }
  return whole;
}

/** Writes a whole sector, padded with zeros if the file was shorter at the time. */
function putSector(file: number, position: number, bytes: Buffer): void {
  const rest = fstatSync(file).size - position;
  const length = Math.min(SECTOR_BYTES, Math.max(bytes.length, rest));
  const sector = Buffer.alloc(length);
  bytes.copy(sector, 0, 0, length);
  writeSync(file, sector, 0, length, position);
}

/**
 * Reads the full sectors of a write immediately after it, because a disk never stores partial
 * sectors.
 */
function sectorsOf(file: number, { kind, first, second }: UndoRecord): Buffer {
  if (kind !== RecordKind.Write) return Buffer.alloc(0);
  const from = first - (first % SECTOR_BYTES);
  const end = Math.ceil((first + second) / SECTOR_BYTES) * SECTOR_BYTES;
  const bytes = Buffer.alloc(Math.max(0, Math.min(end, fstatSync(file).size) - from));
  readSync(file, bytes, 0, bytes.length, from);
  return bytes;
}

/**
 * Returns the lost name changes in order. In each directory, the surviving changes form a prefix.
 */
function lostNames(changes: readonly Change[], survival: Survival): UndoRecord[] {
  const lastSafe = new Map<number, number>();
  // Iterate backwards: whatever a synced change depends on is durable too, in both directories of a
  // rename.
  for (let index = changes.length - 1; index >= 0; index--) {
    const { record, isSafe } = changes[index]!;
    const owners = ownersOf(record);
    const covered = isSafe || owners.some((owner) => index < (lastSafe.get(owner) ?? -1));
    if (covered) {
      for (const owner of owners) lastSafe.set(owner, Math.max(index, lastSafe.get(owner) ?? -1));
    }
  }
  const open = new Map<number, number[]>();
  changes.forEach(({ record }, index) => {
    for (const owner of ownersOf(record)) {
      if (index <= (lastSafe.get(owner) ?? -1)) continue;
      const list = open.get(owner);
      if (list === undefined) open.set(owner, [index]);
      else list.push(index);
    }
  });
  /** The first lost change of each directory. */
  const firstLost = new Map<number, number>();
  for (const [owner, indexes] of open) {
    firstLost.set(owner, indexes[survival.names(indexes.length)] ?? Infinity);
  }
  return changes.flatMap(({ record }, index) => {
    const owners = ownersOf(record);
    if (!owners.some((owner) => index >= (firstLost.get(owner) ?? Infinity))) return [];
    for (const owner of owners)
      firstLost.set(owner, Math.min(index, firstLost.get(owner) ?? index));
    return [record];
  });
}

/**
 * Undoes name changes, latest first. Directories are tracked by inode, because they may have moved.
 */
class NameUndo {
  readonly #root: string;
  readonly #grave: string;
  readonly #remade = new Map<number, number>();
  #discarded = 0;

  constructor(root: string, grave: string) {
    this.#root = root;
    this.#grave = grave;
  }

  undo(record: UndoRecord): void {
    const { kind, directory, inode, first, second, name, other } = record;
    const at = this.#pathOf(directory);
    if (at === undefined) throw new Error(`the directory of ${name} is gone`);
    const path = join(at, name);
    switch (kind) {
      case RecordKind.Create:
      case RecordKind.Make:
        if (inodeAt(path) === this.#now(inode)) renameSync(path, this.#discard());
        return;
      case RecordKind.Unlink:
        if (inodeAt(path) === undefined) renameSync(join(this.#grave, String(first)), path);
        return;
      case RecordKind.RemoveDirectory:
        if (inodeAt(path) !== undefined) return;
        mkdirSync(path);
        this.#remade.set(inode, lstatSync(path).ino);
        return;
      case RecordKind.Rename: {
        const target = join(this.#pathOf(second) ?? '', other);
        // The process was killed before making this change.
        if (inodeAt(target) !== this.#now(inode)) return;
        renameSync(target, path);
        if (first > 0) renameSync(join(this.#grave, String(first)), target);
        return;
      }
      default:
        throw new Error(`not a change of names: ${kind}`);
    }
  }

  #now(inode: number): number {
    return this.#remade.get(inode) ?? inode;
  }

  #discard(): string {
    return join(this.#grave, `lost-${++this.#discarded}`);
  }

  #pathOf(inode: number): string | undefined {
    return pathsOf(this.#root, this.#grave).get(this.#now(inode));
  }
}

function inodeAt(path: string): number | undefined {
  return lstatSync(path, { throwIfNoEntry: false })?.ino;
}

/** The path of each inode. Unlinked ones are in the grave directory. */
function pathsOf(root: string, grave: string): Map<number, string> {
  const paths = new Map<number, string>();
  for (const start of [grave, root]) {
    paths.set(lstatSync(start).ino, start);
    for (const name of readdirSync(start, { recursive: true, encoding: 'utf8' })) {
      const path = join(start, name);
      paths.set(lstatSync(path).ino, path);
    }
  }
  return paths;
}
