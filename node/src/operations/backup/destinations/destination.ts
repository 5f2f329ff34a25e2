// Backup storage: a directory or a bucket. All store objects in a flat namespace.

/** The most that S3 and Google Cloud Storage return for one request. */
export const PAGE_OBJECTS = 1_000;

export interface StoredObject {
  readonly name: string;
  readonly bytes: number;
  readonly modifiedAtMs: number;
}

/**
 * Returns the first `limit` objects whose names sort after `after`, in that order, and fewer only
 * at the end. It excludes incomplete uploads, and may not show what has changed since its first
 * call.
 */
export type Listing = (after: string, limit: number) => Promise<StoredObject[]>;

/** The objects whose names sort between two others. */
export async function* objectsBetween(
  listing: Listing,
  after: string,
  before: string,
): AsyncGenerator<StoredObject, void, undefined> {
  for (let last = after; ;) {
    const page = await listing(last, PAGE_OBJECTS);
    const inside = page.filter(({ name }) => name < before);
    yield* inside;
    if (inside.length < PAGE_OBJECTS) return;
    last = inside.at(-1)!.name;
  }
}

/**
 * All methods reject with a BackupError. It is an ImmutableError if an object may not be replaced
 * or removed.
 */
export interface Destination {
  /** Shown in messages, so it contains no credentials. */
  readonly label: string;
  /** Checks that the destination is usable, so that a large copy fails before it starts. */
  prepare(): Promise<void>;
  /** An archive can have millions of objects, so callers list only the names that they need. */
  openListing(): Listing;
  /**
   * Atomically writes an object of unknown length, buffering only a few parts at a time.
   * @param expectedBytes approximate size, for progress reporting
   */
  write(name: string, content: AsyncIterable<Uint8Array>, expectedBytes?: number): Promise<void>;
  /** Atomically replaces a small object. */
  put(name: string, content: Uint8Array): Promise<void>;
  /**
   * Reads a small object.
   * @param onProgress may be called as its content arrives
   * @throws BackupError NotFound
   */
  get(name: string, onProgress?: () => void): Promise<Uint8Array>;
  /**
   * Streams an object from byte offset `from`. The stream can fail midway; read-backup.ts resumes
   * it.
   */
  read(name: string, from: number): AsyncIterable<Uint8Array>;
  /** Succeeds if the object does not exist. */
  remove(name: string): Promise<void>;
  /**
   * Deletes incomplete uploads that are old enough to be abandoned, and returns their number.
   * @param agreedMs the time that the destination's clock has certainly reached. It is called only
   * for an upload that is old by this machine's clock
   */
  sweep(agreedMs: () => Promise<number>): Promise<number>;
  close(): void;
}

/**
 * Whether an object exists. Use it only for the data of a backup, whose name no other resembles.
 */
export async function isStored(destination: Destination, name: string): Promise<boolean> {
  const [first] = await destination.openListing()(name.slice(0, -1), 1);
  return first?.name === name;
}
