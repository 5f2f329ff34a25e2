// Estimates the memory that a member needs for the keys that a request returns. A short request can
// return the whole database, and a transaction can return it many times over.
import {
  compareBytes,
  equalBytes,
  pushAll,
  type LeaseId,
  type KeyRange,
} from '../../foundation/base/index.ts';
import { VERY_FEW_KEYS, keyRange, type MvccStore } from '../storage/index.ts';
import type { InternalRaftRequest } from '../../foundation/wire/gen/raft-internal.ts';
import {
  SortTarget,
  type DeleteRangeRequest,
  type PutRequest,
  type RangeRequest,
  type RequestOp,
  type TxnRequest,
} from '../../foundation/wire/gen/rpc.ts';
import { arrangementOf, needsAllValues, scanLimit } from './range.ts';
import type { LeaseView } from './store-view.ts';

export interface ResultSize {
  /** Objects on V8's heap. */
  readonly heapBytes: number;
  /** Buffers outside the heap. */
  readonly bufferBytes: number;
}

type SizedStore = Pick<MvccStore, 'sizeOf' | 'eachSize' | 'count' | 'revision' | 'compactRevision'>;

/** The keys that a range visits, their stored size, and the size of those that it returns. */
interface Extent {
  readonly keys: number;
  readonly readBytes: number;
  readonly responseBytes: number;
}

export const NO_RESULT: ResultSize = { heapBytes: 0, bufferBytes: 0 };
/**
 * The heap size of a decoded KeyValue with its byte arrays, and of one built from the index alone.
 */
const KEY_VALUE_BYTES = 500;
const INDEXED_KEY_BYTES = 200;

/**
 * An upper bound, unless the response is built key by key and so is charged as it grows. Then it
 * is an estimate, which costs less.
 * @param inWrite whether the range is part of a write transaction, which decodes every key that it
 * returns
 */
export function sizeOfRange(store: SizedStore, range: RangeRequest, inWrite: boolean): ResultSize {
  if (range.countOnly) return NO_RESULT;
  // Outside a write, stored bytes in either key order are copied into the response undecoded.
  const isInKeyOrder = range.sortTarget === SortTarget.KEY && needsAllValues(range);
  const isStreamed = !inWrite && (isInKeyOrder || arrangementOf(range) === 'none');
  const usesIndex = !needsAllValues(range);
  const growsByKey = isStreamed || (!inWrite && usesIndex && !range.keysOnly);
  const { keys, readBytes, responseBytes } =
    (growsByKey ? estimate(store, range) : undefined) ?? measure(store, range);
  if (isStreamed) return { heapBytes: 0, bufferBytes: responseBytes };
  if (!usesIndex)
    return { heapBytes: keys * KEY_VALUE_BYTES, bufferBytes: readBytes + responseBytes };
  return { heapBytes: keys * INDEXED_KEY_BYTES, bufferBytes: (growsByKey ? 1 : 2) * responseBytes };
}

export function sizeOfWrite(store: SizedStore, write: Partial<InternalRaftRequest>): ResultSize {
  if (write.txn !== undefined) return sizeOfTxn(store, write.txn, true);
  if (write.deleteRange !== undefined) return sizeOfDeletion(store, write.deleteRange);
  return sizeOfPut(store, write.put);
}

function sizeOfDeletion(store: SizedStore, request: DeleteRangeRequest): ResultSize {
  return request.prevKv ? sizeOfDecoded(store, request) : NO_RESULT;
}

/** Each key is copied, and then encoded. */
export function sizeOfLeaseKeys(leases: LeaseView, id: LeaseId): ResultSize {
  const { keys = [], keyCount = 0 } = leases.lookup(id) ?? {};
  let keyBytes = 0;
  for (const key of keys) keyBytes += key.length;
  return { heapBytes: keyCount * INDEXED_KEY_BYTES, bufferBytes: 2 * keyBytes };
}

/**
 * Uses the larger branch, because it is not yet known which one runs.
 * @param written the puts that precede a nested transaction. It adds its own.
 */
export function sizeOfTxn(
  store: SizedStore,
  txn: TxnRequest,
  inWrite: boolean,
  written: PutRequest[] = [],
): ResultSize {
  // The second branch cannot see the puts of the first.
  const before = written.length;
  const success = sizeOfBranch(store, txn.success, inWrite, written);
  const ofSuccess = written.splice(before);
  const failure = sizeOfBranch(store, txn.failure, inWrite, written);
  pushAll(written, ofSuccess);
  if (success === NO_RESULT) return failure;
  return {
    heapBytes: Math.max(success.heapBytes, failure.heapBytes),
    bufferBytes: Math.max(success.bufferBytes, failure.bufferBytes),
  };
}

