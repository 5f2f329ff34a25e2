// A branch or leaf page in its on-disk form, accessed in place with no per-element objects.
import { CHECKSUM_BYTES, NO_CHECKSUM, readChecksum, trailerStart } from './checksum.ts';
import { type BackendCorruptError, BackendUnsupportedError } from './errors.ts';
import {
  BRANCH_PAGE,
  BUCKET_ELEMENT,
  ELEMENT_BYTES,
  LEAF_PAGE,
  PAGE_HEADER_BYTES,
  compareAt,
  readU16,
  readU32,
  readU64,
} from './format.ts';

/** The bytes are immutable, so views of them stay valid. */
export class Page {
  readonly id: number;
  /** Includes the overflow pages. */
  readonly bytes: Uint8Array;
  readonly isLeaf: boolean;
  readonly count: number;
  /**
   * The parent page and index that the key bounds were last checked against; see PageStore.child.
   */
  checkedUnder = -1;
  checkedAt = -1;
  /** Branches only: the exclusive upper bound of the subtree's keys, derived from its ancestors. */
  upper: Uint8Array | undefined;
  /** The CRC-32C of `bytes`, if it was computed when they were read from the file. */
  crc: number | undefined = undefined;
  private readonly posAt: number;
  /** Length of the keys' common prefix; -1 until computed. */
  private differAt = -1;
  /**
   * The first key's bytes after the common prefix, and the distance to the last key's; see `guess`.
   */
  private firstWord = 0;
  private wordSpan = 0;

  constructor(id: number, bytes: Uint8Array) {
    this.id = id;
    this.bytes = bytes;
    this.isLeaf = readU16(bytes, 8) === LEAF_PAGE;
    this.count = readU16(bytes, 10);
    this.posAt = PAGE_HEADER_BYTES + (this.isLeaf ? 4 : 0);
  }

  /** The same page backed by `bytes`. */
  copy(bytes: Uint8Array): Page {
    const copy = new Page(this.id, bytes);
    copy.checkedUnder = this.checkedUnder;
    copy.checkedAt = this.checkedAt;
    copy.upper = this.upper;
    return copy;
  }

  keyStart(index: number): number {
    const at = index * ELEMENT_BYTES;
    return PAGE_HEADER_BYTES + at + readU32(this.bytes, this.posAt + at);
  }

  keyBytes(index: number): number {
    return readU32(this.bytes, this.posAt + 4 + index * ELEMENT_BYTES);
  }

  valueBytes(index: number): number {
    return readU32(this.bytes, PAGE_HEADER_BYTES + 12 + index * ELEMENT_BYTES);
  }

  key(index: number): Uint8Array {
    const start = this.keyStart(index);
    return this.bytes.subarray(start, start + this.keyBytes(index));
  }

  value(index: number): Uint8Array {
    const start = this.keyStart(index) + this.keyBytes(index);
    return this.bytes.subarray(start, start + this.valueBytes(index));
  }

  childId(index: number): number {
    return readU64(this.bytes, PAGE_HEADER_BYTES + 8 + index * ELEMENT_BYTES);
  }

  childChecksum(index: number): number {
    const last = this.count - 1;
    const start = trailerStart(this.bytes, this.count, this.keyStart(last) + this.keyBytes(last));
    return start === 0 ? NO_CHECKSUM : readChecksum(this.bytes, start + index * CHECKSUM_BYTES);
  }

  compareKey(index: number, key: Uint8Array): number {
    const start = this.keyStart(index);
    return compareAt(this.bytes, start, start + this.keyBytes(index), key);
  }

  compareWith(index: number, other: Page, otherIndex: number): number {
    const bytes = this.bytes;
    const others = other.bytes;
    let a = this.keyStart(index);
    let b = other.keyStart(otherIndex);
    const aEnd = a + this.keyBytes(index);
    const bEnd = b + other.keyBytes(otherIndex);
    for (; a < aEnd && b < bEnd; a++, b++) {
      const difference = bytes[a]! - others[b]!;
      if (difference !== 0) return difference;
    }
    return aEnd - a - (bEnd - b);
  }

  /** Whether element `index` has a lower key than the next element. */
  isAscending(index: number): boolean {
    return this.compareWith(index, this, index + 1) < 0;
  }

  /** Index of the first key that is greater than or equal to `key`. */
  lowerBound(key: Uint8Array): number {
    const found = this.search(key);
    return found >= 0 ? found : ~found;
  }

  /** Whether `key` falls within this branch's range. */
  covers(key: Uint8Array): boolean {
    const { upper } = this;
    const isBelow = upper === undefined || compareAt(upper, 0, upper.length, key) > 0;
    return isBelow && this.compareKey(0, key) <= 0;
  }

  /** Index of the child that may contain `key`: the last one whose separator does not exceed it. */
  childIndex(key: Uint8Array): number {
    const found = this.search(key);
    return found >= 0 ? found : Math.max(~found - 1, 0);
  }

