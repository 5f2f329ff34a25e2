// One process's view of a simulated disk.
import type { MemoryInode } from '../../../node/src/foundation/base/testing/memory-inode.ts';
import {
  DiskError,
  MemoryDirectory,
  type MemoryTree,
} from '../../../node/src/foundation/base/testing/memory-tree.ts';
import { CONTENT_PAGE_BYTES } from '../../../node/src/foundation/base/testing/paged-content.ts';
import type { Disk, DiskFile, OpenMode } from '../../../node/src/foundation/base/index.ts';
import type { SimRandom } from '../world/random.ts';
import type { Operation, OperationOwner, OperationQueue } from './operation-queue.ts';

export interface MountParts {
  readonly tree: MemoryTree;
  readonly queue: OperationQueue;
  /** Maps locked paths to their owners. */
  readonly locks: Map<string, MountedDisk>;
  readonly mountPoints: ReadonlySet<string>;
  readonly write: (
    inode: MemoryInode,
    path: string,
    sources: readonly Uint8Array[],
    position: number,
  ) => void;
  readonly sync: (inode: MemoryInode, path: string, mark: number) => void;
}

export class MountedDisk implements Disk {
  readonly owner: OperationOwner = { isAlive: true, inFlight: new Set() };
  private readonly parts: MountParts;

  constructor(parts: MountParts) {
    this.parts = parts;
  }

  async open(path: string, mode: OpenMode): Promise<DiskFile> {
    const { tree } = this.parts;
    const isNew = mode === 'create' && tree.find(path) === undefined;
    const inode = await this.run(isNew ? 'create' : 'open', path, () => {
      const present = tree.openable(path);
      if (present === undefined && mode !== 'create') throw new DiskError('ENOENT', path);
      return present ?? tree.create(path);
    });
    return new SimFile(this, path, inode, mode !== 'read');
  }

  exists(path: string): Promise<boolean> {
    return this.run('exists', path, () => this.parts.tree.find(path) !== undefined);
  }

  list(path: string): Promise<string[]> {
    return this.run('list', path, () => this.parts.tree.list(path));
  }

  /** Like the real disk, syncs the parent of each directory. */
  async makeDirectory(path: string): Promise<void> {
    await this.run('makeDirectory', path, () => this.parts.tree.makeDirectory(path));
    const names = path.split('/').filter((name) => name !== '');
    while (names.pop() !== undefined) await this.syncDirectory(names.join('/'));
  }

  rename(from: string, to: string): Promise<void> {
    return this.run('rename', `${from} ${to}`, () => this.parts.tree.rename(from, to));
  }

  remove(path: string): Promise<void> {
    const { tree } = this.parts;
    return this.run('remove', path, () => {
      if (tree.find(path) instanceof MemoryDirectory) throw new DiskError('EISDIR', path);
      tree.remove(path);
    });
  }

  /** Removes one file at a time, like rm. */
  async removeDirectory(path: string): Promise<void> {
    const { tree } = this.parts;
    if (!(await this.exists(path))) return;
    for (const name of await this.list(path)) {
      const inner = `${path}/${name}`;
      if (tree.find(inner) instanceof MemoryDirectory) await this.removeDirectory(inner);
      else await this.remove(inner);
    }
    await this.run('remove', path, () => tree.remove(path));
  }

  isMountPoint(path: string): boolean {
    return this.parts.mountPoints.has(path);
  }

  syncDirectory(path: string): Promise<void> {
    return this.run('syncDirectory', path, () => this.parts.tree.directory(path).sync());
  }

  async lock(path: string): Promise<{ release(): Promise<void> }> {
    const { locks } = this.parts;
    await this.run('lock', path, () => {
      if (locks.has(path)) throw new DiskError('EAGAIN', path);
      locks.set(path, this);
    });
    return {
      release: () => {
        if (locks.get(path) === this) locks.delete(path);
        return Promise.resolve();
      },
    };
  }

  run<T>(
    kind: Operation<T>['kind'],
    path: string,
    apply: () => T,
    sizeBytes = 0,
    applyPart?: (random: SimRandom) => void,
  ): Promise<T> {
    return this.parts.queue.start(this.owner, { kind, path, sizeBytes, apply, applyPart });
  }

  write(
    inode: MemoryInode,
    path: string,
    sources: readonly Uint8Array[],
    position: number,
  ): Promise<void> {
    const sizeBytes = lengthOf(sources);
    const applyPart = (random: SimRandom): void => {
      const end = pageEndWithin(position, position + sizeBytes, random);
      writeUntil(inode, sources, position, end);
    };
    // Callers must not modify their buffers until then. Reading late exposes those that do.
    const apply = (): void => this.parts.write(inode, path, sources, position);
    return this.run('write', path, apply, sizeBytes, applyPart);
  }

  sync(inode: MemoryInode, path: string): Promise<void> {
    // Only earlier writes are guaranteed to be durable.
    const mark = inode.mark();
    return this.run('datasync', path, () => this.parts.sync(inode, path, mark));
  }
}

class SimFile implements DiskFile {
  readonly path: string;
  private readonly disk: MountedDisk;
  private readonly inode: MemoryInode;
  private readonly writable: boolean;
  private closed = false;

  constructor(disk: MountedDisk, path: string, inode: MemoryInode, writable: boolean) {
    this.disk = disk;
    this.path = path;
    this.inode = inode;
    this.writable = writable;
  }

  size(): number {
    return this.inode.size;
  }

  readAt(target: Uint8Array, position: number): number {
    if (this.closed) throw new DiskError('EBADF', this.path);
    return this.inode.readAt(target, position);
  }

  readAtAsync(target: Uint8Array, position: number): Promise<number> {
    const apply = (): number => this.readAt(target, position);
    return this.disk.run('read', this.path, apply, target.length);
  }

  writeAt(source: Uint8Array, position: number): Promise<void> {
    return this.writevAt([source], position);
  }

  async writevAt(sources: readonly Uint8Array[], position: number): Promise<void> {
    this.assertWritable();
    await this.disk.write(this.inode, this.path, sources, position);
  }

  async truncate(size: number): Promise<void> {
    this.assertWritable();
    await this.disk.run('truncate', this.path, () => this.inode.truncate(size), size);
  }

  async datasync(): Promise<void> {
    if (this.closed) throw new DiskError('EBADF', this.path);
    await this.disk.sync(this.inode, this.path);
  }

  close(): Promise<void> {
    this.closed = true;
    return this.disk.owner.isAlive ? Promise.resolve() : new Promise(() => {});
  }

  private assertWritable(): void {
    if (this.closed || !this.writable) throw new DiskError('EBADF', this.path);
  }
}

export function lengthOf(sources: readonly Uint8Array[]): number {
  let length = 0;
  for (const source of sources) length += source.length;
  return length;
}

/** Writes the part of `sources` before `end`. */
export function writeUntil(
  inode: MemoryInode,
  sources: readonly Uint8Array[],
  position: number,
  end: number,
): void {
  for (const source of sources) {
    if (position >= end) return;
    inode.write(
      position + source.length <= end ? source : source.subarray(0, end - position),
      position,
    );
    position += source.length;
  }
}

/**
 * A point at which a write to [position, end) can be interrupted: a page boundary, because the
 * cache takes each page atomically. A power failure may still tear a single page.
 */
export function pageEndWithin(position: number, end: number, random: SimRandom): number {
  const first = Math.floor(position / CONTENT_PAGE_BYTES) + 1;
  const last = Math.ceil(end / CONTENT_PAGE_BYTES) - 1;
  return last < first ? end : random.between(first, last + 1) * CONTENT_PAGE_BYTES;
}
