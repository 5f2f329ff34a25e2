// An in-memory disk that loses on a crash whatever a real disk may lose. Writes are durable only
// after datasync; creates, renames and removals only after syncDirectory on the parent.
import type { Disk, DiskFile, OpenMode } from '../world.ts';
import type { FailedSync, MemoryInode } from './memory-inode.ts';
import { DiskError, MemoryDirectory, MemoryTree } from './memory-tree.ts';

export { DiskError };

export interface MemoryDiskOptions {
  /** Total capacity. A write that exceeds it fails with ENOSPC. */
  readonly capacityBytes?: number;
  /** Called and awaited before every operation. If it throws, the operation fails. */
  readonly before?: (operation: DiskOperation, path: string) => void | Promise<void>;
  /** What happens to dirty pages when `before` fails a datasync. Default: 'kept'. */
  readonly failedSync?: FailedSync;
}

export type DiskOperation =
  | 'open'
  | 'write'
  | 'truncate'
  | 'datasync'
  | 'rename'
  | 'remove'
  | 'makeDirectory'
  | 'syncDirectory'
  | 'read';

export class MemoryDisk implements Disk {
  options: MemoryDiskOptions;
  openFiles = 0;
  private tree = new MemoryTree();
  private readonly locks = new Set<string>();
  private crashed = false;

  constructor(options: MemoryDiskOptions = {}) {
    this.options = options;
  }

  /**
   * Simulates a power failure and returns the disk after reboot; this instance rejects all further
   * operations. `chance` decides whether each unsynced change survives, is lost or, for file
   * contents, survives in only some 512-byte sectors.
   * @param chance returns a number in [0, 1)
   */
  crash(chance: () => number): MemoryDisk {
    this.crashed = true;
    const after = new MemoryDisk();
    after.tree = this.tree.crash(chance);
    return after;
  }

  /** An independent copy that can be corrupted or crashed separately. */
  clone(): MemoryDisk {
    const copy = new MemoryDisk();
    copy.tree = this.tree.settled();
    return copy;
  }

  /** The file's current content. Modifying it corrupts the file in place. */
  contentOf(path: string): Uint8Array {
    return this.tree.inode(path).view();
  }

  /** Durably replaces the file's content, creating directories as needed. */
  setContent(path: string, content: Uint8Array): void {
    this.tree.put(path, content);
  }

  usedBytes(): number {
    return this.tree.sizeBytes();
  }

  async enter(operation: DiskOperation, path: string): Promise<void> {
    if (this.crashed) throw new DiskError('EIO', path);
    await this.options.before?.(operation, path);
    if (this.crashed) throw new DiskError('EIO', path);
  }

  reserve(moreBytes: number, path: string): void {
    const limit = this.options.capacityBytes;
    if (limit !== undefined && moreBytes > 0 && this.usedBytes() + moreBytes > limit)
      throw new DiskError('ENOSPC', path);
  }

  async open(path: string, mode: OpenMode): Promise<DiskFile> {
    await this.enter('open', path);
    const existing = this.tree.openable(path);
    if (existing === undefined && mode !== 'create') throw new DiskError('ENOENT', path);
    return new MemoryFile(this, path, existing ?? this.tree.create(path), mode !== 'read');
  }

  exists(path: string): Promise<boolean> {
    return Promise.resolve(this.tree.find(path) !== undefined);
  }

  async list(path: string): Promise<string[]> {
    await this.enter('read', path);
    return this.tree.list(path);
  }

  async makeDirectory(path: string): Promise<void> {
    await this.enter('makeDirectory', path);
    this.tree.makeDirectory(path);
  }

  async rename(from: string, to: string): Promise<void> {
    await this.enter('rename', from);
    this.tree.rename(from, to);
  }

  async remove(path: string): Promise<void> {
    await this.enter('remove', path);
    if (this.tree.find(path) instanceof MemoryDirectory) throw new DiskError('EISDIR', path);
    this.tree.remove(path);
  }

  async removeDirectory(path: string): Promise<void> {
    await this.enter('remove', path);
    if (this.tree.find(path) !== undefined) this.tree.remove(path);
  }

  async syncDirectory(path: string): Promise<void> {
    await this.enter('syncDirectory', path);
    this.tree.directory(path).sync();
  }

  async lock(path: string): Promise<{ release(): Promise<void> }> {
    await this.enter('open', path);
    if (this.locks.has(path)) throw new DiskError('EAGAIN', path);
    this.locks.add(path);
    return {
      release: () => {
        this.locks.delete(path);
        return Promise.resolve();
      },
    };
  }
}

class MemoryFile implements DiskFile {
  readonly path: string;
  private readonly disk: MemoryDisk;
  private readonly inode: MemoryInode;
  private readonly writable: boolean;
  private closed = false;

  constructor(disk: MemoryDisk, path: string, inode: MemoryInode, writable: boolean) {
    this.disk = disk;
    this.path = path;
    this.inode = inode;
    this.writable = writable;
    disk.openFiles++;
  }

  size(): number {
    this.assertOpen();
    return this.inode.size;
  }

  readAt(target: Uint8Array, position: number): number {
    this.assertOpen();
    return this.inode.readAt(target, position);
  }

  async readAtAsync(target: Uint8Array, position: number): Promise<number> {
    await this.disk.enter('read', this.path);
    return this.readAt(target, position);
  }

  async writeAt(source: Uint8Array, position: number): Promise<void> {
    await this.writevAt([source], position);
  }

  async writevAt(sources: readonly Uint8Array[], position: number): Promise<void> {
    // Callers must not modify their buffers until this resolves. Copying late exposes those that
    // do.
    await this.disk.enter('write', this.path);
    this.assertWritable();
    let end = position;
    for (const source of sources) end += source.length;
    this.disk.reserve(end - this.inode.size, this.path);
    for (const source of sources) {
      this.inode.write(source, position);
      position += source.length;
    }
  }

  async truncate(size: number): Promise<void> {
    await this.disk.enter('truncate', this.path);
    this.assertWritable();
    this.inode.truncate(size);
  }

  async datasync(): Promise<void> {
    this.assertOpen();
    // Only earlier writes are guaranteed to be durable; concurrent ones may be.
    const mark = this.inode.mark();
    try {
      await this.disk.enter('datasync', this.path);
    } catch (error) {
      this.inode.syncFailed(mark, this.disk.options.failedSync ?? 'kept');
      throw error;
    }
    this.inode.sync();
  }

  close(): Promise<void> {
    if (!this.closed) this.disk.openFiles--;
    this.closed = true;
    return Promise.resolve();
  }

  private assertOpen(): void {
    if (this.closed) throw new DiskError('EBADF', this.path);
  }

  private assertWritable(): void {
    this.assertOpen();
    if (!this.writable) throw new DiskError('EBADF', this.path);
  }
}
