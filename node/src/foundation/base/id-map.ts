// A map for short-lived entries with high churn, such as streams, calls and in-flight requests.
//
// V8's Map allocates a new table after enough changes, and the old table keeps its entries and
// points to the new one. Once an old table is promoted to the old generation, everything the map
// has held since survives until a full collection. Under load this caused three quarters of all
// promotions. This map reuses its arrays instead.

const FIRST_CAPACITY = 16;
const EMPTY = 0;
/** Marks a deleted bucket, so that probing continues past it. */
const TOMBSTONE = -1;
/** Most IDs are counters, and their low bits may be constant, so they need mixing. */
const SPREADING_FACTOR = 0x9e3779b1 | 0;

/** Keys are safe integers or bigints. Entries may be deleted during iteration, but not added. */
export class IdMap<K extends number | bigint, V> {
  /** In insertion order. A deleted slot has an undefined key. */
  private readonly keys = new Array<K | undefined>(FIRST_CAPACITY).fill(undefined);
  private readonly slots = new Array<V | undefined>(FIRST_CAPACITY).fill(undefined);
  /** Open-addressing table of slot + 1, with linear probing. Twice the capacity. */
  private index = new Int32Array(2 * FIRST_CAPACITY);
  private hashes = new Int32Array(FIRST_CAPACITY);
  private capacity = FIRST_CAPACITY;
  private first = 0;
  private end = 0;
  private count = 0;
  private readonly factor: number;

  /**
   * @param factor an odd 32-bit multiplier. Keep it secret when clients choose the keys, to prevent
   * hash flooding.
   */
  constructor(factor = SPREADING_FACTOR) {
    this.factor = factor;
  }

  get size(): number {
    return this.count;
  }

  has(key: K): boolean {
    return this.findBucket(key, this.hashOf(key)) >= 0;
  }

  get(key: K): V | undefined {
    const place = this.findBucket(key, this.hashOf(key));
    return place < 0 ? undefined : this.slots[this.index[place]! - 1];
  }

  set(key: K, value: V): void {
    const hash = this.hashOf(key);
    const place = this.findBucket(key, hash);
    if (place >= 0) {
      this.slots[this.index[place]! - 1] = value;
      return;
    }
    if (this.end === this.capacity) this.compact();
    this.keys[this.end] = key;
    this.slots[this.end] = value;
    this.hashes[this.end] = hash;
    this.addToIndex(hash, this.end++);
    this.count++;
  }

  delete(key: K): boolean {
    const { count } = this;
    this.take(key);
    return this.count < count;
  }

  /** Deletes a key and returns its value. */
  take(key: K): V | undefined {
    const place = this.findBucket(key, this.hashOf(key));
    if (place < 0) return undefined;
    const slot = this.index[place]! - 1;
    const value = this.slots[slot];
    this.index[place] = TOMBSTONE;
    this.keys[slot] = undefined;
    this.slots[slot] = undefined;
    this.count--;
    while (this.first < this.end && this.keys[this.first] === undefined) this.first++;
    return value;
  }

  clear(): void {
    this.keys.fill(undefined);
    this.slots.fill(undefined);
    this.index.fill(EMPTY);
    this.first = this.end = this.count = 0;
  }

  /** In insertion order. */
  *values(): Generator<V, void, undefined> {
    for (let slot = this.first; slot < this.end; slot++) {
      // A slot with a key has a value.
      if (this.keys[slot] !== undefined) yield this.slots[slot] as V;
    }
  }

  /** The key's bucket in `index`, or -1. */
  private findBucket(key: K, hash: number): number {
    const { index, hashes, keys } = this;
    const mask = index.length - 1;
    for (let place = hash & mask; ; place = (place + 1) & mask) {
      const pointer = index[place]!;
      if (pointer === EMPTY) return -1;
      if (pointer === TOMBSTONE || hashes[pointer - 1] !== hash) continue;
      if (keys[pointer - 1] === key) return place;
    }
  }

  private addToIndex(hash: number, slot: number): void {
    const { index } = this;
    const mask = index.length - 1;
    let place = hash & mask;
    while (index[place] !== EMPTY) place = (place + 1) & mask;
    index[place] = slot + 1;
  }

  /**
   * Removes deleted slots. Doubles the capacity if more than half is in use, and halves it if less
   * than an eighth is.
   */
  private compact(): void {
    const { keys, slots, hashes, capacity, count } = this;
    let to = 0;
    for (let from = this.first; from < this.end; from++) {
      if (keys[from] === undefined) continue;
      keys[to] = keys[from];
      hashes[to] = hashes[from]!;
      slots[to++] = slots[from];
    }
    keys.fill(undefined, to);
    slots.fill(undefined, to);
    if (count > capacity / 2) this.resize(2 * capacity);
    else if (count < capacity / 8 && capacity > FIRST_CAPACITY) this.resize(capacity / 2);
    else this.index.fill(EMPTY);
    this.first = 0;
    this.end = to;
    for (let slot = 0; slot < to; slot++) this.addToIndex(this.hashes[slot]!, slot);
  }

  private resize(capacity: number): void {
    this.capacity = capacity;
    const { hashes } = this;
    this.index = new Int32Array(2 * capacity);
    this.hashes = new Int32Array(capacity);
    this.hashes.set(hashes.subarray(0, capacity));
    this.keys.length = capacity;
    this.slots.length = capacity;
  }

  /** 30 bits fit in a V8 small integer, which needs no heap allocation. */
  private hashOf(key: number | bigint): number {
    const low = typeof key === 'number' ? key : Number(BigInt.asUintN(30, key));
    const mixed = Math.imul(low, this.factor);
    return mixed ^ (mixed >>> 15);
  }
}
