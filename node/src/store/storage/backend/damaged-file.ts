// Reads what is still intact in one commit of a damaged file, and reports where pages are lost.
import { flippedBit, latin1FromBytes, type DiskFile } from '../../../foundation/base/index.ts';
import { openBucket } from './bucket-header.ts';
import { NO_CHECKSUM, checksumOf, type PageRef } from './checksum.ts';
import { BackendCorruptError, BackendUnsupportedError } from './errors.ts';
import { ELEMENT_BYTES, MAX_DEPTH, PAGE_HEADER_BYTES, readU32 } from './format.ts';
import type { Meta } from './meta.ts';
import { Page } from './page.ts';
import { PageStore } from './page-store.ts';
import { validMetas } from './read-meta.ts';

/** A damaged header may claim any size. */
const MAX_PAGE_BYTES = 64 * 1024 * 1024;

export interface Pair {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
}

/** Pairs may be missing here. */
export interface LostPage {
  /** What the damaged page appears to contain. It must not be used as data. */
  readonly remains: readonly Pair[];
}

export interface KeyBounds {
  /** Both bounds are exclusive, and undefined for no limit. */
  readonly after: Uint8Array | undefined;
  readonly before: Uint8Array | undefined;
}

const ALL: KeyBounds = { after: undefined, before: undefined };
const isInvalid = (error: unknown): boolean =>
  error instanceof BackendCorruptError || error instanceof BackendUnsupportedError;

export class DamagedFile {
  /** The pages in which the checksum located a single flipped bit. */
  readonly corrected = new Set<number>();
  /** The pages that were used without a checksum. */
  readonly unverified = new Set<number>();
  private readonly store: PageStore;
  /** A bucket's header is `isTrusted` unless its page is damaged. */
  private readonly headers = new Map<string, { value: Uint8Array; isTrusted: boolean }>();
  private hasAllBuckets = true;

  /** The file's last two commits, as far as their meta pages are valid. */
  static commitsOf(file: DiskFile): DamagedFile[] {
    return validMetas(file).map((meta) => new DamagedFile(file, meta));
  }

  private constructor(file: DiskFile, meta: Meta) {
    this.store = new PageStore(file, meta.pageBytes, meta.highWater, 0);
    for (const item of this.walk(meta.root, true, ALL, 0)) {
      const isTrusted = 'key' in item;
      this.hasAllBuckets &&= isTrusted;
      for (const { key, value } of isTrusted ? [item] : item.remains)
        this.headers.set(latin1FromBytes(key), { value, isTrusted });
    }
  }

  /** Without those that only a damaged page names. */
  get bucketNames(): string[] {
    return [...this.headers].filter(([, { isTrusted }]) => isTrusted).map(([name]) => name);
  }

  /** The pairs of the leaves that overlap `bounds`, in order. */
  *read(bucket: string, bounds = ALL): Generator<Pair | LostPage> {
    const header = this.headers.get(bucket);
    if (header === undefined) {
      if (!this.hasAllBuckets) yield { remains: [] };
      return;
    }
    let tree;
    try {
      tree = openBucket(this.store, bucket, header.value);
    } catch (error) {
      if (!isInvalid(error)) throw error;
      return yield { remains: [] };
    }
    const { inline, rootRef } = tree;
    if (inline !== undefined && header.isTrusted) yield* pairsOf(inline);
    else if (inline !== undefined) yield { remains: pairsOf(inline) };
    else if (header.isTrusted || rootRef.checksum !== NO_CHECKSUM)
      yield* this.walk(rootRef, false, bounds, 0);
    else yield { remains: [] };
  }

  private *walk(
    ref: PageRef,
    holdsBuckets: boolean,
    bounds: KeyBounds,
    depth: number,
  ): Generator<Pair | LostPage> {
    const bytes = this.bytesOf(ref);
    const page = depth > MAX_DEPTH ? undefined : this.intact(ref, bytes, holdsBuckets);
    if (page === undefined)
      return yield* this.walkDamaged(new Page(ref.id, bytes), holdsBuckets, bounds, depth);
    if (page.isLeaf) return yield* pairsOf(page);
    const first = bounds.after === undefined ? 0 : page.childIndex(bounds.after);
    const last = bounds.before === undefined ? page.count - 1 : page.childIndex(bounds.before);
    for (let i = first; i <= last; i++)
      yield* this.walk(childOf(page, i), holdsBuckets, bounds, depth + 1);
  }

  /** The children of a damaged branch are usable if their checksums match. */
  private *walkDamaged(
    page: Page,
    holdsBuckets: boolean,
    bounds: KeyBounds,
    depth: number,
  ): Generator<Pair | LostPage> {
    yield { remains: page.isLeaf ? pairsOf(page) : [] };
    if (page.isLeaf || depth > MAX_DEPTH) return;
    for (let i = 0; i < countOf(page); i++) {
      const child = childOf(page, i);
      const isIntact =
        child.checksum !== NO_CHECKSUM && checksumOf(this.bytesOf(child)) === child.checksum;
      if (isIntact) yield* this.walk(child, holdsBuckets, bounds, depth + 1);
      else yield { remains: [] };
    }
    yield { remains: [] };
  }

  private intact(ref: PageRef, bytes: Uint8Array, holdsBuckets: boolean): Page | undefined {
    const isMismatch = ref.checksum !== NO_CHECKSUM && checksumOf(bytes) !== ref.checksum;
    const bit = isMismatch ? flippedBit(bytes, ref.checksum) : undefined;
    const page = Uint8Array.from(bytes);
    if (bit !== undefined) page[bit >>> 3]! ^= 1 << (bit & 7); // it is within the page
    try {
      this.store.checkHeader(ref.id, page);
      const checked = this.store.checked(ref, page, holdsBuckets);
      if (isMismatch) this.corrected.add(ref.id);
      if (ref.checksum === NO_CHECKSUM) this.unverified.add(ref.id);
      return checked;
    } catch (error) {
      if (isInvalid(error)) return undefined;
      throw error;
    }
  }

  /** What cannot be read is zero. */
  private bytesOf({ id }: PageRef): Uint8Array {
    const { file, pageBytes, highWater } = this.store;
    const read = (length: number): Uint8Array => {
      const bytes = new Uint8Array(length);
      try {
        if (id < highWater) file.readAt(bytes, id * pageBytes);
      } catch (error) {
        if (!isInvalid(this.store.readError(id, error))) throw error;
      }
      return bytes;
    };
    const first = read(pageBytes);
    const length = (readU32(first, 12) + 1) * pageBytes;
    return length === pageBytes || length > MAX_PAGE_BYTES ? first : read(length);
  }
}

const childOf = (branch: Page, index: number): PageRef => ({
  id: branch.childId(index),
  checksum: branch.childChecksum(index),
});

const countOf = ({ count, bytes }: Page): number =>
  Math.min(count, Math.floor((bytes.length - PAGE_HEADER_BYTES) / ELEMENT_BYTES));

function pairsOf(leaf: Page): Pair[] {
  return Array.from({ length: countOf(leaf) }, (_, i) => ({
    key: leaf.key(i),
    value: leaf.value(i),
  }));
}
