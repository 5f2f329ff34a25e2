// Reads a range in steps while other work runs. The result is still consistent, because the
// revisions are collected up front and are immutable.
import {
  EtcdError,
  Slab,
  assert,
  type MemoryPool,
  type Selection,
  type Steps,
} from '../../../foundation/base/index.ts';
import type { Finder } from '../backend/bucket.ts';
import type { PageUse } from '../backend/page-store.ts';
import type { EncodedSink } from './encoded.ts';
import type { KeyInterval } from './key-range.ts';
import { KeyScan, encodeKey } from './key-scan.ts';
import { selectKeys, type Arrangement, type IndexedKey } from './key-selection.ts';
import { revisionToRead, type RangeOptions } from './read.ts';
import { NO_RECORD } from './revision-pool.ts';
import type { StoreState } from './state.ts';

export type { EncodedSink };

export interface CursorOptions extends RangeOptions, Arrangement {
  /** The keys may come in any order, and so come in that of their pages. */
  readonly isUnordered?: boolean;
}

/** Where a scattered range is copied to, so that each of its pages is read only once. */
export type ReadAhead = MemoryPool | 'unpooled';

/** A range this small is treated like point reads, so its pages are cached. */
export const VERY_FEW_KEYS = 16;
/** A range this small is read within a millisecond. Larger ones bypass the cache. */
export const FEW_KEYS = 1000;
/** One step takes a few tenths of a millisecond. */
const STEP = { keys: 256, bytes: 128 * 1024 };
/** The read-ahead window. */
const WINDOW = { keys: 65_536, bytes: 64 * 1024 * 1024 };
/** Keys at most this many revisions apart are on the same or nearby pages. */
const NEAR_REVISIONS = 64;
/** A range is scattered if more than one in this many keys is far from the previous one. */
const SCATTERED = 16;

/** Copied KeyValues, indexed by position in the window. */
type Copies = (Uint8Array | undefined)[];

export class RangeCursor {
  /** The number of keys in the range, ignoring the limit. */
  readonly count: number;
  /** After `read`: whether `keep` has excluded a key. */
  more = false;
  private readonly current: () => StoreState;
  private readonly state: StoreState;
  private mains: number[] = [];
  private subs: number[] = [];
  private readonly keysOnly: boolean;
  private readonly scan: KeyScan | undefined;
  private readonly selecting: Steps<Selection<IndexedKey>> | undefined;
  private at = 0;

  /**
   * @param revision the latest that is visible to the reader
   * @throws EtcdError Compacted, FutureRev
   */
  constructor(
    current: () => StoreState,
    revision: number,
    range: KeyInterval,
    options: CursorOptions,
  ) {
    this.current = current;
    this.state = current();
    this.keysOnly = options.keysOnly === true;
    const main = revisionToRead(this.state, revision, options);
    if (needsSelection(options)) {
      this.selecting = selectKeys(current, range, main, options);
      this.count = this.state.index.count(range.from, range.to ?? `${range.from}\0`, main);
    } else if (this.keysOnly) {
      this.scan = new KeyScan(current, range, main, options.limit);
      this.count = this.scan.count;
    } else this.count = this.collect(range, main, options);
    if (options.isUnordered === true) this.sortByRevision();
    if (options.isDescending !== true) return;
    this.mains.reverse();
    this.subs.reverse();
  }

  /**
   * Passes the KeyValues to `sink`, in key order unless the options have another.
   * @throws EtcdError Compacted if a compaction or a leader's snapshot removed unread data
   */
  *read(sink: EncodedSink, memory?: ReadAhead): Steps<void> {
    if (this.scan !== undefined) return yield* this.scan.read(sink);
    if (this.selecting !== undefined) yield* this.adopt(yield* this.selecting, sink);
    const { length } = this.mains;
    const isScattered = memory !== undefined && length > FEW_KEYS && this.isScattered();
    const slab = isScattered ? new Slab(memory === 'unpooled' ? undefined : memory) : undefined;
    while (this.at < length) {
      const end = Math.min(this.at + WINDOW.keys, length);
      try {
        const copies = slab && (yield* this.readAhead(end, slab));
        while (this.step(sink, end, copies)) yield;
      } finally {
        slab?.reset();
      }
    }
  }

  /** Passes the selected keys on, or notes their revisions if their values are wanted. */
  private *adopt({ items, more }: Selection<IndexedKey>, sink: EncodedSink): Steps<void> {
    this.more = more;
    for (let at = 0; at < items.length; at++) {
      const { key, createRevision, modRevision, sub, version } = items[at]!;
      if (this.keysOnly) {
        sink.add(encodeKey(key, createRevision, modRevision, version), items.length - at - 1);
        if (at % STEP.keys === STEP.keys - 1) yield;
      } else {
        this.mains.push(modRevision);
        this.subs.push(sub);
      }
    }
  }

  /** Returns whether keys before `end` remain. */
  private step(sink: EncodedSink, end: number, copies: Copies | undefined): boolean {
    const finder = this.finder();
    const last = Math.min(this.at + STEP.keys, end);
    for (let bytes = 0; this.at < last && bytes < STEP.bytes; this.at++) {
      const encoded = copies?.[this.at % WINDOW.keys] ?? this.find(finder, this.at);
      sink.add(encoded, this.mains.length - this.at - 1);
      bytes += encoded.length;
    }
    return this.at < end;
  }

