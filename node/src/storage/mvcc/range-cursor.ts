// A range that is read in steps, other work in between, and still is the range of one moment: which revisions it consists of is
// noted at the beginning, and a revision never changes.
import { EtcdError, Slab, assert, type MemoryPool, type Steps } from '../../base/index.ts';
import type { Finder } from '../backend/bucket.ts';
import type { PageUse } from '../backend/page-store.ts';
import { keyRange } from './key-range.ts';
import { revisionToRead, type RangeOptions } from './read.ts';
import { NO_RECORD } from './revision-pool.ts';
import type { StoreState } from './state.ts';

/** Takes encoded mvccpb.KeyValues. */
export interface EncodedSink {
  /**
   * @param encoded valid only during the call
   * @param following keys that are known to come behind this one
   */
  add(encoded: Uint8Array, following: number): void;
}

/** So many keys are hardly a list: their pages may be wanted again. */
export const VERY_FEW_KEYS = 16;
/** So many are read within a millisecond. The pages of more go past the cache. */
export const FEW_KEYS = 1000;
/** One step: a few tenths of a millisecond. */
const STEP = { keys: 256, bytes: 128 * 1024 };
/** What is read ahead at a time. */
const WINDOW = { keys: 65_536, bytes: 64 * 1024 * 1024 };
/** Keys that are no more revisions apart share pages, or nearly. */
const NEAR_REVISIONS = 64;
/** A range in which more than one of so many keys is far from the one before is scattered. */
const SCATTERED = 16;

/** Copies of KeyValues, by their place in a window. */
type Copies = (Uint8Array | undefined)[];

export class RangeCursor {
  /** Keys in the range, whatever the limit. */
  readonly count: number;
  private readonly current: () => StoreState;
  private readonly state: StoreState;
  private readonly mains: number[] = [];
  private readonly subs: number[] = [];
  private at = 0;

  /** @throws EtcdError Compacted, FutureRev */
  constructor(
    current: () => StoreState,
    key: Uint8Array,
    rangeEnd: Uint8Array | undefined,
    options: RangeOptions,
  ) {
    this.current = current;
    this.state = current();
    this.count = this.collect(key, rangeEnd, options);
  }

  /**
   * Hands the keys to `sink` in their order.
   * @param memory for reading ahead
   * @throws EtcdError Compacted when a compaction or a leader's snapshot took what was still to be read
   */
  *read(sink: EncodedSink, memory?: MemoryPool): Steps<void> {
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

  /** Returns whether keys before `end` are left. */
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
   * Copies the keys before `end` in the order of their revisions, so that each page is read once, and not once a key.
   * A list of 50,000 keys of 1 KiB that were written in no order takes a quarter less CPU so.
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
        'the store has all revisions that its index knows',
      );
      throw new EtcdError('Compacted');
    }
    return finder.bytes.subarray(finder.start, finder.start + finder.length);
  }

  private collect(
    key: Uint8Array,
    rangeEnd: Uint8Array | undefined,
    options: RangeOptions,
  ): number {
    const { state, mains, subs } = this;
    const { index } = state;
    const { from, to } = keyRange(key, rangeEnd);
    const main = revisionToRead(state, state.revision, options);
    if (to !== undefined) {
      const isWhole = index.collect(from, to, main, options.limit ?? 0, mains, subs);
      return isWhole ? mains.length : index.count(from, to, main);
    }
    const record = index.at(from, main);
    if (record === NO_RECORD) return 0;
    mains.push(index.pool.mainOf(record));
    subs.push(index.pool.subOf(record));
    return 1;
  }
}

function pageUse(keys: number): PageUse {
  if (keys <= VERY_FEW_KEYS) return 'keep';
  return keys <= FEW_KEYS ? 'runs' : 'once';
}

/** Places in the order of main revisions. A number holds both, for the sort of plain numbers is the quickest there is. */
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
  // Any order is right; so far apart, revisions hardly share pages.
  if ((highest - lowest + 1) * length > Number.MAX_SAFE_INTEGER) return order;
  const sorted = new Float64Array(length);
  for (let at = 0; at < length; at++) sorted[at] = (mains[at]! - lowest) * length + at;
  sorted.sort();
  for (let i = 0; i < length; i++) order[i] = sorted[i]! % length;
  return order;
}
