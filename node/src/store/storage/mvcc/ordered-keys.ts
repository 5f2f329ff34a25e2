// A sorted map from keys to slots: a list of leaves with up to 212 keys each, searched by their
// first keys. Two levels are enough, since ten million keys need about 70,000 leaves and only one
// insert in 106 adds a leaf. A lookup among a million keys takes 1 µs; a Map would take 0.9 µs and
// 40 MB more.
//
// Each leaf also tracks its live key count, its sizes and its latest revision, so counting a prefix
// takes one step per leaf instead of one per key.
import { assert, present } from '../../../foundation/base/index.ts';
import { LeafSums, type Leaf } from './leaf-sums.ts';

/**
 * Matches a growth step of V8's arrays (17, 41, 77, 131, 212), so a full leaf wastes no capacity.
 */
export const MAX_KEYS = 212;
const HALF = MAX_KEYS >>> 1;
/** A leaf with fewer keys tries to merge with a sibling. */
const SPARSE = 40;

/** Size information for the key in a slot. */
export interface SlotSizes {
  /** Whether the key currently exists. */
  isLive(slot: number): boolean;
  /** Size of the latest revision; 0 for a deleted key. */
  liveBytes(slot: number): number;
  /** Size of all other revisions. */
  historyBytes(slot: number): number;
}

export class OrderedKeys {
  /** The leaf found by the last `seek`. */
  leaf: Leaf = newLeaf();
  /** In key order. A leaf can be empty only if it is the only one. */
  readonly leaves: Leaf[] = [this.leaf];
  /** The index of that leaf. */
  position = 0;
  /** The index in that leaf of the first key greater than or equal to the sought key. */
  at = 0;
  readonly sums = new LeafSums(this.leaves);
  /** Total length of all keys. */
  keyBytes = 0;
  private readonly firsts: string[] = [''];
  private readonly sizes: SlotSizes;
  private count = 0;

  constructor(sizes: SlotSizes) {
    this.sizes = sizes;
  }

  get size(): number {
    return this.count;
  }

  /** The key at the seek position. */
  get key(): string {
    return present(this.leaf.keys[this.at], 'the last seek found a key');
  }

  /** The slot of that key. */
  get slot(): number {
    // A leaf keeps stale slots after its last key, so their presence proves nothing.
    assert(this.at < this.leaf.keys.length, 'the last seek found a key');
    return this.leaf.slots[this.at]!;
  }

  leafAt(position: number): Leaf {
    return present(this.leaves[position], 'every first key has a leaf');
  }

  /** Seeks to `key` and returns whether it is present. */
  seek(key: string): boolean {
    this.position = this.leafFor(key);
    this.leaf = this.leafAt(this.position);
    this.at = lowerBound(this.leaf.keys, key);
    return this.leaf.keys[this.at] === key;
  }

  /**
   * Like `seek`, optimized for roughly ascending keys: it tries the next key and the end of the
   * current leaf first.
   */
  seekNear(key: string): boolean {
    const { leaf, position, firsts } = this;
    const next = this.at + 1;
    if (this.leaves[position] === leaf && next < leaf.keys.length && leaf.keys[next] === key) {
      this.at = next;
      return true;
    }
    const isHere =
      position < firsts.length &&
      this.leaves[position] === leaf &&
      firsts[position]! <= key &&
      (position + 1 === firsts.length || key < firsts[position + 1]!);
    if (!isHere) return this.seek(key);
    const { keys } = leaf;
    const last = keys[keys.length - 1];
    this.at = last === undefined || last < key ? keys.length : lowerBound(keys, key);
    return keys[this.at] === key;
  }

  /** Index of the leaf that may contain `key`. */
  leafFor(key: string): number {
    let lo = 0;
    let hi = this.firsts.length;
    while (lo < hi) {
      const middle = (lo + hi) >>> 1;
      if (this.firsts[middle]! <= key) lo = middle + 1;
      else hi = middle;
    }
    return lo === 0 ? 0 : lo - 1;
  }

  /**
   * Inserts the key after a failed seek. `leaf` and `at` then point to it. The leaf's totals are
   * not updated.
   */
  insert(key: string, slot: number): void {
    this.count++;
    this.keyBytes += key.length;
    if (this.leaf.keys.length === MAX_KEYS) this.splitForInsert();
    const { keys, slots } = this.leaf;
    if (this.at === keys.length) keys.push(key);
    else {
      slots.copyWithin(this.at + 1, this.at, keys.length);
      keys.splice(this.at, 0, key);
    }
    slots[this.at] = slot;
    if (this.at === 0) this.firsts[this.position] = key;
  }

