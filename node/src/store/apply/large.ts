// Detects requests that delete or read so many keys that other clients must be served while they
// are applied, or that write more than should be held in memory.
import { latin1FromBytes, type KeyRange } from '../../foundation/base/index.ts';
import type { LeaseStore } from '../lease/index.ts';
import type { InternalRaftRequest } from '../../foundation/wire/gen/raft-internal.ts';
import type { RequestOp, TxnRequest } from '../../foundation/wire/gen/rpc.ts';
import type { Store } from './store-view.ts';

/** Requests with fewer keys take only a few milliseconds. */
export const LARGE_KEYS = 5000;
/** What a request may copy from the store into the open batch, without being written in steps. */
const LARGE_BYTES = 256 * 1024;

export function isLarge(
  { store, leases }: { readonly store: Store; readonly leases: LeaseStore },
  { txn, deleteRange: deletion, leaseRevoke }: InternalRaftRequest,
  largeKeys: number,
): boolean {
  if (leaseRevoke !== undefined) {
    const lease = leases.lookup(leaseRevoke.id);
    if (lease === undefined) return false;
    return lease.keyCount >= largeKeys || totalLength(lease.keys) >= LARGE_BYTES;
  }
  if (deletion !== undefined) {
    // An empty range end means a single key.
    if (deletion.rangeEnd.length === 0) return false;
    return roughCount(store, deletion) >= largeKeys || deletedBytes(store, deletion) >= LARGE_BYTES;
  }
  if (txn === undefined) return false;
  return roughCountOfTxn(store, txn) >= largeKeys || copiedBytesOfTxn(store, txn) >= LARGE_BYTES;
}

function totalLength(keys: Iterable<string>): number {
  let bytes = 0;
  for (const key of keys) bytes += key.length;
  return bytes;
}

/** A tombstone repeats its key. A single key is in the request already. */
function deletedBytes(store: Store, { key, rangeEnd }: KeyRange): number {
  return rangeEnd.length === 0 ? 0 : store.keyBytesIn(key, rangeEnd);
}

function copiedBytesOfTxn(store: Store, { success, failure }: TxnRequest): number {
  let bytes = 0;
  for (const op of success) bytes += copiedBytesOfOp(store, op);
  for (const op of failure) bytes += copiedBytesOfOp(store, op);
  return bytes;
}

function copiedBytesOfOp(store: Store, op: RequestOp): number {
  if (op.requestTxn !== undefined) return copiedBytesOfTxn(store, op.requestTxn);
  if (op.requestDeleteRange !== undefined) return deletedBytes(store, op.requestDeleteRange);
  if (op.requestPut?.ignoreValue !== true) return 0;
  const name = latin1FromBytes(op.requestPut.key);
  return store.sizeOf(name, `${name}\0`).liveBytes;
}

function roughCount(store: Store, range: KeyRange | undefined): number {
  if (range === undefined || range.rangeEnd.length === 0) return 0;
  return store.roughCount(range.key, range.rangeEnd);
}

/** Counts both branches, because it is not yet known which one runs. */
function roughCountOfTxn(store: Store, { compare, success, failure }: TxnRequest): number {
  let count = 0;
  for (const range of compare) count += roughCount(store, range);
  for (const op of success) count += roughCountOfOp(store, op);
  for (const op of failure) count += roughCountOfOp(store, op);
  return count;
}

function roughCountOfOp(store: Store, op: RequestOp): number {
  if (op.requestPut !== undefined) return 1; // --max-txn-ops may allow thousands of puts
  if (op.requestTxn !== undefined) return roughCountOfTxn(store, op.requestTxn);
  return roughCount(store, op.requestDeleteRange ?? op.requestRange);
}
