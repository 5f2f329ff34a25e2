// The backend: buckets stored in the database file and written in batches. Reads see the open
// batch; a commit makes it durable.
import { EtcdError, type Distribution } from '../../../foundation/base/index.ts';
import { Batch } from './batch.ts';
import type { Bucket } from './bucket.ts';
import { Checkpoint, type CommitWork } from './checkpoint.ts';
import { CommitQueue } from './commit-queue.ts';
import { Database } from './database.ts';
import { Defragmentation } from './defragmentation.ts';
import { PageFinder } from './finder.ts';
import { DEFAULT_PAGE_BYTES } from './format.ts';
import { hashBuckets } from './hash.ts';
import {
  BackendTimes,
  databaseOptions,
  type BackendOptions,
  type BackendWorld,
} from './options.ts';
import { directoryOf, hasContent, temporaryPath } from './paths.ts';
import { prefetch } from './prefetch.ts';
import { BackendSnapshot } from './snapshot.ts';

export class Backend {
  private readonly world: BackendWorld;
  private readonly path: string;
  private readonly options: BackendOptions;
  private readonly commits: CommitQueue;
  private readonly buckets = new Map<string, Bucket>();
  private readonly edits = new Map<string, number>();
  private database: Database;
  private readonly batch: Batch;
  private readonly defragmentation: Defragmentation;
  private isClosed = false;
  private retirement: Promise<void> | undefined;
  /** The final commit has been made. */
  private isSealed = false;
  private reads = 0;
  private commitStartedMs: number | undefined;
  /**
   * Resolves once the state read at open is known to be durable. Until then it must not be exposed
   * to clients, and no commit starts.
   */
  readonly confirmed: Promise<void>;
  readonly times: BackendTimes;
  readonly checkpoint: Checkpoint | undefined;

  private constructor(
    world: BackendWorld,
    path: string,
    options: BackendOptions,
    database: Database,
    checkpoint: Checkpoint | undefined,
  ) {
    this.checkpoint = checkpoint;
    this.world = world;
    this.path = path;
    this.options = options;
    this.times = options.times ?? new BackendTimes();
    this.database = database;
    const onFatal = (error: unknown): void => {
      this.batch.cancel();
      options.onFatal?.(error);
    };
    this.commits = new CommitQueue(() => this.beginCommit(), onFatal);
    this.batch = new Batch(world.clock, options, () => {
      // Failures are reported through onFatal.
      this.commitNow().catch(() => undefined);
    });
    this.defragmentation = new Defragmentation({
      world,
      path,
      options,
      commits: this.commits,
      times: this.times,
      isClosed: () => this.isClosed,
      current: () => this.database,
      record: (next) => checkpoint?.record(next),
      replace: (next) => {
        const old = this.database;
        this.database = next;
        old.close().catch(() => undefined); // the new file has all the data
      },
    });
    this.confirmed = this.commits.exclusive(() => this.confirm());
    this.confirmed.catch(() => undefined); // reported to waiters and by every commit
  }

  private async confirm(): Promise<void> {
    try {
      await this.database.confirm();
      await this.world.disk.syncDirectory(directoryOf(this.path));
    } catch (error) {
      this.commits.fail(error);
      throw error;
    }
  }

  /**
   * Opens or creates the file, and removes leftovers of an interrupted defragmentation.
   * @throws BackendCorruptError, BackendUnsupportedError, or a disk error
   */
  static async open(world: BackendWorld, path: string, options: BackendOptions): Promise<Backend> {
    const backend = await Backend.openEarly(world, path, options);
    try {
      await backend.confirmed;
    } catch (error) {
      await backend.checkpoint?.close();
      await backend.database.close();
      throw error;
    }
    return backend;
  }

  /** Like `open`, but does not wait for `confirmed`. */
  static async openEarly(
    world: BackendWorld,
    path: string,
    options: BackendOptions,
  ): Promise<Backend> {
    const { disk } = world;
    const temporary = temporaryPath(path);
    if (await disk.exists(temporary)) await disk.remove(temporary);
    if (!(await hasContent(disk, path))) {
      await Database.create(disk, temporary, options.pageBytes ?? DEFAULT_PAGE_BYTES);
      await disk.rename(temporary, path);
    }
    const checkpoint =
      options.checkpoint &&
      new Checkpoint(world, options.checkpoint, options.logger, (work) => backend.atCommit(work));
    const database = await Database.open(disk, path, 'readWrite', {
      ...databaseOptions(world, options),
      knownFreePages: checkpoint && ((store, meta) => checkpoint.open(store, meta)),
    }).catch(async (error: unknown) => {
      await checkpoint?.close();
      throw error;
    });
    const backend: Backend = new Backend(world, path, options, database, checkpoint);
    return backend;
  }

