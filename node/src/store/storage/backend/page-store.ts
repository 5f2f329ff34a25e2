// Looks up pages by ID in the commit being written, the cache and the file.
import { type DiskFile, Slab, assert, codeOf } from '../../../foundation/base/index.ts';
import { NO_CHECKSUM, checksumOf, crcOfChecksum, type PageRef } from './checksum.ts';
import { BackendCorruptError } from './errors.ts';
import { FIRST_DATA_PAGE, MAX_DEPTH, PAGE_HEADER_BYTES, readU32, readU64 } from './format.ts';
import { Page, validatePage } from './page.ts';
import { PrefetchedPages } from './prefetched-pages.ts';
import { ReadAhead } from './read-ahead.ts';

/**
 * A caching hint. `keep`: the pages are likely to be reused. `once`: a full scan, which bypasses
 * the cache. `runs`: many lookups, where only consecutive pages bypass the cache.
 */
export type PageUse = 'keep' | 'once' | 'runs';

/** What tree descent needs from a branch, whether a Page or a Node. */
export interface Branch {
  readonly id: number;
  readonly count: number;
  childId(index: number): number;
  childChecksum(index: number): number;
  key(index: number): Uint8Array;
  /** Exclusive upper bound of the keys in this subtree; undefined on the tree's right edge. */
  readonly upper: Uint8Array | undefined;
}

export class PageStore {
  readonly file: DiskFile;
  /** For messages. A defragmented file is renamed while it is open. */
  path: string;
  readonly pageBytes: number;
  /** Page count of the latest commit. A higher ID indicates corruption. */
  highWater: number;
  /** The size of the pages that are serialized but not written. */
  dirtyBytes = 0;
  /** Detects a reachable page that is also on the free list and would be overwritten. */
  isFree: (id: number) => boolean = () => false;
  /** Called for each damaged page that is found, before the error is thrown. */
  onDamage: ((error: BackendCorruptError) => void) | undefined;
  readonly prefetched: PrefetchedPages;
  /** Serialized but not yet written. */
  private writing = new Map<number, Page>();
  // An approximate LRU cache with two generations. Accessed pages move to the young one. When that
  // reaches half the capacity, the old one is dropped.
  private young = new Map<number, Page>();
  private old = new Map<number, Page>();
  private youngBytes = 0;
  /** Young pages share large allocations to reduce garbage collection work. */
  private readonly memory = new Slab();
  private generationBytes = 0;
  private readonly ahead: ReadAhead;

  constructor(file: DiskFile, pageBytes: number, highWater: number, cacheBytes: number) {
    this.file = file;
    this.path = file.path;
    this.pageBytes = pageBytes;
    this.highWater = highWater;
    this.resizeCache(cacheBytes);
    this.ahead = new ReadAhead(file, pageBytes);
    this.prefetched = new PrefetchedPages(file, pageBytes);
  }

  resizeCache(cacheBytes: number): void {
    this.generationBytes = Math.max(cacheBytes / 2, 4 * this.pageBytes);
  }

  isCached(id: number): boolean {
    return this.young.has(id) || this.held(id) !== undefined;
  }

  root({ id, checksum }: PageRef, holdsBuckets: boolean): Page {
    if (id < FIRST_DATA_PAGE || id >= this.highWater)
      throw this.corrupt(Math.min(id, this.highWater), 0, `root page ${id} is out of range`);
    return this.young.get(id) ?? this.page(id, checksum, holdsBuckets, 'keep');
  }

  /**
   * Loads a branch's child and checks that its keys lie between the branch's separators.
   * @param depth distance from the root
   * @param use a leaf that bypasses the cache is valid only until the next page is read
   */
  child(
    parent: Branch,
    index: number,
    holdsBuckets: boolean,
    depth: number,
    use: PageUse = 'keep',
  ): Page {
    assert(index >= 0 && index < parent.count, 'a branch has the requested child');
    const id = parent.childId(index);
    if (depth > MAX_DEPTH) throw this.corrupt(id, 0, 'the branch pages form a cycle');
    const page =
      this.young.get(id) ?? this.page(id, parent.childChecksum(index), holdsBuckets, use);
    assert(page.id === id, 'a page is cached under its own ID');
    const isChecked =
      page.checkedUnder === parent.id && page.checkedAt === index && parent.id !== 0;
    if (!isChecked) this.checkBounds(page, parent, index);
    return page;
  }

