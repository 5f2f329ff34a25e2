// The in-memory index. It maps each key to its revisions, stored newest first as a chain of pool
// records, and finds a key's version at a given main revision. An etcd generation corresponds to a
// run of records that ends in a tombstone.
import { assert } from '../../../foundation/base/index.ts';
import { ChainSearch } from './chain-search.ts';
import { newSize, type StoredSize, type Leaf } from './leaf-sums.ts';
import { lowerBound, MAX_KEYS, OrderedKeys } from './ordered-keys.ts';
import { NO_RECORD, RevisionPool } from './revision-pool.ts';

/** The end of an unbounded range. */
export const NO_BOUND = '';

/**
 * Called for each key in order, with its record at the requested revision. Return false to stop.
 */
export type VisitKey = (key: string, record: number) => boolean;

/** Called with each revision that a compaction removes. */
export type OnRemoved = (main: number, sub: number) => void;

/** A piece is read at once, and nobody is charged for it. */
const PIECE_BYTES = 1024 * 1024;

export class KeyIndex {
  readonly pool = new RevisionPool();
  private readonly search = new ChainSearch(this.pool);
  private readonly ordered = new OrderedKeys({
    isLive: (slot) => !this.pool.isTombstone(slot),
    liveBytes: (slot) => this.liveBytesOf(slot),
    historyBytes: (slot) => this.pool.bytesOf(slot) - this.liveBytesOf(slot),
  });
  private live = 0;

  /** Keys that currently exist. */
  get liveKeys(): number {
    return this.live;
  }

  /** Keys with at least one stored revision, including deleted keys. */
  get size(): number {
    return this.ordered.size;
  }

  /** Total length of those keys. */
  get keyBytes(): number {
    return this.ordered.keyBytes;
  }

  get revisions(): number {
    return this.pool.size;
  }

  /**
   * The index's own string for the last key put or loaded. Retaining this one avoids a duplicate.
   */
  get soughtKey(): string {
    return this.ordered.key;
  }

  /** The newest record of `soughtKey`. */
  get soughtRecord(): number {
    return this.ordered.slot;
  }

  /** Seeks to the key and returns its newest record, or NO_RECORD. */
  newest(key: string): number {
    return this.ordered.seek(key) ? this.ordered.slot : NO_RECORD;
  }

  /** The key's record as of `main`, or NO_RECORD if the key did not exist then. */
  at(key: string, main: number): number {
    return this.liveAsOf(this.newest(key), main);
  }

  /** Like `at`, optimized for ascending keys. */
  atNear(key: string, main: number): number {
    return this.ordered.seekNear(key) ? this.liveAsOf(this.ordered.slot, main) : NO_RECORD;
  }

  /** The revision must be greater than all others of the key. */
  put(key: string, main: number, sub: number): void {
    this.putSought(key, this.newest(key), main, sub);
  }

  /**
   * Like `put`, directly after `newest(key)` returned `newest`.
   * @returns the key's record, which now holds this revision
   */
  putSought(key: string, newest: number, main: number, sub: number): number {
    const pool = this.pool;
    if (newest === NO_RECORD) return this.add(key, main, sub, main, 1);
    if (pool.isTombstone(newest)) this.push(newest, main, sub, main, 1);
    else this.push(newest, main, sub, pool.createdOf(newest), pool.versionOf(newest) + 1);
    return newest;
  }

  /**
   * Records a deletion at a revision greater than all others of the key. Returns false if the key
   * does not exist.
   */
  tombstone(key: string, main: number, sub: number): boolean {
    const { ordered, pool } = this;
    if (!ordered.seekNear(key)) return false;
    const { slot } = ordered;
    if (pool.isTombstone(slot)) return false;
    this.push(slot, main, sub, pool.createdOf(slot), -(pool.versionOf(slot) + 1));
    return true;
  }

  /** Records the stored size of the put or tombstone that was just added. */
  recordSize(bytes: number): void {
    const { ordered, pool } = this;
    const { slot } = ordered;
    pool.setBytes(slot, pool.bytesOf(slot) + bytes);
    if (pool.isTombstone(slot)) ordered.grow(0, 0, bytes);
    else ordered.grow(0, bytes, 0);
  }

