// Reads a range by having the store pass each key to the response builder. The caller decides
// whether to yield between steps. A request takes the first of these paths that can serve it:
//
// - readPlain: ascending key order without filters. Stored bytes are copied without decoding.
// - readSelected: key order, descending or filtered, without a limit. The index selects and orders
//   the keys, so nothing is decoded either.
// - readArranged: everything else. It uses the index as far as possible, and otherwise decodes every
//   key-value to filter and sort it.
import {
  Selection,
  arrangementOf,
  needsAllValues,
  passesFilters,
  rangeInSteps,
  scanLimit,
} from '../../apply/index.ts';
import { copyBytes, present, type MemoryPool, type Steps } from '../../base/index.ts';
import type { EncodedSink } from '../../storage/index.ts';
import { KeyValue } from '../../wire/gen/kv.ts';
import {
  SortOrder,
  SortTarget,
  type RangeRequest,
  type RangeResponse,
  type ResponseHeader,
} from '../../wire/gen/rpc.ts';
import { decode, encode, type EncodedMessage } from '../../wire/index.ts';
import type { MemberApi } from '../member-api.ts';
import { RangeResponseBuilder, type ResponseMemory } from './response-builder.ts';

type Store = MemberApi['store'];

/** Keys encoded per step. */
const STEP_KEYS = 256;

/** @throws EtcdError FutureRev; Compacted, which can also occur between steps */
export function* readRange(
  store: Store,
  request: RangeRequest,
  header: ResponseHeader,
  memory: ResponseMemory,
): Steps<EncodedMessage> {
  const response = new RangeResponseBuilder(header, memory);
  try {
    if (isPlain(request)) {
      const count = yield* readPlain(store, request, response, memory.pool);
      return response.finish(request.limit > 0 && count > request.limit, count);
    }
    if (request.sortTarget === SortTarget.KEY && needsAllValues(request)) {
      const count = yield* readSelected(store, request, response, memory.pool);
      return response.finish(false, count);
    }
    const pinned = {
      revision: request.revision > 0 ? request.revision : store.revision,
      isPart: true,
    };
    const { kvs, more, count } = yield* readArranged(store, request);
    const lacksValues = !request.keysOnly && !needsAllValues(request);
    for (const [at, found] of kvs.entries()) {
      // Each value is charged before the next one is read.
      const kv = lacksValues ? store.range(found.key, undefined, pinned).kvs[0] : found;
      response.add(encode(KeyValue, present(kv, 'the index knows the key')), kvs.length - at - 1);
      if (at % STEP_KEYS === STEP_KEYS - 1) yield;
    }
    return response.finish(more, count);
  } catch (error) {
    response.release();
    throw error;
  }
}

/** Passes keys to `sink` in key order, up to the limit. Returns the count of the whole range. */
export function* readPlain(
  store: Store,
  request: RangeRequest,
  sink: EncodedSink,
  memory?: MemoryPool,
): Steps<number> {
  const cursor = store.openRange(request.key, request.rangeEnd, request);
  yield* cursor.read(sink, memory);
  return cursor.count;
}

/**
 * Passes the keys of an unlimited range that is filtered or descending to `sink`. The index selects
 * and orders them, so no value is decoded. Returns the count of the whole range.
 */
function* readSelected(
  store: Store,
  request: RangeRequest,
  sink: EncodedSink,
  memory: MemoryPool,
): Steps<number> {
  const cursor = store.openRange(request.key, request.rangeEnd, {
    revision: request.revision,
    isDescending: request.sortOrder === SortOrder.DESCEND,
    accepts: (modRevision, createRevision) => passesFilters(request, modRevision, createRevision),
  });
  yield* cursor.read(sink, memory);
  return cursor.count;
}

/** Reads a sorted, filtered or count-only range. Keys that the index selects have no values. */
function* readArranged(store: Store, request: RangeRequest): Steps<Omit<RangeResponse, 'header'>> {
  if (!needsAllValues(request)) return yield* rangeInSteps(store, { ...request, keysOnly: true });
  // A cursor bypasses the page cache for large scans, so it does not evict pages that other
  // requests need.
  const found = new Selection(request);
  const add = (encoded: Uint8Array): void => found.offer(decode(KeyValue, copyBytes(encoded)));
  const all = { ...request, keysOnly: false, limit: scanLimit(request) };
  const count = yield* readPlain(store, all, { add });
  const { kvs, more } = found.finish();
  return { kvs, more, count };
}

/**
 * Whether the response is simply the range's keys in ascending order, unfiltered, up to the limit.
 */
export function isPlain(request: RangeRequest): boolean {
  return !request.countOnly && arrangementOf(request) === 'none';
}

/** The number of keys that must be visited individually to build the response. */
export function keysToRead(store: Store, request: RangeRequest): number {
  if (request.countOnly) return 0;
  if (request.rangeEnd.length === 0) return 1;
  const count = store.count(request.key, request.rangeEnd, request.revision);
  return scanLimit(request) > 0 ? Math.min(request.limit, count) : count;
}