  /** Adds a newly serialized page. Call `written` once it is in the file. */
  putDirty(page: Page): void {
    this.addDirty(page);
    this.old.delete(page.id);
    this.remember(page);
  }

  /**
   * Like putDirty, for a page whose memory is reused after `written`. A reader that caches it gets
   * a copy.
   */
  putDirtyUncached(page: Page): void {
    this.addDirty(page);
    this.forget(page.id);
  }

  /** Asserts what `checkHeader` will require when the page is read from the file. */
  private addDirty(page: Page): void {
    const { id, bytes } = page;
    const pages = readU32(bytes, 12) + 1;
    assert(readU64(bytes, 0) === id, 'a page header has the ID of its page');
    assert(bytes.length === pages * this.pageBytes, 'a page header counts its overflow pages');
    assert(!this.isFree(id) && !this.isFree(id + pages - 1), 'a written page is not free');
    assert(!this.writing.has(id), 'a commit writes a page once');
    this.writing.set(id, page);
    this.dirtyBytes += bytes.length;
    this.prefetched.forget(id);
  }

  dirtyPages(): Page[] {
    return [...this.writing.values()].sort((a, b) => a.id - b.id);
  }

  written(): void {
    this.dirtyBytes = 0;
    this.writing = new Map(); // clear() would retain the pages until a full collection
    this.ahead.forget();
  }

  /** Evicts a page that is no longer part of the current tree. */
  forget(id: number): void {
    this.young.delete(id);
    this.old.delete(id);
  }

  corrupt(id: number, offset: number, what: string): BackendCorruptError {
    const error = new BackendCorruptError(this.path, id, id * this.pageBytes + offset, what);
    this.onDamage?.(error);
    return error;
  }

  /** A sector that the disk cannot read counts as damage. Other errors are returned unchanged. */
  readError(id: number, error: unknown): unknown {
    return codeOf(error) === 'EIO' ? this.corrupt(id, 0, 'the disk reports an I/O error') : error;
  }

  /** @throws BackendCorruptError unless `bytes` are the page that was written */
  private verify(id: number, checksum: number, bytes: Uint8Array): void {
    if (checksum !== NO_CHECKSUM && checksumOf(bytes) !== checksum)
      throw this.corrupt(id, 0, 'checksum mismatch');
  }

  /** Finds a page that is not in the young generation. */
  private page(id: number, checksum: number, holdsBuckets: boolean, use: PageUse): Page {
    const held = this.held(id);
    if (held !== undefined) return use === 'once' ? held : this.promote(held);
    const page = this.load(id, checksum, holdsBuckets);
    const passes = use === 'once' || (use === 'runs' && this.ahead.isSequential);
    return passes && page.isLeaf ? page : this.keep(page);
  }

  /** Looks in the old generation and among the pages being written. */
  private held(id: number): Page | undefined {
    const old = this.old.get(id);
    return old === undefined && this.writing.size > 0 ? this.writing.get(id) : old;
  }

  /** A page that shares an allocation is copied, so that it does not retain evicted pages. */
  private promote(page: Page): Page {
    if (page.bytes.length < page.bytes.buffer.byteLength) return this.keep(page);
    this.remember(page);
    return page;
  }

  /** Caches a copy of the page. */
  private keep(page: Page): Page {
    const kept = page.copy(this.memory.copy(page.bytes));
    this.remember(kept);
    return kept;
  }

  private remember(page: Page): void {
    this.youngBytes += page.bytes.length;
    if (this.youngBytes > this.generationBytes) {
      this.old = this.young;
      this.young = new Map();
      this.memory.reset();
      this.youngBytes = page.bytes.length;
    }
    this.young.set(page.id, page);
  }

