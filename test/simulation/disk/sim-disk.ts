// The disk of a simulated machine. It outlives processes, and a power failure loses what it would
// on a real disk: unsynced content, entirely or by sector, and unsynced directory changes.
import { CONTENT_PAGE_BYTES } from '../../../node/src/foundation/base/testing/paged-content.ts';
import {
  MemoryInode,
  type FailedSync,
} from '../../../node/src/foundation/base/testing/memory-inode.ts';
import { DiskError, MemoryTree } from '../../../node/src/foundation/base/testing/memory-tree.ts';
import type { Disk } from '../../../node/src/foundation/base/index.ts';
import type { SimRandom } from '../world/random.ts';
import { corrupt, type CorruptKind, type CorruptPlace } from './corruption.ts';
import { DiskImage } from './disk-image.ts';
import { MountedDisk, lengthOf, pageEndWithin, writeUntil } from './mounted-disk.ts';
import {
  OperationQueue,
  type CrashMoment,
  type DiskCounters,
  type OperationQueueParts,
} from './operation-queue.ts';

export type { CorruptKind, CorruptPlace } from './corruption.ts';
export type { CrashMoment, DiskCounters, DiskRates } from './operation-queue.ts';
export { DiskImage } from './disk-image.ts';
export { DiskError };

/** A process's view of the disk. */
export interface Mount {
  readonly disk: Disk;
  /**
   * Call when the process exits. Releases its locks; its operations never settle and nothing more
   * is written.
   */
  end(): void;
}

const FAILED_SYNCS: readonly FailedSync[] = ['kept', 'dropped', 'reverted'];

export class SimDisk {
  readonly name: string;
  readonly mountPoints = new Set<string>();
  private readonly queue: OperationQueue;
  private readonly crashes: SimRandom;
  private readonly failures: SimRandom;
  private tree = new MemoryTree();
  private readonly mounts = new Set<MountedDisk>();
  private readonly locks = new Map<string, MountedDisk>();
  private readonly failing: { operation: 'datasync' | 'write'; code: 'EIO' }[] = [];
  private capacityBytes: number | undefined;
  /** The end of the last stall. A disk that is full or fails stops its process instead. */
  stalledUntilMs = 0;

  constructor(parts: OperationQueueParts) {
    this.name = parts.name;
    this.queue = new OperationQueue(parts);
    this.crashes = parts.random.fork('power');
    this.failures = parts.random.fork('failures');
  }

  get counters(): Readonly<DiskCounters> {
    return this.queue.counters;
  }

  mount(): Mount {
    const { tree, queue, locks, mountPoints } = this;
    const mounted: MountedDisk = new MountedDisk({
      tree,
      queue,
      locks,
      mountPoints,
      write: (inode, path, sources, position) => this.write(inode, path, sources, position),
      sync: (inode, path, mark) => this.sync(inode, path, mark),
    });
    this.mounts.add(mounted);
    return { disk: mounted, end: () => this.end(mounted) };
  }

  /** The process was killed but the machine is up, so the page cache survives. */
  killed(): void {
    for (const mounted of [...this.mounts]) this.end(mounted);
  }

  /**
   * The machine lost power. Unsynced content survives, is lost, or survives in some 512-byte
   * sectors. A prefix of each directory's changes survives.
   */
  powerFailed(): void {
    this.killed();
    this.tree = this.tree.crash(() => this.crashes.fraction());
  }

  /**
   * Crashes the process at the nth mutating operation from now: before it, after it or, for writes,
   * halfway through. The mount ends, the operation never settles, and `onCrash` must call killed()
   * or powerFailed(). Reads and paths that `counts` excludes are not counted. A later call replaces
   * an earlier one.
   */
  crashAt(
    operations: number,
    onCrash: () => void,
    moment?: CrashMoment,
    counts?: (path: string) => boolean,
  ): void {
    const crashed = (): void => {
      this.dropEnded();
      onCrash();
    };
    this.queue.crashAt(operations, crashed, moment, counts);
  }

  /** Cancels `crashAt`. */
  forgetCrash(): void {
    this.queue.forgetCrash();
  }

  /** Called before each mutating operation, which allows an image of every intermediate state. */
  observe(beforeChange: (kind: string, path: string) => void): void {
    this.queue.onChange = beforeChange;
  }

  /** A copy-on-write image of the disk that preserves which data is unsynced. */
  image(): DiskImage {
    return new DiskImage(this.tree.fork());
  }

  /** Rolls the disk back to an image. Ends all mounts. */
  restore(image: DiskImage): void {
    this.killed();
    this.tree = image.tree.fork();
  }

