// Reads history from the backend as events, for unsynced watchers.
import { EMPTY_BYTES, Slab, copyBytes } from '../../../foundation/base/index.ts';
import { keyOfEncoded } from './encoded.ts';
import { isTombstoneAt, mainAt, revisionBytes, subAt } from './revision.ts';
import type { StoreState } from './state.ts';
import { StoredEvent } from './stored-event.ts';

/**
 * Limits for one call. They are checked between revisions, and within a revision only if it is very
 * large.
 */
export interface EventLimits {
  /** The sub revision to start from within `lo`: the previous call's `nextSub`. */
  readonly fromSub?: number | undefined;
  /** Default: 1,000. */
  readonly maxEvents?: number | undefined;
  /** Total encoded size of the returned events. Default: 1 MiB. */
  readonly maxBytes?: number | undefined;
  /** Changes scanned, matching or not, which bounds the time. Default: 5,000. */
  readonly maxScanned?: number | undefined;
  /** Filters events by latin1 key. Default: all keys. */
  readonly wants?: ((key: string) => boolean) | undefined;
}

export interface EventSlice {
  readonly events: StoredEvent[];
  /**
   * Where the next call starts: all matching events before this revision have been returned. Equals
   * `hi` when done.
   */
  readonly nextRevision: number;
  /**
   * Non-zero if the call stopped within `nextRevision`, after returning the changes before this sub
   * revision.
   */
  readonly nextSub: number;
}

/** A revision with more changes than this may be split across calls. */
const MAX_OF_REVISION = 5000;
/** So may one with more bytes than this. Puts with `ignore_value` can far exceed their request. */
const MAX_BYTES_OF_REVISION = 4 * 1024 * 1024;
/** Further copies share their buffers. For fewer, a shared buffer would be mostly unused. */
const MANY_COPIES = 16;

/**
 * Returns the events of revisions [lo, hi) in order, as copies. `lo` must not be below the
 * compacted revision, where history is incomplete.
 */
export function eventsBetween(
  state: StoreState,
  lo: number,
  hi: number,
  limits: EventLimits,
): EventSlice {
  const { maxEvents = 1000, maxBytes = 1 << 20, maxScanned = 5000, fromSub = 0, wants } = limits;
  const events: StoredEvent[] = [];
  let nextRevision = hi;
  let bytes = 0;
  let nextSub = 0;
  let scanned = 0;
  let ofRevision = 0;
  let last = 0;
  let copies: Slab | undefined;
  const from = revisionBytes(Math.max(lo, 0), fromSub);
  const visit = (page: Uint8Array, start: number, valueStart: number, end: number): boolean => {
    const main = mainAt(page, start, valueStart);
    if (main >= hi) return false;
    if (main !== last) ofRevision = 0;
    const full = events.length >= maxEvents || bytes >= maxBytes || scanned >= maxScanned;
    const isLarge = ofRevision >= MAX_OF_REVISION || bytes >= maxBytes + MAX_BYTES_OF_REVISION;
    if (full && (ofRevision === 0 || isLarge)) {
      nextRevision = main;
      if (ofRevision > 0) nextSub = subAt(page, start);
      return false;
    }
    last = main;
    scanned++;
    ofRevision++;
    const name = keyOfEncoded(page, valueStart, end);
    if (wants !== undefined && !wants(name)) return true;
    if (events.length === MANY_COPIES) copies = new Slab();
    const encodedKv = isTombstoneAt(page, start, valueStart)
      ? EMPTY_BYTES
      : (copies?.copy(page.subarray(valueStart, end)) ?? copyBytes(page, valueStart, end));
    events.push(new StoredEvent(name, main, encodedKv));
    bytes += end - valueStart;
    return true;
  };
  // A long history would evict the cached pages, and copying it there costs more than reading it.
  state.keys.forEachInPlace(from, visit, 'runs');
  return { events, nextRevision, nextSub };
}