  /** Valid until the next page is read. */
  private load(id: number, checksum: number, holdsBuckets: boolean): Page {
    let bytes: Uint8Array;
    try {
      bytes = this.readPageAhead(id);
    } catch (error) {
      throw this.readError(id, error);
    }
    return this.checked({ id, checksum }, bytes, holdsBuckets);
  }

  /** @throws BackendCorruptError */
  checked({ id, checksum }: PageRef, bytes: Uint8Array, holdsBuckets: boolean): Page {
    this.verify(id, checksum, bytes);
    const page = new Page(id, bytes);
    page.crc = crcOfChecksum(checksum);
    validatePage(page, this, this.pageBytes, holdsBuckets);
    return page;
  }

  /** Reads a page with its overflow pages, validating only the header. */
  readPage(id: number): Uint8Array {
    const first = this.readBytes(id, this.pageBytes);
    const overflow = this.checkHeader(id, first);
    return overflow === 0 ? first : this.readBytes(id, (overflow + 1) * this.pageBytes);
  }

  /** The number of overflow pages according to the page's header. */
  overflowOf(id: number): number {
    return this.checkHeader(id, this.readBytes(id, PAGE_HEADER_BYTES));
  }

  /** Like readPage, but returns a view that is valid only until the next call. */
  private readPageAhead(id: number): Uint8Array {
    const first = this.prefetched.get(id) ?? this.ahead.read(id, 1, this.highWater);
    const pages = this.checkHeader(id, this.requireLength(id, first, this.pageBytes)) + 1;
    if (first.length === pages * this.pageBytes) return first;
    return this.requireLength(
      id,
      this.ahead.read(id, pages, this.highWater),
      pages * this.pageBytes,
    );
  }

  /** Returns the number of overflow pages. */
  checkHeader(id: number, first: Uint8Array): number {
    if (readU64(first, 0) !== id)
      throw this.corrupt(id, 0, `the page header has ID ${readU64(first, 0)}`);
    const overflow = readU32(first, 12);
    if (id + overflow >= this.highWater)
      throw this.corrupt(id, 12, `${overflow} overflow pages extend past the last page`);
    for (let i = id; i <= id + overflow; i++) {
      if (this.isFree(i))
        throw this.corrupt(id, 0, `page ${i} is both in use and on the free list`);
    }
    return overflow;
  }

  private readBytes(id: number, length: number): Uint8Array {
    const bytes = new Uint8Array(length);
    const read = this.file.readAt(bytes, id * this.pageBytes);
    return this.requireLength(id, bytes.subarray(0, read), length);
  }

  private requireLength(id: number, bytes: Uint8Array, length: number): Uint8Array {
    if (bytes.length < Math.max(length, PAGE_HEADER_BYTES))
      throw this.corrupt(id, bytes.length, 'the page is truncated');
    return bytes;
  }

  private checkBounds(page: Page, parent: Branch, index: number): void {
    const { upper } = parent;
    const next = index + 1 < parent.count ? index + 1 : -1;
    if (page.count > 0) {
      if (orderOf(page, 0, parent, index) < 0)
        throw this.corrupt(
          page.id,
          PAGE_HEADER_BYTES,
          `the first key is below the range that branch page ${parent.id} assigns to this page`,
        );
      const last = page.count - 1;
      const isBelow =
        next >= 0
          ? orderOf(page, last, parent, next) < 0
          : upper === undefined || page.compareKey(last, upper) < 0;
      if (!isBelow)
        throw this.corrupt(
          page.id,
          PAGE_HEADER_BYTES,
          `the last key is above the range that branch page ${parent.id} assigns to this page`,
        );
    }
    page.checkedUnder = parent.id;
    page.checkedAt = index;
    if (page.isLeaf) return;
    const bound = next >= 0 ? parent.key(next) : upper;
    // Copy the key, because a view would retain the whole parent.
    page.upper = bound && Uint8Array.from(bound);
  }
}

/** Compares a page's key with a branch's, avoiding a view when the branch is a Page. */
function orderOf(page: Page, index: number, parent: Branch, parentIndex: number): number {
  return parent instanceof Page
    ? page.compareWith(index, parent, parentIndex)
    : page.compareKey(index, parent.key(parentIndex));
}
