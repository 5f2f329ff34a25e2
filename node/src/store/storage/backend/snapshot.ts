// A point-in-time view of the database that can be read, verified and streamed while writes
// continue.
import { EMPTY_BYTES, type Clock } from '../../../foundation/base/index.ts';
import { NO_CHECKSUM } from './checksum.ts';
import { Copy } from './copy.ts';
import type { Meta } from './meta.ts';
import { PageStore } from './page-store.ts';
import { isBelow, prefetch } from './prefetch.ts';
import { bucketsOf, forEachPointer } from './scan.ts';
import type { Tree } from './tree.ts';

const CHUNK_BYTES = 256 * 1024;
const NO_BUCKET = { get: () => undefined, forEach: () => {} };

/** Where a scrub continues. It stays valid across commits and defragmentations. */
export interface ScrubPosition {
  readonly bucket: string;
  readonly key: Uint8Array;
}

export const SCRUB_START: ScrubPosition = { bucket: '', key: EMPTY_BYTES };

export class BackendSnapshot {
  readonly store: PageStore;
  readonly meta: Meta;
  private readonly clock: Clock;
  private buckets: ReturnType<typeof bucketsOf> | undefined;
  private release: (() => void) | undefined;

  /** @param release unpins the snapshot's pages */
  constructor(store: PageStore, meta: Meta, clock: Clock, release: () => void) {
    this.store = store;
    this.meta = meta;
    this.clock = clock;
    this.release = release;
  }

  get sizeBytes(): number {
    return this.meta.highWater * this.meta.pageBytes;
  }

  /** The same snapshot with an empty cache of its own. Closing either closes both. */
  uncached(): BackendSnapshot {
    const { store, meta } = this;
    const fresh = new PageStore(store.file, meta.pageBytes, meta.highWater, CHUNK_BYTES);
    fresh.onDamage = store.onDamage;
    fresh.path = store.path;
    return new BackendSnapshot(fresh, meta, this.clock, () => this.close());
  }

  bucket(name: string): Pick<Tree, 'get' | 'forEach'> {
    const found = bucketsOf(this.store, this.meta).find((bucket) => bucket.name === name);
    return found?.tree ?? NO_BUCKET;
  }

  get(bucket: string, key: Uint8Array): Uint8Array | undefined {
    return this.bucket(bucket).get(key);
  }

  /**
   * Reads up to about a megabyte of pages. Returns where to continue, or undefined at the end.
   * @throws BackendCorruptError
   */
  async scrub(from: ScrubPosition): Promise<ScrubPosition | undefined> {
    this.buckets ??= bucketsOf(this.store, this.meta);
    for (const { name, tree } of this.buckets) {
      if (name < from.bucket) continue;
      let key: Uint8Array | undefined = name === from.bucket ? from.key : EMPTY_BYTES;
      let end: Uint8Array | undefined = key;
      while (end === key) end = await prefetch(tree, key);
      while (key !== undefined && isBelow(key, end)) key = tree.locate(key)?.upper;
      if (key !== undefined) return { bucket: name, key: Uint8Array.from(key) };
    }
    return undefined;
  }

  /**
   * The share of pages that have a checksum, from 0 to 1.
   * @throws BackendCorruptError
   */
  async checksumCoverage(): Promise<number> {
    let pages = 0;
    let covered = 0;
    await forEachPointer(this.store, this.meta, this.clock, (_, checksum) => {
      pages++;
      if (checksum !== NO_CHECKSUM) covered++;
    });
    return covered / pages;
  }

  /** Streams the snapshot as a database file of exactly `sizeBytes`. See Copy. */
  read(chunkBytes = CHUNK_BYTES): AsyncGenerator<Uint8Array> {
    return new Copy(this.uncached().store, this.meta).chunks(this.clock, chunkBytes);
  }

  close(): void {
    this.release?.();
    this.release = undefined;
  }
}
