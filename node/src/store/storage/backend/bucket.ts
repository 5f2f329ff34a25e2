// The backend's public interface. Reads and writes are synchronous, and take effect immediately.
import type { PageUse } from './page-store.ts';
import type { NextKey } from './prefetch.ts';
import type { PruneFilter, Pruned } from './prune.ts';
import type { Visit, VisitInPlace } from './tree.ts';

/** A bucket whose records are accessed individually. */
export interface RecordBucket {
  /** Both arrays are copied. Keys have 1 to 32,768 bytes. */
  put(key: Uint8Array, value: Uint8Array): void;
  delete(key: Uint8Array): void;
  /**
   * Returns a view that must not be modified. It stays valid, except that an appended value is
   * valid only until the next commit.
   */
  get(key: Uint8Array): Uint8Array | undefined;
  /**
   * Visits [from, to) in ascending order. The visitor returns false to stop and must not write to
   * the bucket. For large scans pass `once`, which reads ahead and bypasses the cache; views are
   * then valid only during the visit.
   * @throws BackendCorruptError on reaching a corrupt page
   */
  forEach(from: Uint8Array, to: Uint8Array | undefined, visit: Visit, use?: PageUse): void;
}

/** Adds bulk operations for large, mostly append-only buckets. */
export interface Bucket extends RecordBucket {
  /** A put optimized for ascending keys. It fills pages to 90%. */
  append(key: Uint8Array, value: Uint8Array): void;
  /**
   * Scans [from, to) with `once` and deletes the pairs that the filter does not keep. Until the
   * next commit, the remaining pairs count as appended.
   */
  prune(from: Uint8Array, to: Uint8Array, filter: PruneFilter): Pruned;
  /** Reads the pages of the next part of a scan without blocking. See prefetch.ts. */
  prefetch?(from: Uint8Array, nextKey: NextKey): Promise<Uint8Array | undefined>;
  /**
   * For many lookups with no writes in between. Use `once` when they cover most of the bucket. Use
   * `runs` otherwise: consecutive pages are read ahead, and only isolated pages are cached.
   */
  finder(use?: PageUse): Finder;
  /**
   * Like forEach from `from` to the end, but passes offsets into the page instead of views. `use`
   * defaults to `once`.
   */
  forEachInPlace(from: Uint8Array, visit: VisitInPlace, use?: PageUse): void;
}

/** A cursor for repeated lookups. Valid until the next write. */
export interface Finder {
  /** The last value found is [start, start + length) of these bytes, until the next `find`. */
  bytes: Uint8Array;
  start: number;
  length: number;
  /** Returns whether the key exists. Fastest when it is close to the previous key. */
  find(key: Uint8Array): boolean;
}