  /**
   * Copies the keys before `end` in revision order, so that each page is read once instead of once
   * per key. This saves 25% of the CPU when listing 50,000 keys of 1 KiB that were written in
   * random order.
   */
  private *readAhead(end: number, slab: Slab): Steps<Copies> {
    const order = byRevision(this.mains.slice(this.at, end), this.subs.slice(this.at, end));
    const copies: Copies = new Array<undefined>(order.length);
    for (let done = 0, bytes = 0; done < order.length && bytes < WINDOW.bytes;) {
      const finder = this.finder();
      const last = Math.min(done + STEP.keys, order.length);
      for (const enough = bytes + STEP.bytes; done < last && bytes < enough; done++) {
        const place = order[done]!;
        copies[place] = slab.copy(this.find(finder, this.at + place));
        bytes += finder.length;
      }
      yield;
    }
    return copies;
  }

  private sortByRevision(): void {
    if (this.mains.length <= FEW_KEYS || !this.isScattered()) return;
    const { mains, subs } = this;
    const order = byRevision(mains, subs);
    this.mains = Array.from(order, (at) => mains[at]!);
    this.subs = Array.from(order, (at) => subs[at]!);
  }

  private isScattered(): boolean {
    const { mains, subs } = this;
    let jumps = 0;
    for (let at = 1; at < mains.length; at++) {
      // One transaction can fill many pages.
      const ahead = mains[at]! - mains[at - 1]! || Math.abs(subs[at]! - subs[at - 1]!);
      if (ahead < 0 || ahead > NEAR_REVISIONS) jumps++;
    }
    return jumps * SCATTERED > mains.length;
  }

  /** Valid for one step. */
  private finder(): Finder {
    if (this.current() !== this.state) throw new EtcdError('Compacted');
    return this.state.keys.finder(pageUse(this.mains.length));
  }

  private find(finder: Finder, at: number): Uint8Array {
    if (!this.state.findWith(finder, this.mains[at]!, this.subs[at]!)) {
      assert(
        this.state.compactRevision > this.mains[at]!,
        'the backend has every indexed revision',
      );
      throw new EtcdError('Compacted');
    }
    return finder.bytes.subarray(finder.start, finder.start + finder.length);
  }

  private collect({ from, to }: KeyInterval, main: number, options: CursorOptions): number {
    const { state, mains, subs } = this;
    const { index } = state;
    const { accepts } = options;
    if (to !== undefined && accepts === undefined) {
      const isWhole = index.collect(from, to, main, options.limit ?? 0, mains, subs);
      return isWhole ? mains.length : index.count(from, to, main);
    }
    if (to !== undefined) {
      index.visit(from, to, main, (_key, record) => this.select(record, accepts));
      return index.count(from, to, main);
    }
    const record = index.at(from, main);
    if (record === NO_RECORD) return 0;
    this.select(record, accepts);
    return 1;
  }

  /** @returns true, to continue a visit */
  private select(record: number, accepts: CursorOptions['accepts']): true {
    const { pool } = this.state.index;
    if (accepts?.(pool.mainOf(record), pool.createdOf(record)) === false) return true;
    this.mains.push(pool.mainOf(record));
    this.subs.push(pool.subOf(record));
    return true;
  }
}

/** A whole range in either key order needs only the revisions, which take far less memory. */
function needsSelection(options: CursorOptions): boolean {
  const { sortBy, keep = 0, limit = 0, keysOnly = false, isDescending = false, accepts } = options;
  if (sortBy !== undefined || keep > 0) return true;
  return (isDescending || accepts !== undefined) && (keysOnly || limit > 0);
}

function pageUse(keys: number): PageUse {
  if (keys <= VERY_FEW_KEYS) return 'keep';
  return keys <= FEW_KEYS ? 'runs' : 'once';
}

/** Positions sorted by revision. All is packed into one number, because that sorts fastest. */
function byRevision(mains: readonly number[], subs: readonly number[]): Int32Array {
  const { length } = mains;
  const order = new Int32Array(length);
  let lowest = Infinity;
  let highest = 0;
  let subCount = 1;
  for (let at = 0; at < length; at++) {
    order[at] = at;
    lowest = Math.min(lowest, mains[at]!);
    highest = Math.max(highest, mains[at]!);
    subCount = Math.max(subCount, subs[at]! + 1);
  }
  // The order only affects speed. If the numbers do not fit, sub revisions lose their last digits.
  const places = Math.floor(Number.MAX_SAFE_INTEGER / length / (highest - lowest + 1));
  if (places === 0) return order;
  const width = Math.min(subCount, places);
  const subsPerPlace = Math.ceil(subCount / width);
  const sorted = new Float64Array(length);
  for (let at = 0; at < length; at++) {
    const place = (mains[at]! - lowest) * width + Math.floor(subs[at]! / subsPerPlace);
    sorted[at] = place * length + at;
  }
  sorted.sort();
  for (let i = 0; i < length; i++) order[i] = sorted[i]! % length;
  return order;
}
