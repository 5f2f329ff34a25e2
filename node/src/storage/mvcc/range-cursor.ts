// Reads a range in steps while other work runs. The result is still consistent, because the
// revisions are collected up front and are immutable.
import { EtcdError, Slab, assert, type MemoryPool, type Steps } from '../../base/index.ts';
import type { Finder } from '../backend/bucket.ts';
import type { PageUse } from '../backend/page-store.ts';
import type { EncodedSink } from './encoded.ts';
import { keyRange, type KeyInterval } from './key-range.ts';
import { KeyScan } from './key-scan.ts';
import { revisionToRead, type RangeOptions } from './read.ts';
import { NO_RECORD } from './revision-pool.ts';
import type { StoreState } from './state.ts';

export type { EncodedSink };

/** `keysOnly` cannot be combined with `isDescending` or `accepts`. */
export interface CursorOptions extends RangeOptions {
  /** Reads the selected keys from the last to the first. */
  readonly isDescending?: boolean;
  /**
   * Selects keys by what the index knows, so that no other value is read. It cannot have a limit.
   */
  readonly accepts?: ((modRevision: number, createRevision: number) => boolean) | undefined;
}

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
  private readonly current: () => StoreState;
  private readonly state: StoreState;
  private readonly mains: number[] = [];
  private readonly subs: number[] = [];
  private readonly keysOnly: KeyScan | undefined;
  private at = 0;

  /** @throws EtcdError Compacted, FutureRev */
  constructor(
    current: () => StoreState,
    key: Uint8Array,
    rangeEnd: Uint8Array | undefined,
    options: CursorOptions,
  ) {
    this.current = current;
    this.state = current();
    const range = keyRange(key, rangeEnd);
    const main = revisionToRead(this.state, this.state.revision, options);
    if (options.keysOnly === true) this.keysOnly = new KeyScan(current, range, main, options.limit);
    this.count = this.keysOnly?.count ?? this.collect(range, main, options);
    if (options.isDescending !== true) return;
    this.mains.reverse();
    this.subs.reverse();
  }

  /**
   * Passes the KeyValues to `sink` in key order, or in its reverse.
   * @param memory used for read-ahead
   * @throws EtcdError Compacted if a compaction or a leader's snapshot removed unread data
   */
  *read(sink: EncodedSink, memory?: MemoryPool): Steps<void> {
    if (this.keysOnly !== undefined) return yield* this.keysOnly.read(sink);
    const { length } = this.mains;
    const isScattered = memory !== undefined && length > FEW_KEYS && this.isScattered();
    const slab = isScattered ? new Slab(memory) : undefined;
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
    const order = byRevision(this.mains.slice(this.at, end));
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

  private isScattered(): boolean {
    const { mains } = this;
    let jumps = 0;
    for (let at = 1; at < mains.length; at++) {
      const ahead = mains[at]! - mains[at - 1]!;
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

function pageUse(keys: number): PageUse {
  if (keys <= VERY_FEW_KEYS) return 'keep';
  return keys <= FEW_KEYS ? 'runs' : 'once';
}

/**
 * Positions sorted by main revision. Both are packed into one number, because a typed-array sort is
 * fastest.
 */
function byRevision(mains: readonly number[]): Int32Array {
  const { length } = mains;
  const order = new Int32Array(length);
  let lowest = Infinity;
  let highest = 0;
  for (let at = 0; at < length; at++) {
    const main = mains[at]!;
    order[at] = at;
    if (main < lowest) lowest = main;
    if (main > highest) highest = main;
  }
  // The order only affects speed, and revisions this far apart rarely share pages.
  if ((highest - lowest + 1) * length > Number.MAX_SAFE_INTEGER) return order;
  const sorted = new Float64Array(length);
  for (let at = 0; at < length; at++) sorted[at] = (mains[at]! - lowest) * length + at;
  sorted.sort();
  for (let i = 0; i < length; i++) order[i] = sorted[i]! % length;
  return order;
}
