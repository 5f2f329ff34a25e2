// Read-only access to a database file, for `binnacle util` and snapshot verification.
import type { BackendWorld } from './options.ts';
import type { RecordBucket } from './bucket.ts';
import { Database } from './database.ts';
import { PageSet } from './free-pages.ts';
import { hashBuckets } from './hash.ts';
import type { Visit, VisitInPlace } from './tree.ts';

const CACHE_BYTES = 16 * 1024 * 1024;

export class ReadOnlyBackend {
  private readonly world: BackendWorld;
  private readonly database: Database;

  private constructor(world: BackendWorld, database: Database) {
    this.world = world;
    this.database = database;
  }

  /**
   * @throws BackendCorruptError, BackendUnsupportedError, or a disk error if the file does not
   * exist
   */
  static async open(world: BackendWorld, path: string): Promise<ReadOnlyBackend> {
    const database = await Database.open(world.disk, path, 'read', {
      cacheBytes: CACHE_BYTES,
      clock: world.clock,
    });
    return new ReadOnlyBackend(world, database);
  }

  /**
   * For reading a few records. It skips the search for free pages, which may read much of the file,
   * so `sizeInUseBytes` counts all pages.
   */
  static async peek(world: BackendWorld, path: string): Promise<ReadOnlyBackend> {
    const database = await Database.open(world.disk, path, 'read', {
      cacheBytes: CACHE_BYTES,
      clock: world.clock,
      knownFreePages: () => Promise.resolve(new PageSet()),
    });
    return new ReadOnlyBackend(world, database);
  }

  get sizeBytes(): number {
    return this.database.sizeBytes;
  }

  get sizeInUseBytes(): number {
    return this.database.sizeInUseBytes;
  }

  bucketNames(): string[] {
    return this.database.bucketNames();
  }

  /** Adapts a bucket for code that expects a RecordBucket. Writes throw. */
  bucket(name: string): RecordBucket {
    const refuse = (): never => {
      throw new Error(`cannot write to bucket ${name}: the database is open read-only`);
    };
    return {
      put: refuse,
      delete: refuse,
      get: (key) => this.get(name, key),
      forEach: (from, to, visit) => this.forEach(name, from, to, visit),
    };
  }

  get(bucket: string, key: Uint8Array): Uint8Array | undefined {
    return this.database.tree(bucket)?.get(key);
  }

  /** Visits [from, to) of a bucket in ascending order until the visitor returns false. */
  forEach(bucket: string, from: Uint8Array, to: Uint8Array | undefined, visit: Visit): void {
    this.database.tree(bucket)?.forEach(from, to, visit);
  }

  /** See Bucket.forEachInPlace. */
  forEachInPlace(bucket: string, from: Uint8Array, visit: VisitInPlace): void {
    this.database.tree(bucket)?.forEachInPlace(from, visit);
  }

  /** See Backend.hash. */
  hash(): Promise<number> {
    return hashBuckets(this.database.store, this.database.meta, this.world.clock);
  }

  close(): Promise<void> {
    return this.database.close();
  }
}