  /**
   * Returns the index of `key`, or `~index` of the first greater key. Revisions are spaced almost
   * evenly and every probe is a cache miss, so this starts at an interpolated position and gallops
   * from there. The common prefix is compared only once.
   */
  search(key: Uint8Array): number {
    let probe = this.guess(key);
    const { bytes, count, differAt } = this;
    let low = -1;
    let high = count;
    let step = 1;
    let same = 0;
    while (high - low > 1) {
      const start = this.keyStart(probe);
      const order = compareAt(bytes, start, start + this.keyBytes(probe), key, same);
      if (order === 0) return probe;
      if (same < differAt) {
        if (!beginsWith(key, bytes, start, differAt)) return order > 0 ? ~0 : ~count;
        same = differAt;
      }
      if (order < 0) low = probe;
      else high = probe;
      const isBracketed = low >= 0 && high < count;
      probe = isBracketed ? (low + high) >>> 1 : order < 0 ? low + step : high - step;
      if (probe <= low || probe >= high) probe = (low + high) >>> 1;
      step *= 2;
    }
    return ~high;
  }

  /** Interpolates the position of `key`. It affects only speed, not the result. */
  private guess(key: Uint8Array): number {
    if (this.differAt < 0) this.measure();
    const last = this.count - 1;
    if (this.wordSpan === 0) return last >>> 1;
    const part = (wordAt(key, this.differAt, key.length) - this.firstWord) / this.wordSpan;
    return part <= 0 ? 0 : part >= 1 ? last : Math.floor(part * last);
  }

  private measure(): void {
    const { bytes, count } = this;
    this.differAt = 0;
    if (count < 2) return;
    const first = this.keyStart(0);
    const last = this.keyStart(count - 1);
    const firstEnd = first + this.keyBytes(0);
    const lastEnd = last + this.keyBytes(count - 1);
    let at = 0;
    while (first + at < firstEnd && bytes[first + at] === bytes[last + at]) at++;
    this.firstWord = wordAt(bytes, first + at, firstEnd);
    this.wordSpan = wordAt(bytes, last + at, lastEnd) - this.firstWord;
    this.differAt = at;
  }
}

/** Whether `key` starts with the `length` bytes at `start`. */
function beginsWith(key: Uint8Array, bytes: Uint8Array, start: number, length: number): boolean {
  if (key.length < length) return false;
  for (let i = 0; i < length; i++) if (key[i] !== bytes[start + i]) return false;
  return true;
}

/** Reads three bytes as a big-endian number, padding with zeros. */
function wordAt(bytes: Uint8Array, at: number, end: number): number {
  const first = at < end ? bytes[at]! << 16 : 0;
  const second = at + 1 < end ? bytes[at + 1]! << 8 : 0;
  return first | second | (at + 2 < end ? bytes[at + 2]! : 0);
}

/** The file that a page is read from. */
export interface PageSource {
  readonly file: { readonly path: string };
  /** Exclusive upper bound of page IDs. */
  readonly highWater: number;
  corrupt(id: number, offset: number, what: string): BackendCorruptError;
}

/**
 * Validates everything that later code trusts: page type, element positions, key order and child
 * IDs. bbolt packs keys and values without gaps or spare pages, so a corrupt count or length is
 * detected even if it stays within the page.
 * @param holdsBuckets every value in the root tree is a bucket; no value elsewhere is
 * @throws BackendCorruptError at the first invalid field
 */
export function validatePage(
  page: Page,
  source: PageSource,
  pageBytes: number,
  holdsBuckets: boolean,
): void {
  const bytes = page.bytes;
  const fail = (offset: number, what: string): never => {
    throw source.corrupt(page.id, offset, what);
  };
  const flags = readU16(bytes, 8);
  if (flags !== LEAF_PAGE && flags !== BRANCH_PAGE)
    fail(8, `flags 0x${flags.toString(16)} are not valid for a branch or leaf page`);
  if (flags === BRANCH_PAGE && page.count === 0) fail(10, 'the branch page has no children');
  let end = PAGE_HEADER_BYTES + page.count * ELEMENT_BYTES;
  if (end > bytes.length) fail(10, `${page.count} elements do not fit in the page`);
  for (let i = 0; i < page.count; i++) {
    const at = PAGE_HEADER_BYTES + i * ELEMENT_BYTES;
    const start = page.keyStart(i);
    if (start !== end) fail(at, `element ${i} starts at ${start}, expected ${end}`);
    end = start + page.keyBytes(i) + (page.isLeaf ? page.valueBytes(i) : 0);
    if (end > bytes.length) fail(at, `element ${i} extends past the end of the page`);
    if (page.keyBytes(i) === 0) fail(at, `element ${i} has an empty key`);
    if (i > 0 && !page.isAscending(i - 1)) fail(at, `the key of element ${i} is out of order`);
    if (page.isLeaf) {
      const elementFlags = readU32(bytes, at);
      if (elementFlags === BUCKET_ELEMENT && !holdsBuckets)
        throw new BackendUnsupportedError(source.file.path, 'nested buckets are not supported');
      if (elementFlags > BUCKET_ELEMENT)
        fail(at, `element ${i} has unknown flags 0x${elementFlags.toString(16)}`);
      if (elementFlags !== BUCKET_ELEMENT && holdsBuckets)
        fail(at, `element ${i} of the root tree is not a bucket`);
    } else if (
      page.childId(i) < 2 ||
      page.childId(i) >= source.highWater ||
      page.childId(i) === page.id
    )
      fail(at + 8, `element ${i} points to invalid page ${page.childId(i)}`);
  }
  // Before late 2017, bbolt added an empty page to a node that filled its pages exactly.
  if (bytes.length - end > pageBytes)
    fail(12, `${readU32(bytes, 12)} overflow pages are more than the content needs`);
}
