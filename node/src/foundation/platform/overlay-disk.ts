// A writable view of a large file, which is neither copied nor changed. The view is a sparse file
// with the blocks that were written. VIEW.blocks has one byte for each block, which is 1 if the
// view has it, and VIEW.base names the original. All state is in these files, so another process
// can open the view.
import * as fs from 'node:fs';
import { resolve } from 'node:path';
import type { DiskFile, OpenMode } from '../base/world.ts';
import { UnsyncedDisk } from './real-disk.ts';
import { RealFile } from './real-file.ts';

const BLOCK_BYTES = 4096;

interface Base {
  readonly path: string;
  /** The view ignores the rest of the file. */
  readonly bytes: number;
  readonly version: string;
}

/** A part of a buffer that one of the two files fills. */
interface Run {
  readonly file: DiskFile;
  readonly target: Uint8Array;
  readonly position: number;
}

const versionOf = ({ ino, size, mtimeMs }: fs.Stats): string => `${ino} ${size} ${mtimeMs}`;

/** Stays readable if it is moved or deleted. */
class Original extends RealFile {
  readonly base: Base;
  private readonly stat: () => fs.Stats;

  constructor(base: Base) {
    const descriptor = fs.openSync(base.path, 'r');
    super(base.path, descriptor);
    this.base = base;
    this.stat = () => fs.fstatSync(descriptor);
  }

  /** Call after a read, which could otherwise return a mix of two snapshots. */
  requireUnchanged(): void {
    if (versionOf(this.stat()) !== this.base.version)
      throw new Error(`${this.path} has changed since it was opened. Open it again`);
  }
}

/** Creates a view of the first `bytes` of `original`, which only an OverlayDisk can open. */
export function createView(original: string, bytes: number, view: string): void {
  const version = versionOf(fs.statSync(original));
  const base: Base = { path: resolve(original), bytes, version };
  const options = { mode: 0o600, flag: 'wx' };
  fs.writeFileSync(`${view}.base`, JSON.stringify(base), options);
  fs.writeFileSync(`${view}.blocks`, '', options);
  fs.writeFileSync(view, '', options);
  fs.truncateSync(view, bytes);
}

export class OverlayDisk extends UnsyncedDisk {
  override async open(path: string, mode: OpenMode): Promise<DiskFile> {
    if (!(await this.exists(`${path}.base`))) return super.open(path, mode);
    const original = new Original(JSON.parse(fs.readFileSync(`${path}.base`, 'utf8')) as Base);
    const blocks = await super.open(`${path}.blocks`, 'create');
    return new OverlayFile(await super.open(path, mode), blocks, original);
  }

  /** A file that replaces a view is complete. */
  override async rename(from: string, to: string): Promise<void> {
    await super.rename(from, to);
    fs.rmSync(`${to}.base`, { force: true });
  }
}

class OverlayFile implements DiskFile {
  readonly path: string;
  private readonly own: DiskFile;
  private readonly blocks: DiskFile;
  private readonly original: Original;
  private lastChange: Promise<unknown> = Promise.resolve();

  constructor(own: DiskFile, blocks: DiskFile, original: Original) {
    this.path = own.path;
    this.own = own;
    this.blocks = blocks;
    this.original = original;
  }

  size(): number {
    return this.own.size();
  }

  readAt(target: Uint8Array, position: number): number {
    let count = 0;
    for (const run of this.runsOf(target, position))
      count += run.file.readAt(run.target, run.position);
    this.original.requireUnchanged();
    return count;
  }

  async readAtAsync(target: Uint8Array, position: number): Promise<number> {
    let count = 0;
    for (const run of this.runsOf(target, position))
      count += await run.file.readAtAsync(run.target, run.position);
    this.original.requireUnchanged();
    return count;
  }

  writeAt(source: Uint8Array, position: number): Promise<void> {
    return this.writevAt([source], position);
  }

  writevAt(sources: readonly Uint8Array[], position: number): Promise<void> {
    const end = sources.reduce((sum, source) => sum + source.length, position);
    return this.change(position, end, () => this.own.writevAt(sources, position));
  }

  truncate(size: number): Promise<void> {
    // What is cut off must not return if the file grows again.
    const end = Math.max(size, this.original.base.bytes);
    return this.change(size, end, () => this.own.truncate(size));
  }

  datasync(): Promise<void> {
    return this.own.datasync();
  }

  async close(): Promise<void> {
    await Promise.all([this.own.close(), this.blocks.close(), this.original.close()]);
  }

  private runsOf(target: Uint8Array, position: number): Run[] {
    const end = position + target.length;
    const first = Math.floor(position / BLOCK_BYTES);
    const isOwn = new Uint8Array(Math.ceil(end / BLOCK_BYTES) - first);
    this.blocks.readAt(isOwn, first);
    const runs: Run[] = [];
    let start = position;
    const addRun = (file: DiskFile, to: number): void => {
      const part = target.subarray(start - position, to - position);
      runs.push({ file, target: part, position: start });
      start = to;
    };
    const baseEnd = Math.min(end, this.original.base.bytes);
    while (start < baseEnd) {
      const block = Math.floor(start / BLOCK_BYTES) - first;
      const next = isOwn.indexOf(isOwn[block] ? 0 : 1, block);
      const to = next < 0 ? baseEnd : Math.min(baseEnd, (first + next) * BLOCK_BYTES);
      addRun(isOwn[block] ? this.own : this.original, to);
    }
    if (start < end) addRun(this.own, end);
    return runs;
  }

  /** Changes run one at a time, because two of them can share a block. */
  private change(start: number, end: number, apply: () => Promise<void>): Promise<void> {
    const done = this.lastChange.then(async () => {
      if (start < end) await Promise.all([this.copyBlockAt(start), this.copyBlockAt(end)]);
      await apply();
      const first = Math.floor(start / BLOCK_BYTES);
      const count = start < end ? Math.ceil(end / BLOCK_BYTES) - first : 0;
      await this.blocks.writeAt(new Uint8Array(count).fill(1), first);
    });
    this.lastChange = done.catch(() => {});
    return done;
  }

  /** A change that begins or ends within a block keeps the rest of it. */
  private async copyBlockAt(position: number): Promise<void> {
    const start = position - (position % BLOCK_BYTES);
    const [run] = this.runsOf(new Uint8Array(BLOCK_BYTES), start);
    if (start === position || run?.file !== this.original) return;
    this.readAt(run.target, start);
    await this.own.writeAt(run.target, start);
  }
}