  /** Adds to the totals of the current leaf. */
  grow(keys: number, liveBytes: number, historyBytes: number): void {
    const { leaf } = this;
    leaf.live += keys;
    leaf.liveBytes += liveBytes;
    leaf.historyBytes += historyBytes;
    this.sums.grow(this.position, keys, liveBytes, historyBytes);
  }

  /** Removes the key at the seek position, which must be deleted already. */
  remove(): void {
    const { keys, slots } = this.leaf;
    assert(!this.sizes.isLive(this.slot), 'only a deleted key leaves the index');
    slots.copyWithin(this.at, this.at + 1, keys.length);
    this.keyBytes -= this.key.length;
    keys.splice(this.at, 1);
    this.count--;
    if (keys.length === 0) {
      assert(
        this.leaf.live === 0 && this.leaf.historyBytes === 0,
        'an empty leaf has no live keys or history',
      );
      if (this.leaves.length > 1) this.dropLeaf(this.position);
      return;
    }
    if (this.at === 0) this.firsts[this.position] = this.key;
    if (keys.length < SPARSE) this.join();
  }

  /** Splits the full leaf and moves the seek position to the correct half. */
  private splitForInsert(): void {
    // Ascending inserts leave full leaves behind instead of half-empty ones.
    const atEnd = this.at === MAX_KEYS && this.position === this.leaves.length - 1;
    const keep = atEnd ? MAX_KEYS : HALF;
    const upper = this.split(keep);
    if (this.at <= HALF && !atEnd) return;
    this.leaf = upper;
    this.position++;
    this.at -= keep;
  }

  /** Moves all but the first `keep` keys into a new leaf. */
  private split(keep: number): Leaf {
    const lower = this.leaf;
    const upper = newLeaf();
    upper.newest = lower.newest;
    upper.slots.set(lower.slots.subarray(keep));
    upper.keys.push(...lower.keys.splice(keep));
    for (let i = 0; i < upper.keys.length; i++) {
      const slot = upper.slots[i]!;
      if (this.sizes.isLive(slot)) upper.live++;
      upper.liveBytes += this.sizes.liveBytes(slot);
      upper.historyBytes += this.sizes.historyBytes(slot);
    }
    lower.live -= upper.live;
    lower.liveBytes -= upper.liveBytes;
    lower.historyBytes -= upper.historyBytes;
    this.leaves.splice(this.position + 1, 0, upper);
    this.sums.moved(this.position);
    this.firsts.splice(this.position + 1, 0, upper.keys[0] ?? '');
    return upper;
  }

  /** Merges the sparse leaf with a sibling if together they fill at most half a leaf. */
  private join(): void {
    const left = this.position > 0 ? this.position - 1 : 0;
    const lower = this.leafAt(left);
    const upper = this.leaves[left + 1];
    if (upper === undefined || lower.keys.length + upper.keys.length > HALF) return;
    lower.slots.set(upper.slots.subarray(0, upper.keys.length), lower.keys.length);
    lower.keys.push(...upper.keys);
    lower.live += upper.live;
    lower.liveBytes += upper.liveBytes;
    lower.historyBytes += upper.historyBytes;
    lower.newest = Math.max(lower.newest, upper.newest);
    this.dropLeaf(left + 1);
  }

  private dropLeaf(position: number): void {
    this.sums.moved(Math.max(0, position - 1));
    this.leaves.splice(position, 1);
    this.firsts.splice(position, 1);
  }
}

function newLeaf(): Leaf {
  return {
    keys: [],
    slots: new Uint32Array(MAX_KEYS),
    live: 0,
    liveBytes: 0,
    historyBytes: 0,
    newest: 0,
  };
}

/** Index of the first key that is greater than or equal to `key`. */
export function lowerBound(keys: readonly string[], key: string): number {
  let lo = 0;
  let hi = keys.length;
  while (lo < hi) {
    const middle = (lo + hi) >>> 1;
    if (keys[middle]! < key) lo = middle + 1;
    else hi = middle;
  }
  return lo;
}
