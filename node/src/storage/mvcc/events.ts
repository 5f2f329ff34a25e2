// The history as events, read from the backend for watchers that are behind (etcd: rangeEvents in watchable_store.go).
import { EventType, KeyValue } from '../../wire/gen/kv.ts';
import type { Event } from '../../wire/gen/kv.ts';
import { decode } from '../../wire/index.ts';
import { keyOfEncoded } from './encoded.ts';
import { isTombstone, mainOf, revisionBytes, subOf } from './revision.ts';
import type { StoreState } from './state.ts';

/** Bounds of one call, looked at between revisions, and within one of very many changes. */
export interface EventLimits {
  /** Where to begin in revision `lo`: the `nextSub` of the call before. */
  readonly fromSub?: number | undefined;
  /** Events returned. Default 1,000. */
  readonly maxEvents?: number | undefined;
  /** Encoded bytes of the events returned. Default 1 MiB. */
  readonly maxBytes?: number | undefined;
  /** Changes looked at, wanted or not: bounds the time. Default 5,000. */
  readonly maxScanned?: number | undefined;
  /** Whether any watcher wants the events of this key (latin1). Default: all are wanted. */
  readonly wants?: ((key: string) => boolean) | undefined;
}

export interface EventSlice {
  readonly events: Event[];
  /** Every wanted event below this revision is returned; the next call begins with it. `hi` when all were read. */
  readonly nextRevision: number;
  /** Of `nextRevision`, which has very many changes, those before this one are returned, too. Mostly 0. */
  readonly nextSub: number;
}

/** Changes of one revision that are looked at in one call. */
const MAX_OF_REVISION = 5000;

/**
 * The events of revisions [lo, hi), in order, as messages that own their bytes. Of revisions below the compacted one
 * only some may be left: the caller keeps `lo` at or above it.
 */
export function eventsBetween(
  state: StoreState,
  lo: number,
  hi: number,
  limits: EventLimits,
): EventSlice {
  const { maxEvents = 1000, maxBytes = 1 << 20, maxScanned = 5000, fromSub = 0, wants } = limits;
  const events: Event[] = [];
  let nextRevision = hi;
  let bytes = 0;
  let nextSub = 0;
  let scanned = 0;
  let ofRevision = 0;
  let last = 0;
  const from = revisionBytes(Math.max(lo, 0), fromSub);
  state.keys.forEach(from, revisionBytes(hi, 0), (key, value) => {
    const main = mainOf(key);
    if (main !== last) ofRevision = 0;
    const full = events.length >= maxEvents || bytes >= maxBytes || scanned >= maxScanned;
    if (full && (ofRevision === 0 || ofRevision >= MAX_OF_REVISION)) {
      nextRevision = main;
      if (ofRevision > 0) nextSub = subOf(key);
      return false;
    }
    last = main;
    scanned++;
    ofRevision++;
    if (wants !== undefined && !wants(keyOfEncoded(value))) return true;
    events.push(eventOf(key, value));
    bytes += value.length;
    return true;
  });
  return { events, nextRevision, nextSub };
}

/** The event of a stored pair. A tombstone holds only its key; the event tells its revision. */
function eventOf(key: Uint8Array, value: Uint8Array): Event {
  const kv = decode(KeyValue, new Uint8Array(value));
  if (!isTombstone(key)) return { type: EventType.PUT, kv, prevKv: undefined };
  kv.modRevision = mainOf(key);
  return { type: EventType.DELETE, kv, prevKv: undefined };
}