function sizeOfBranch(
  store: SizedStore,
  branch: RequestOp[],
  inWrite: boolean,
  written: PutRequest[],
): ResultSize {
  let heapBytes = 0;
  let bufferBytes = 0;
  for (const op of branch) {
    const size = sizeOfOperation(store, op, inWrite, written);
    heapBytes += size.heapBytes;
    bufferBytes += size.bufferBytes;
    if (op.requestPut !== undefined) written.push(op.requestPut);
  }
  return heapBytes + bufferBytes === 0 ? NO_RESULT : { heapBytes, bufferBytes };
}

function sizeOfOperation(
  store: SizedStore,
  op: RequestOp,
  inWrite: boolean,
  written: PutRequest[],
): ResultSize {
  if (op.requestRange !== undefined)
    return withWritten(sizeOfRange(store, op.requestRange, inWrite), op.requestRange, written);
  if (op.requestDeleteRange !== undefined) return sizeOfDeletion(store, op.requestDeleteRange);
  if (op.requestTxn !== undefined) return sizeOfTxn(store, op.requestTxn, inWrite, written);
  return sizeOfPut(store, op.requestPut);
}

/** A range also returns what its own transaction has put, which the store does not have yet. */
function withWritten(
  stored: ResultSize,
  range: RangeRequest,
  written: readonly PutRequest[],
): ResultSize {
  if (written.length === 0 || range.countOnly || range.revision > 0) return stored;
  const returnsValues = !range.keysOnly || needsAllValues(range);
  let bytes = 0;
  for (const { key, value } of written) {
    if (!contains(range, key)) continue;
    bytes += KEY_VALUE_BYTES + 2 * (key.length + (returnsValues ? value.length : 0));
  }
  // A single key has either its stored value or the new one.
  const isSingle = range.rangeEnd.length === 0;
  const bufferBytes = isSingle ? Math.max(stored.bufferBytes, bytes) : stored.bufferBytes + bytes;
  return { heapBytes: stored.heapBytes, bufferBytes };
}

function contains({ key: from, rangeEnd: to }: KeyRange, key: Uint8Array): boolean {
  if (to.length === 0) return equalBytes(from, key);
  const isUnbounded = to.length === 1 && to[0] === 0;
  return compareBytes(from, key) <= 0 && (isUnbounded || compareBytes(key, to) < 0);
}

function sizeOfPut(store: SizedStore, put: PutRequest | undefined): ResultSize {
  if (put === undefined || !(put.prevKv || put.ignoreValue)) return NO_RESULT;
  return sizeOfDecoded(store, { key: put.key, rangeEnd: new Uint8Array(0) });
}

function sizeOfDecoded(store: SizedStore, range: KeyRange): ResultSize {
  const { keys, liveBytes } = currentSize(store, range);
  return { heapBytes: keys * KEY_VALUE_BYTES, bufferBytes: 2 * liveBytes };
}

function currentSize(store: SizedStore, { key, rangeEnd }: KeyRange) {
  const { from, to = `${from}\0` } = keyRange(key, rangeEnd);
  return store.sizeOf(from, to);
}

/** A revision that cannot be read counts as the current one. Its request fails later. */
const isPast = (store: SizedStore, { revision }: RangeRequest): boolean =>
  revision > 0 && revision >= store.compactRevision && revision < store.revision;

/** Uses the average key of the range. Undefined for a few keys, which may be read in one step. */
function estimate(store: SizedStore, range: RangeRequest): Extent | undefined {
  const now = currentSize(store, range);
  const all = isPast(store, range)
    ? store.count(range.key, range.rangeEnd, range.revision)
    : now.keys;
  const keys = Math.min(all, scanLimit(range) || Infinity);
  if (keys <= VERY_FEW_KEYS + 1) return undefined;
  const bytesEach = now.keys > 0 ? now.liveBytes / now.keys : now.historyBytes / all;
  const returned = range.limit > 0 ? Math.min(all, range.limit) : all;
  const responseBytes = returned * (range.keysOnly ? range.key.length : bytesEach);
  return { keys, readBytes: keys * bytesEach, responseBytes };
}

/** Adds up the sizes in the index. A limit is assumed to select the largest keys that it can. */
function measure(store: SizedStore, range: RangeRequest): Extent {
  const revision = isPast(store, range) ? range.revision : 0;
  if (revision === 0 && range.limit <= 0 && !range.keysOnly) {
    const { keys, liveBytes } = currentSize(store, range);
    return { keys, readBytes: liveBytes, responseBytes: liveBytes };
  }
  const extent = { keys: 0, readBytes: 0, responseBytes: 0 };
  let largestBytes = 0;
  const options = { revision, limit: scanLimit(range) };
  store.eachSize(range.key, range.rangeEnd, options, (key, storedBytes) => {
    const bytes = range.keysOnly ? key.length : storedBytes;
    extent.keys++;
    extent.readBytes += storedBytes;
    extent.responseBytes += bytes;
    largestBytes = Math.max(largestBytes, bytes);
  });
  if (range.limit > 0)
    extent.responseBytes = Math.min(extent.responseBytes, range.limit * largestBytes);
  return extent;
}
