// An MSD radix sort for byte strings, several times faster than a comparison sort. Five bytes of
// each key and its number are packed into a 64-bit word, the words are sorted natively, and ties
// are sorted by the next five bytes.

/** Concatenated byte strings. Key i is bytes [starts[i], starts[i + 1]). */
export interface PackedKeys {
  readonly bytes: Uint8Array;
  readonly starts: Uint32Array;
  readonly count: number;
}

/** A key's number occupies 24 bits of the word. */
export const MAX_SORTED_KEYS = 1 << 24;
const NUMBER_MASK = MAX_SORTED_KEYS - 1;
const PREFIX_BYTES = 5;
/** Ranges this small use insertion sort. */
const FEW = 12;

/** The index of a word's upper half depends on endianness. */
const UPPER = new Uint32Array(new BigUint64Array([1n]).buffer)[0] === 1 ? 1 : 0;
const LOWER = 1 - UPPER;

export class KeySorter {
  /** The upper half holds four key bytes; the lower half holds the fifth and the key's number. */
  private halves = new Uint32Array(0);
  private words = new BigUint64Array(0);
  private keys: PackedKeys = { bytes: new Uint8Array(0), starts: this.halves, count: 0 };

  /** Writes the key numbers to `order` in byte order. The sort is stable. */
  sort(keys: PackedKeys, order: Uint32Array): void {
    const { count } = keys;
    if (this.words.length < count) {
      this.words = new BigUint64Array(count);
      this.halves = new Uint32Array(this.words.buffer);
    }
    this.keys = keys;
    for (let i = 0; i < count; i++) this.halves[2 * i + LOWER] = i;
    this.sortRange(0, count, 0);
    for (let i = 0; i < count; i++) order[i] = this.numberAt(i);
  }

  private numberAt(position: number): number {
    return this.halves[2 * position + LOWER]! & NUMBER_MASK;
  }

  /**
   * Sorts positions [lo, hi), whose keys share their first `depth` bytes when padded with zeros.
   */
  private sortRange(lo: number, hi: number, depth: number): void {
    if (hi - lo <= FEW) {
      this.sortFew(lo, hi, depth);
      return;
    }
    const longest = this.longest(lo, hi);
    const from = this.firstDifference(lo, hi, depth, longest);
    if (from >= longest) {
      this.sortByLength(lo, hi);
      return;
    }
    this.setPrefixes(lo, hi, from);
    this.words.subarray(lo, hi).sort();
    for (let start = lo; start < hi;) {
      let end = start + 1;
      while (end < hi && this.isSamePrefix(start, end)) end++;
      if (end - start > 1) this.sortRange(start, end, from + PREFIX_BYTES);
      start = end;
    }
  }

  /**
   * The first offset from `depth` on at which the keys differ, so that every level makes progress.
   */
  private firstDifference(lo: number, hi: number, depth: number, longest: number): number {
    const { bytes, starts } = this.keys;
    const first = this.numberAt(lo);
    const a = starts[first]!;
    const aEnd = starts[first + 1]!;
    let common = longest;
    for (let position = lo + 1; position < hi && common > depth; position++) {
      const number = this.numberAt(position);
      const b = starts[number]!;
      const bEnd = starts[number + 1]!;
      let at = depth;
      while (
        at < common &&
        (a + at < aEnd ? bytes[a + at] : 0) === (b + at < bEnd ? bytes[b + at] : 0)
      )
        at++;
      common = at;
    }
    return common;
  }

  private longest(lo: number, hi: number): number {
    const { starts } = this.keys;
    let longest = 0;
    for (let position = lo; position < hi; position++) {
      const number = this.numberAt(position);
      const length = starts[number + 1]! - starts[number]!;
      if (length > longest) longest = length;
    }
    return longest;
  }

  private setPrefixes(lo: number, hi: number, from: number): void {
    const { bytes, starts } = this.keys;
    const { halves } = this;
    for (let position = lo; position < hi; position++) {
      const number = this.numberAt(position);
      const at = starts[number]! + from;
      const end = starts[number + 1]!;
      halves[2 * position + UPPER] =
        ((at < end ? bytes[at]! << 24 : 0) |
          (at + 1 < end ? bytes[at + 1]! << 16 : 0) |
          (at + 2 < end ? bytes[at + 2]! << 8 : 0) |
          (at + 3 < end ? bytes[at + 3]! : 0)) >>>
        0;
      halves[2 * position + LOWER] = ((at + 4 < end ? bytes[at + 4]! << 24 : 0) | number) >>> 0;
    }
  }

  private isSamePrefix(a: number, b: number): boolean {
    const { halves } = this;
    return (
      halves[2 * a + UPPER] === halves[2 * b + UPPER] &&
      halves[2 * a + LOWER]! >>> 24 === halves[2 * b + LOWER]! >>> 24
    );
  }

  /** For keys that differ only in trailing zeros. */
  private sortByLength(lo: number, hi: number): void {
    const { halves } = this;
    const { starts } = this.keys;
    for (let position = lo; position < hi; position++) {
      const number = this.numberAt(position);
      halves[2 * position + UPPER] = starts[number + 1]! - starts[number]!;
      halves[2 * position + LOWER] = number;
    }
    this.words.subarray(lo, hi).sort();
  }

  private sortFew(lo: number, hi: number, depth: number): void {
    const { halves } = this;
    for (let i = lo + 1; i < hi; i++) {
      const number = this.numberAt(i);
      let j = i;
      for (; j > lo && this.isAfter(this.numberAt(j - 1), number, depth); j--)
        halves[2 * j + LOWER] = this.numberAt(j - 1);
      halves[2 * j + LOWER] = number;
    }
  }

  private isAfter(a: number, b: number, depth: number): boolean {
    const { bytes, starts } = this.keys;
    const aStart = starts[a]!;
    const bStart = starts[b]!;
    const aLength = starts[a + 1]! - aStart;
    const bLength = starts[b + 1]! - bStart;
    const common = Math.min(aLength, bLength);
    for (let i = depth; i < common; i++) {
      const difference = bytes[aStart + i]! - bytes[bStart + i]!;
      if (difference !== 0) return difference > 0;
    }
    return aLength > bLength || (aLength === bLength && a > b);
  }
}
