// Interfaces for time, randomness and disk. Deterministic modules receive them by injection, so
// that a run can be replayed from a seed. The real implementations are in platform/.

/** `cancel` has no effect after the timer has fired. */
export interface Timer {
  cancel(): void;
}

export interface Clock {
  /** Milliseconds since the Unix epoch. It may jump. */
  wallMs(): number;
  /** Milliseconds since an arbitrary point. Never decreases. */
  monotonicMs(): number;
  /** Calls `callback` once, after at least `delayMs`. */
  after(delayMs: number, callback: () => void): Timer;
  /**
   * Resolves after the events that are already queued have been handled. Used to split up long
   * work.
   */
  yieldNow(): Promise<void>;
  /** Calls `callback` once, after the events that are already queued have been handled. */
  soon(callback: () => void): void;
  /**
   * Like `soon`, but a lightly loaded process may call it right after the current event, so it does
   * not let other events run. Callers use `soon` if it is absent.
   */
  afterBatch?(callback: () => void): void;
}

export interface Random {
  uint32(): number;
  /** Cryptographically secure random bytes. */
  bytes(length: number): Uint8Array;
}

export type OpenMode = 'read' | 'readWrite' | 'create';

/**
 * Positions and lengths are in bytes. Failed writes and syncs are never retried: the caller
 * terminates the process.
 */
export interface DiskFile {
  readonly path: string;
  size(): number;
  /**
   * Reads synchronously. Returns the number of bytes read, which is less than requested only at the
   * end of the file.
   */
  readAt(target: Uint8Array, position: number): number;
  /** Like readAt, but in the thread pool. */
  readAtAsync(target: Uint8Array, position: number): Promise<number>;
  /** Writes all of `source`, or rejects. With `mayBlock`, a small write may be synchronous. */
  writeAt(source: Uint8Array, position: number, mayBlock?: boolean): Promise<void>;
  /** Writes all of `sources` consecutively, or rejects. Always uses the thread pool. */
  writevAt(sources: readonly Uint8Array[], position: number): Promise<void>;
  /** Truncates the file, or extends it with a hole. */
  truncate(size: number): Promise<void>;
  /**
   * fdatasync: content and size are durable when it resolves. `mayBlock` means that the main thread
   * has no other work, so the sync may run synchronously if the disk is known to be fast.
   */
  datasync(mayBlock?: boolean): Promise<void>;
  close(): Promise<void>;
}

export interface Disk {
  /**
   * 'create' opens for reading and writing, and creates the file if needed. 'readWrite' requires an
   * existing file and excludes other processes, including etcd. Rejects with an Error that has a
   * POSIX `code`, such as ENOENT.
   */
  open(path: string, mode: OpenMode): Promise<DiskFile>;
  exists(path: string): Promise<boolean>;
  /** Sorted names of the directory's entries. */
  list(path: string): Promise<string[]>;
  /**
   * Creates the directory and its parents with owner-only permissions. All of them are durable when
   * it resolves, even those that already existed.
   */
  makeDirectory(path: string): Promise<void>;
  rename(from: string, to: string): Promise<void>;
  remove(path: string): Promise<void>;
  /** Removes a directory recursively. Does nothing if it does not exist. */
  removeDirectory(path: string): Promise<void>;
  /** Free space on the file system that holds `path`. Not implemented by disks without a limit. */
  availableBytes?(path: string): Promise<number>;
  /** False for a symbolic link to a mount point. Not implemented by disks without mounts. */
  isMountPoint?(path: string): boolean;
  /** Where a symbolic link leads. Not implemented by disks without links. */
  linkTarget?(path: string): Promise<string | undefined>;
  /** A created or renamed file survives a power failure only after its directory is synced. */
  syncDirectory(path: string): Promise<void>;
  /**
   * Takes an exclusive lock that is released when the process exits. Rejects if another process
   * holds it or has `database` open for writing; the latter detects etcd, which does not use this
   * lock.
   */
  lock(path: string, database?: string): Promise<{ release(): Promise<void> }>;
}

export interface MemoryLimits {
  /** The size limit of V8's old generation. */
  readonly heapBytes: number;
  /** The container's memory limit, or the machine's memory. */
  readonly totalBytes: number;
}

export interface ResidentMemory {
  /**
   * Whether the process can allocate `bytes`, if necessary after it has freed its garbage.
   * @param returnedBytes the part of its memory that running calls will return
   */
  hasRoom(bytes: number, returnedBytes: number): boolean;
}

/** A member's external dependencies. */
export interface World {
  readonly clock: Clock;
  readonly random: Random;
  readonly disk: Disk;
  /** Undefined if memory is unlimited. */
  readonly memory?: MemoryLimits;
  readonly resident?: ResidentMemory;
}