  /** The bucket is created in the file by its first write or by createBucket. */
  bucket(name: string): Bucket {
    let bucket = this.buckets.get(name);
    if (bucket === undefined) {
      bucket = this.makeBucket(name);
      this.buckets.set(name, bucket);
    }
    return bucket;
  }

  /**
   * Creates an empty bucket, as etcd does at startup. Hash covers the names of empty buckets too.
   */
  createBucket(name: string): void {
    if (this.database.tree(name) !== undefined) return;
    this.database.treeForWrite(name);
    this.batch.wrote(name.length);
  }

  /** Resolves when everything written so far is durable. */
  commitNow(): Promise<void> {
    return this.commits.commit();
  }

  /**
   * Backpressure for bulk writers that never yield. Returns undefined while the batch has capacity.
   * Otherwise requests a commit and returns a promise that resolves when the previous commit has
   * finished. It also waits for `defragmentationLag`.
   */
  backpressure(): Promise<void> | undefined {
    if (!this.batch.isLarge) return this.defragmentationLag;
    this.commitNow().catch(() => undefined); // reported by onFatal
    const { nextStart } = this.commits;
    return this.defragmentationLag?.then(() => nextStart) ?? nextStart;
  }

  /** Defined while writes are too far ahead of a defragmentation. Resolves when they may resume. */
  get defragmentationLag(): Promise<void> | undefined {
    return this.defragmentation.copy?.backpressure;
  }

  /** If so, even ordinary writers must wait for `backpressure`. */
  get isBacklogFull(): boolean {
    return this.batch.isBacklogFull || this.defragmentationLag !== undefined;
  }

  /** The age of the commit in progress, or 0. */
  get commitAgeMs(): number {
    return this.commitStartedMs === undefined
      ? 0
      : this.world.clock.monotonicMs() - this.commitStartedMs;
  }

  /**
   * Runs work that spans several event-loop iterations but must be committed atomically. No commit
   * starts until it ends, or ever again if it fails. Await `pause` before each yield: it writes
   * what has been appended so far, so the work may append more than fits in memory.
   */
  inOneCommit<T>(work: (pause: () => Promise<void>) => Promise<T>): Promise<T> {
    return this.commits.exclusive(async () => {
      try {
        return await work(async () => {
          if (!this.database.serializeAhead()) return;
          await this.database.writeAhead();
          await this.checkpoint?.recordAhead();
        });
      } catch (error) {
        this.commits.fail(error);
        throw error;
      }
    });
  }

  /** The file size up to the high-water mark, which is what the quota applies to. */
  get sizeBytes(): number {
    return this.database.sizeBytes;
  }

  get sizeInUseBytes(): number {
    return this.database.sizeInUseBytes;
  }

  /** Running snapshots and hashes, which prevent pages from being reused. */
  get openReads(): number {
    return this.reads;
  }

  /** etcd's Backend.Hash: CRC-32C over the names, keys and values of all buckets. Commits first. */
  async hash(): Promise<number> {
    const snapshot = await this.copy();
    try {
      return await hashBuckets(snapshot.store, snapshot.meta, this.world.clock);
    } finally {
      snapshot.close();
    }
  }

  /** A consistent snapshot of everything written so far. The caller must close it. */
  snapshot(): Promise<BackendSnapshot> {
    return this.copy(this.times.snapshot);
  }

  /** Like `snapshot`, but reads bypass the page cache, so they show damage to the file. */
  async onDisk(): Promise<BackendSnapshot> {
    return (await this.copy()).uncached();
  }

  /** Like `onDisk`, for the latest commit. It writes nothing. */
  lastCommit(): Promise<BackendSnapshot> {
    return this.commits.exclusive(async () => {
      if (this.isClosed) throw new EtcdError('Stopped');
      return this.pinned().uncached();
    });
  }

  /** The number of puts and deletes in a bucket since the backend was opened. */
  editsOf(bucket: string): number {
    return this.edits.get(bucket) ?? 0;
  }

  private copy(times?: Distribution): Promise<BackendSnapshot> {
    return this.commits.exclusive(async () => {
      if (this.isClosed) throw new EtcdError('Stopped');
      const durable = this.commits.commitInside();
      const snapshot = this.pinned(times);
      try {
        await durable;
      } catch (error) {
        snapshot.close();
        throw error;
      }
      return snapshot;
    });
  }