  /** Replaces the disk with an empty one. Ends all mounts. */
  wipe(): void {
    this.killed();
    this.tree = new MemoryTree();
  }

  /**
   * Corrupts a file on both the medium and the page cache, ideally while it is not open. Returns a
   * description, or undefined if there was nothing to corrupt.
   */
  corrupt(kind: CorruptKind, where: CorruptPlace, random: SimRandom): string | undefined {
    return corrupt(this.tree, kind, where, random);
  }

  /** Changes bytes on both the medium and the page cache. */
  overwrite(path: string, position: number, bytes: Uint8Array): void {
    this.tree.inode(path).damage((content) => content.write(bytes, position));
  }

  /**
   * Fails the next datasync or write. After a failed datasync, pages stay dirty, are dropped or are
   * reverted, as in real kernels, and a later sync succeeds. A failed write may be partly applied.
   */
  failNext(operation: 'datasync' | 'write', code: 'EIO'): void {
    this.failing.push({ operation, code });
  }

  /** Sets the total capacity; undefined for no limit. */
  setCapacity(bytes: number | undefined): void {
    this.capacityBytes = bytes;
  }

  /** Delays operations on paths that contain `part` until that time, except synchronous reads. */
  stall(untilMs: number, part = ''): void {
    this.queue.stall(untilMs, part);
    this.stalledUntilMs = Math.max(this.stalledUntilMs, untilMs);
  }

  delaySyncs(delayMs: number): void {
    this.queue.syncDelayMs = delayMs;
  }

  limitThroughput(bytesPerMs: number): void {
    this.queue.bytesPerMs = bytesPerMs;
  }

  /** Current disk usage, excluding holes. */
  get usedBytes(): number {
    return this.tree.allocatedBytes();
  }

  /** Paths of all files, in order. */
  paths(): string[] {
    return this.tree.files().map(({ path }) => path);
  }

  has(path: string): boolean {
    return this.paths().some((one) => path.endsWith(one));
  }

  /** A copy of the file's current content. */
  contentOf(path: string): Uint8Array {
    const inode = this.tree.inode(path);
    const content = new Uint8Array(inode.size);
    inode.readAt(content, 0);
    return content;
  }

  /** Durably writes a file, creating directories as needed, as an operator would. */
  setContent(path: string, content: Uint8Array): void {
    this.tree.put(path, content);
  }

  private end(mounted: MountedDisk): void {
    this.queue.end(mounted.owner);
    this.dropEnded();
  }

  private dropEnded(): void {
    for (const mounted of [...this.mounts]) {
      if (mounted.owner.isAlive) continue;
      this.mounts.delete(mounted);
      for (const [path, holder] of [...this.locks]) if (holder === mounted) this.locks.delete(path);
    }
  }

  private write(
    inode: MemoryInode,
    path: string,
    sources: readonly Uint8Array[],
    position: number,
  ): void {
    const end = position + lengthOf(sources);
    const code = this.takeFailure('write');
    if (code !== undefined) {
      writeUntil(inode, sources, position, pageEndWithin(position, end, this.failures));
      throw new DiskError(code, path);
    }
    const fitting = this.fittingEnd(inode, position, end);
    writeUntil(inode, sources, position, fitting);
    if (fitting < end) throw new DiskError('ENOSPC', path);
  }

  /** Where a write to [position, end) stops because the disk is full. */
  private fittingEnd(inode: MemoryInode, position: number, end: number): number {
    if (this.capacityBytes === undefined) return end;
    const { content } = inode;
    const missing = content.missingPages(position, end) * CONTENT_PAGE_BYTES;
    if (missing === 0) return end;
    let freeBytes = this.capacityBytes - this.tree.allocatedBytes();
    if (missing <= freeBytes) return end;
    for (let at = position; at < end;) {
      const next = Math.min(end, at - (at % CONTENT_PAGE_BYTES) + CONTENT_PAGE_BYTES);
      freeBytes -= content.missingPages(at, next) * CONTENT_PAGE_BYTES;
      if (freeBytes < 0) return at;
      at = next;
    }
    return end;
  }

  private sync(inode: MemoryInode, path: string, mark: number): void {
    const code = this.takeFailure('datasync');
    if (code === undefined) {
      inode.sync(mark);
      return;
    }
    inode.syncFailed(mark, this.failures.pick(FAILED_SYNCS));
    throw new DiskError(code, path);
  }

  private takeFailure(operation: 'datasync' | 'write'): string | undefined {
    const at = this.failing.findIndex((failure) => failure.operation === operation);
    return at < 0 ? undefined : this.failing.splice(at, 1)[0]?.code;
  }
}