  /**
   * Loads a key's revisions from the backend; earlier ones may have been compacted. `records` [lo,
   * hi) must be ascending and newer than those already indexed, with version -1 for tombstones.
   * Returns the number of tombstones skipped because they follow another.
   */
  load(key: string, records: Uint32Array, lo: number, hi: number): number {
    const { ordered, pool } = this;
    const isKnown = ordered.seekNear(key);
    const before = isKnown ? ordered.slot : NO_RECORD;
    let newest = before;
    let left = 0;
    for (let i = lo; i < hi; i++) {
      const record = records[i]!;
      if (this.chain(record, newest)) newest = record;
      else left++;
    }
    if (newest === before) return left;
    this.search.forget(before);
    if (isKnown) ordered.leaf.slots[ordered.at] = newest;
    else ordered.insert(key, newest);
    const wasLive = before !== NO_RECORD && !pool.isTombstone(before) ? 1 : 0;
    const liveBytes = this.liveBytesOf(newest) - this.liveBytesOf(before);
    ordered.grow(0, liveBytes, pool.bytesOf(newest) - pool.bytesOf(before) - liveBytes);
    this.changed(pool.mainOf(newest), (pool.isTombstone(newest) ? 0 : 1) - wasLive);
    return left;
  }

  /** Visits the keys of [from, to) that exist at `main`. */
  visit(from: string, to: string, main: number, visitKey: VisitKey): void {
    const { leaves } = this.ordered;
    this.ordered.seek(from);
    let { position, at } = this.ordered;
    for (; position < leaves.length; position++, at = 0) {
      const { keys, slots } = this.ordered.leafAt(position);
      const end = endIn(keys, to);
      for (; at < end; at++) {
        const record = this.search.latestAsOf(slots[at]!, main);
        if (record === NO_RECORD || this.pool.isTombstone(record)) continue;
        if (!visitKey(keys[at]!, record)) return;
      }
      if (end < keys.length) return;
    }
  }

  /**
   * Appends the revisions of up to `limit` keys (0 for all) in [from, to) that exist at `main`.
   * Returns false if it stopped at the limit.
   */
  collect(
    from: string,
    to: string,
    main: number,
    limit: number,
    mains: number[],
    subs: number[],
  ): boolean {
    const { pool } = this;
    const { leaves } = this.ordered;
    if (to !== NO_BOUND && to <= from) return true;
    this.ordered.seek(from);
    let { position, at } = this.ordered;
    for (; position < leaves.length; position++, at = 0) {
      const { keys, slots } = this.ordered.leafAt(position);
      const end = endIn(keys, to);
      for (; at < end; at++) {
        const record = this.search.latestAsOf(slots[at]!, main);
        if (record === NO_RECORD || pool.isTombstone(record)) continue;
        mains.push(pool.mainOf(record));
        subs.push(pool.subOf(record));
        if (mains.length === limit) return false;
      }
      if (end < keys.length) return true;
    }
    return true;
  }

  /**
   * Counts the keys in [from, to) that exist at `main`. A leaf unchanged since then is counted in
   * constant time.
   */
  count(from: string, to: string, main: number): number {
    const { leaves } = this.ordered;
    if (to !== NO_BOUND && to <= from) return 0;
    const first = this.ordered.leafFor(from);
    const last = to === NO_BOUND ? leaves.length - 1 : this.ordered.leafFor(to);
    let total = 0;
    for (let position = first; position <= last; position++) {
      const leaf = this.ordered.leafAt(position);
      const lo = position === first ? lowerBound(leaf.keys, from) : 0;
      const hi =
        position === last && to !== NO_BOUND ? lowerBound(leaf.keys, to) : leaf.keys.length;
      const whole = lo === 0 && hi === leaf.keys.length;
      total += whole && leaf.newest <= main ? leaf.live : this.countIn(leaf, lo, hi, main);
    }
    return total;
  }

  /**
   * Splits a range into pieces of a few hundred keys, or fewer if their current values are large:
   * returns the start of the second piece, if there is one.
   */
  nextPiece(from: string, to: string): string | undefined {
    const { leaves } = this.ordered;
    const position = this.ordered.leafFor(from);
    const next = this.keyAfterPiece(leaves[position], from) ?? leaves[position + 1]?.keys[0];
    return next === undefined || (to !== NO_BOUND && next >= to) ? undefined : next;
  }

  /** Estimates the number of keys in [from, to), including deleted ones, with two lookups. */
  roughCount(from: string, to: string): number {
    const { ordered } = this;
    const last = to === NO_BOUND ? ordered.leaves.length - 1 : ordered.leafFor(to);
    return Math.max(0, last - ordered.leafFor(from)) * MAX_KEYS;
  }

