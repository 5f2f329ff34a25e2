// Estimates the memory that a member needs for the keys that a request returns. A short request can
// return the whole database, and a transaction can return it many times over.
import type { LeaseId, KeyRange } from '../base/index.ts';
import { keyRange, type MvccStore } from '../storage/index.ts';
import type { InternalRaftRequest } from '../wire/gen/raft-internal.ts';
import {
  SortTarget,
  type DeleteRangeRequest,
  type PutRequest,
  type RangeRequest,
  type RequestOp,
  type TxnRequest,
} from '../wire/gen/rpc.ts';
import { arrangementOf, needsAllValues, scanLimit } from './range.ts';
import type { LeaseView } from './store-view.ts';

export interface ResultSize {
  /** Objects on V8's heap. */
  readonly heapBytes: number;
  /** Buffers outside the heap. */
  readonly bufferBytes: number;
}

type SizedStore = Pick<MvccStore, 'sizeOf' | 'count' | 'revision' | 'compactRevision'>;

export const NO_RESULT: ResultSize = { heapBytes: 0, bufferBytes: 0 };
/**
 * The heap size of a decoded KeyValue with its byte arrays, and of one built from the index alone.
 */
const KEY_VALUE_BYTES = 500;
const INDEXED_KEY_BYTES = 200;

/**
 * @param inWrite whether the range is part of a write transaction, which decodes every key that it
 * returns
 */
export function sizeOfRange(store: SizedStore, range: RangeRequest, inWrite: boolean): ResultSize {
  if (range.countOnly) return NO_RESULT;
  const { keys, bytesEach } = measure(store, range, range.revision);
  const visited = Math.min(keys, scanLimit(range) || Infinity);
  const returned = range.limit > 0 ? Math.min(keys, range.limit) : keys;
  // Outside a write, stored bytes in either key order are copied into the response undecoded.
  const isInKeyOrder = range.sortTarget === SortTarget.KEY && needsAllValues(range);
  const isStreamed = !inWrite && (isInKeyOrder || arrangementOf(range) === 'none');
  const responseBytes = returned * (range.keysOnly ? range.key.length : bytesEach);
  if (isStreamed) return { heapBytes: 0, bufferBytes: responseBytes };
  if (!needsAllValues(range))
    return { heapBytes: visited * INDEXED_KEY_BYTES, bufferBytes: 2 * responseBytes };
  return { heapBytes: visited * KEY_VALUE_BYTES, bufferBytes: visited * bytesEach + responseBytes };
}

export function sizeOfWrite(store: SizedStore, write: Partial<InternalRaftRequest>): ResultSize {
  if (write.txn !== undefined) return sizeOfTxn(store, write.txn, true);
  if (write.deleteRange !== undefined) return sizeOfDeletion(store, write.deleteRange);
  return sizeOfPut(store, write.put);
}

function sizeOfDeletion(store: SizedStore, request: DeleteRangeRequest): ResultSize {
  return request.prevKv ? sizeOfDecoded(store, request) : NO_RESULT;
}

export function sizeOfLeaseKeys(leases: LeaseView, id: LeaseId): ResultSize {
  return { heapBytes: (leases.lookup(id)?.keyCount ?? 0) * INDEXED_KEY_BYTES, bufferBytes: 0 };
}

/** Uses the larger branch, because it is not yet known which one runs. */
export function sizeOfTxn(store: SizedStore, txn: TxnRequest, inWrite: boolean): ResultSize {
  const success = sizeOfBranch(store, txn.success, inWrite);
  const failure = sizeOfBranch(store, txn.failure, inWrite);
  if (success === NO_RESULT) return failure;
  return {
    heapBytes: Math.max(success.heapBytes, failure.heapBytes),
    bufferBytes: Math.max(success.bufferBytes, failure.bufferBytes),
  };
}

function sizeOfBranch(store: SizedStore, branch: RequestOp[], inWrite: boolean): ResultSize {
  let heapBytes = 0;
  let bufferBytes = 0;
  for (const op of branch) {
    const size = sizeOfOperation(store, op, inWrite);
    heapBytes += size.heapBytes;
    bufferBytes += size.bufferBytes;
  }
  return heapBytes + bufferBytes === 0 ? NO_RESULT : { heapBytes, bufferBytes };
}

function sizeOfOperation(store: SizedStore, op: RequestOp, inWrite: boolean): ResultSize {
  if (op.requestRange !== undefined) return sizeOfRange(store, op.requestRange, inWrite);
  if (op.requestDeleteRange !== undefined) return sizeOfDeletion(store, op.requestDeleteRange);
  if (op.requestTxn !== undefined) return sizeOfTxn(store, op.requestTxn, inWrite);
  return sizeOfPut(store, op.requestPut);
}

function sizeOfPut(store: SizedStore, put: PutRequest | undefined): ResultSize {
  if (put === undefined || !(put.prevKv || put.ignoreValue)) return NO_RESULT;
  return sizeOfDecoded(store, { key: put.key, rangeEnd: new Uint8Array(0) });
}

function sizeOfDecoded(store: SizedStore, range: KeyRange): ResultSize {
  const { keys, bytesEach } = measure(store, range, 0);
  return { heapBytes: keys * KEY_VALUE_BYTES, bufferBytes: 2 * keys * bytesEach };
}

/**
 * Returns the key count and average key-value size of a range at a revision (0 means the current
 * one).
 */
function measure(
  store: SizedStore,
  { key, rangeEnd }: KeyRange,
  revision: number,
): { keys: number; bytesEach: number } {
  const { from, to = `${from}\0` } = keyRange(key, rangeEnd);
  const now = store.sizeOf(from, to);
  const isPast = revision > 0 && revision >= store.compactRevision && revision < store.revision;
  const keys = isPast ? store.count(key, rangeEnd, revision) : now.keys;
  const bytesEach = now.keys > 0 ? now.liveBytes / now.keys : now.historyBytes / Math.max(keys, 1);
  return { keys, bytesEach };
}