  private atCommit(work: CommitWork): Promise<void> {
    return this.commits.exclusive(async () => {
      if (this.isSealed) throw new EtcdError('Stopped');
      const durable = this.commits.commitInside();
      durable.catch(() => undefined); // rethrown below
      try {
        await work(this.database, durable);
      } finally {
        await durable;
      }
    });
  }

  /**
   * Copies the live data into a new file and swaps it in, while reads and writes continue. A
   * failure before the swap leaves the old file in use and rejects; a failure during the swap is
   * fatal, except for a ReplaceDeniedError.
   * @param ownsDisk nothing else writes to the disk, so the copy may use all free space
   */
  defragment(ownsDisk = false): Promise<void> {
    if (this.retirement !== undefined) return Promise.reject(new EtcdError('Stopped'));
    return this.defragmentation.run(ownsDisk);
  }

  get wasDefragmentationDenied(): boolean {
    return this.defragmentation.wasDenied;
  }

  get isDefragmenting(): boolean {
    return this.defragmentation.isRunning;
  }

  private pinned(times?: Distribution): BackendSnapshot {
    const database = this.database;
    const { clock } = this.world;
    const beganMs = clock.monotonicMs();
    const pin = database.pages.pin();
    this.reads++;
    return new BackendSnapshot(database.store, database.meta, clock, () => {
      this.reads--;
      times?.observe((clock.monotonicMs() - beganMs) / 1000);
      database.unpin(pin);
    });
  }

  private makeBucket(name: string): Bucket {
    return {
      put: (key, value) => {
        this.database.put(name, key, value);
        this.edits.set(name, this.editsOf(name) + 1);
        this.recordWrite(name, key, value);
      },
      append: (key, value) => {
        this.database.append(name, key, value);
        this.recordWrite(name, key, value);
      },
      delete: (key) => {
        this.database.delete(name, key);
        this.edits.set(name, this.editsOf(name) + 1);
        this.recordWrite(name, key, undefined);
      },
      prune: (from, to, filter) =>
        this.database.prune(name, { from, to }, filter, (leaf, index) => {
          if (this.defragmentation.copy === undefined) this.batch.wrote(0);
          else this.recordWrite(name, leaf.key(index), undefined);
        }),
      prefetch: (from, nextKey) => prefetch(this.database.tree(name), from, nextKey),
      get: (key) => this.database.tree(name)?.get(key),
      finder: (use) => new PageFinder(this.database.tree(name), use),
      forEachInPlace: (from, visit, use) =>
        this.database.tree(name)?.forEachInPlace(from, visit, use),
      forEach: (from, to, visit, use) => this.database.tree(name)?.forEach(from, to, visit, use),
    };
  }

  private recordWrite(bucket: string, key: Uint8Array, value: Uint8Array | undefined): void {
    this.defragmentation.copy?.record(bucket, key, value);
    this.batch.wrote(key.length + (value?.length ?? 0));
  }

  private beginCommit(): Promise<void> {
    if (this.isSealed) return Promise.resolve();
    this.options.beforeCommit?.();
    this.batch.restart();
    const record = () => this.checkpoint?.record(this.database);
    this.commitStartedMs = this.world.clock.monotonicMs();
    return this.database.commit(record).then(() => {
      this.options.onCommit?.(this.commitAgeMs);
      this.commitStartedMs = undefined;
    });
  }

  /**
   * Commits pending writes and closes the file. It does not wait for open snapshots, which may be
   * streaming to a slow client; the last of them closes the file instead.
   */
  async close(): Promise<void> {
    this.isClosed = true;
    try {
      await this.retire();
    } finally {
      await this.checkpoint?.close();
      await this.database.close();
    }
  }

  /** Closes the file without committing, because its content cannot be trusted. */
  async abandon(): Promise<void> {
    this.isSealed = true;
    await this.close().catch(() => undefined); // nothing is lost: the log has every write
  }

  /**
   * Commits pending writes and stops writing, so that the file can be replaced. Reads work until
   * `close`.
   */
  retire(): Promise<void> {
    return (this.retirement ??= this.commitLast());
  }

  private async commitLast(): Promise<void> {
    await this.defragmentation.idle();
    await this.commits.exclusive(async () => {
      await this.commits.commitInside();
      this.isSealed = true;
    });
    this.batch.cancel();
  }
}