  /** The current key count and stored size of [from, to). */
  sizeOf(from: string, to: string): StoredSize {
    const { ordered } = this;
    const { leaves } = ordered;
    const size = newSize();
    if (to !== NO_BOUND && to <= from) return size;
    const first = ordered.leafFor(from);
    const last = to === NO_BOUND ? leaves.length : ordered.leafFor(to);
    const firstLeaf = ordered.leafAt(first);
    const lo = lowerBound(firstLeaf.keys, from);
    if (first === last) {
      this.addSizes(firstLeaf, lo, lowerBound(firstLeaf.keys, to), size);
      return size;
    }
    this.addSizes(firstLeaf, lo, Infinity, size);
    ordered.sums.addTo(size, first + 1, last);
    if (to === NO_BOUND) return size;
    const lastLeaf = ordered.leafAt(last);
    this.addSizes(lastLeaf, 0, lowerBound(lastLeaf.keys, to), size);
    return size;
  }

  /**
   * The indexed keys from `from` to the end of one leaf, including deleted keys. Empty after the
   * last key.
   */
  keysFrom(from: string): readonly string[] {
    this.ordered.seek(from);
    const { leaf, leaves, at, position } = this.ordered;
    return at < leaf.keys.length ? leaf.keys.slice(at) : (leaves[position + 1]?.keys.slice() ?? []);
  }

  /** Whether any key exists at `main`. */
  anyAt(main: number): boolean {
    let found = false;
    this.visit('', NO_BOUND, main, () => {
      found = true;
      return false;
    });
    return found;
  }

  /**
   * Whether a compaction at `main` keeps this revision. It must be the key's latest as of `main`. A
   * tombstone is kept only if it is at `main`, because a watcher starting there must see it.
   */
  keeps(key: string, main: number, revisionMain: number, revisionSub: number): boolean {
    const record = this.search.latestAsOf(this.newest(key), main);
    if (!this.isRecordOf(record, revisionMain, revisionSub)) return false;
    return revisionMain === main || !this.pool.isTombstone(record);
  }

  isRecordOf(record: number, main: number, sub: number): boolean {
    const { pool } = this;
    return record !== NO_RECORD && pool.mainOf(record) === main && pool.subOf(record) === sub;
  }

  /**
   * Removes the key's revisions that a compaction at `main` discards. Returns the record kept as of
   * `main`, or NO_RECORD.
   */
  compact(key: string, main: number, onRemoved?: OnRemoved): number {
    const pool = this.pool;
    const slot = this.newest(key);
    let later = NO_RECORD;
    let record = slot;
    while (record !== NO_RECORD && pool.mainOf(record) > main) {
      later = record;
      record = pool.olderOf(record);
    }
    if (record === NO_RECORD) return NO_RECORD;
    this.search.forget(slot);
    const stays = !pool.isTombstone(record) || pool.mainOf(record) === main;
    this.forgetBytes(slot, stays ? pool.olderOf(record) : record);
    this.releaseFrom(pool.olderOf(record), onRemoved);
    pool.setOlder(record, NO_RECORD);
    if (stays) return record;
    if (later !== NO_RECORD) pool.setOlder(later, NO_RECORD);
    else this.ordered.remove();
    this.releaseFrom(record, onRemoved);
    return NO_RECORD;
  }

  /** Compacts the keys from `from` to the end of one leaf. Returns the next key, if any. */
  compactLeaf(from: string, main: number, onRemoved: OnRemoved): string | undefined {
    const { ordered, pool } = this;
    ordered.seek(from);
    const { leaf, at } = ordered;
    const next = ordered.leaves[ordered.position + 1]?.keys[0];
    const withHistory = leaf.keys.filter((_, i) => {
      const slot = leaf.slots[i]!;
      return i >= at && (pool.olderOf(slot) !== NO_RECORD || pool.isTombstone(slot));
    });
    for (const key of withHistory) this.compact(key, main, onRemoved);
    return next;
  }

  /** Like `compactLeaf`, but moves the keys' records to the first pages of the pool. */
  packLeaf(from: string): string | undefined {
    const { ordered } = this;
    ordered.seek(from);
    const { keys, slots } = ordered.leaf;
    for (let { at } = ordered; at < keys.length; at++) {
      this.search.forget(slots[at]!);
      slots[at] = this.pool.pack(slots[at]!);
    }
    return ordered.leaves[ordered.position + 1]?.keys[0];
  }

  /**
   * Subtracts the size of `gone` and all older records from the cumulative sizes of the newer ones.
   */
  private forgetBytes(slot: number, gone: number): void {
    const { pool } = this;
    const bytes = pool.bytesOf(gone);
    if (bytes === 0) return;
    for (let record = slot; record !== gone; record = pool.olderOf(record))
      pool.setBytes(record, pool.bytesOf(record) - bytes);
    this.ordered.grow(0, 0, -bytes);
  }

  /** The first key of the leaf that has PIECE_BYTES between `from` and itself. */
  private keyAfterPiece(leaf: Leaf | undefined, from: string): string | undefined {
    if (leaf === undefined || leaf.liveBytes <= PIECE_BYTES) return undefined;
    let at = lowerBound(leaf.keys, from);
    for (let bytes = 0; at < leaf.keys.length && bytes < PIECE_BYTES; at++)
      bytes += this.liveBytesOf(leaf.slots[at]!);
    return leaf.keys[at];
  }

  private addSizes(leaf: Leaf, lo: number, hi: number, size: StoredSize): void {
    const end = Math.min(hi, leaf.keys.length);
    for (let i = lo; i < end; i++) {
      const slot = leaf.slots[i]!;
      const liveBytes = this.liveBytesOf(slot);
      if (!this.pool.isTombstone(slot)) size.keys++;
      size.liveBytes += liveBytes;
      size.historyBytes += this.pool.bytesOf(slot) - liveBytes;
    }
  }

  private liveBytesOf(slot: number): number {
    return this.pool.isTombstone(slot) ? 0 : this.pool.ownBytesOf(slot);
  }

  private countIn(leaf: Leaf, lo: number, hi: number, main: number): number {
    let total = 0;
    for (let i = lo; i < hi; i++) {
      const record = this.search.latestAsOf(leaf.slots[i]!, main);
      if (record !== NO_RECORD && !this.pool.isTombstone(record)) total++;
    }
    return total;
  }

  private liveAsOf(slot: number, main: number): number {
    const record = this.search.latestAsOf(slot, main);
    return record !== NO_RECORD && this.pool.isTombstone(record) ? NO_RECORD : record;
  }

  /** Inserts the key at the last seek position and returns its slot. */
  private add(key: string, main: number, sub: number, created: number, version: number): number {
    const slot = this.pool.allocate(main, sub, created, version, NO_RECORD);
    this.ordered.insert(key, slot);
    this.changed(main, version > 0 ? 1 : 0);
    return slot;
  }

  /**
   * Adds a revision to the key at the last seek position. The previous one moves to a new record.
   */
  private push(slot: number, main: number, sub: number, created: number, version: number): void {
    const pool = this.pool;
    const before = pool.mainOf(slot);
    assert(
      main > before || (main === before && sub > pool.subOf(slot)),
      'revisions of a key ascend',
    );
    this.changed(main, (version > 0 ? 1 : 0) - (pool.isTombstone(slot) ? 0 : 1));
    const liveBytes = this.liveBytesOf(slot);
    this.ordered.grow(0, -liveBytes, liveBytes);
    pool.set(slot, main, sub, created, version, pool.copy(slot));
  }

  /**
   * Links `record` in front of `before`, if any. Releases it and returns false if both are
   * tombstones.
   */
  private chain(record: number, before: number): boolean {
    const { pool } = this;
    if (before === NO_RECORD) return true;
    const bytes = pool.bytesOf(record) + pool.bytesOf(before);
    const isDeleted = pool.isTombstone(before);
    const main = pool.mainOf(record);
    const sub = pool.subOf(record);
    if (pool.isTombstone(record)) {
      if (isDeleted) {
        pool.release(record);
        return false;
      }
      const version = -(pool.versionOf(before) + 1);
      pool.set(record, main, sub, pool.createdOf(before), version, before);
    } else if (isDeleted) pool.set(record, main, sub, main, 1, before);
    else pool.set(record, main, sub, pool.createdOf(before), pool.versionOf(before) + 1, before);
    pool.setBytes(record, bytes);
    return true;
  }

  private changed(main: number, live: number): void {
    const { leaf } = this.ordered;
    if (main > leaf.newest) leaf.newest = main;
    this.ordered.grow(live, 0, 0);
    this.live += live;
    assert(this.live >= 0 && this.live <= this.ordered.size, 'every live key is in the index');
  }

  private releaseFrom(record: number, onRemoved: OnRemoved | undefined): void {
    while (record !== NO_RECORD) {
      onRemoved?.(this.pool.mainOf(record), this.pool.subOf(record));
      const older = this.pool.olderOf(record);
      this.pool.release(record);
      record = older;
    }
  }
}

/** The number of a leaf's keys that are before `to`. */
function endIn(keys: readonly string[], to: string): number {
  const last = keys[keys.length - 1];
  return to !== NO_BOUND && last !== undefined && last >= to ? lowerBound(keys, to) : keys.length;
}
