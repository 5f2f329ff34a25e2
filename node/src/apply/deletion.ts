// Deletes a range in steps, and collects the previous values for the response.
import { assert, uninitializedBytes, type Steps } from '../base/index.ts';
import type { DeleteRangeRequest, DeleteRangeResponse } from '../wire/gen/rpc.ts';
import { Writer, delimitedSize } from '../wire/index.ts';
import { headerAt } from './header.ts';
import type { WriteView } from './store-view.ts';

/** Further previous values stay encoded, because their objects would keep the collector busy. */
const DECODED_KEYS = 500;
/** The tag of DeleteRangeResponse.prev_kvs. */
const PREVIOUS_TAG = 26;

export interface Deletion extends DeleteRangeResponse {
  /** The `prev_kvs` fields that follow `prevKvs`, if any. The codec does not write them. */
  encodedPrevKvs?: Uint8Array[];
}

/** Deletes a few hundred keys per step. */
export function* deleteRange(
  txn: WriteView,
  request: DeleteRangeRequest,
  returnsKeys: boolean,
): Steps<Deletion> {
  const response: Deletion = { header: undefined, deleted: 0, prevKvs: [] };
  const returnsPrevious = request.prevKv && returnsKeys;
  for (let key: Uint8Array | undefined = request.key; key !== undefined;) {
    const next = txn.nextPiece(key, request.rangeEnd);
    const end = next ?? request.rangeEnd;
    const isPart = key !== request.key;
    const returned = returnsPrevious ? addPrevious(response, txn, key, end, isPart) : 0;
    const { deleted, revision } = txn.deleteRange(key, end);
    assert(
      !returnsPrevious || returned === deleted,
      'a deletion returns the previous value of each deleted key',
    );
    response.deleted += deleted;
    response.header = headerAt(revision);
    key = next;
    yield;
  }
  return response;
}

/** Returns the number of keys in [key, end). */
function addPrevious(
  response: Deletion,
  txn: WriteView,
  key: Uint8Array,
  end: Uint8Array,
  isPart: boolean,
): number {
  if (response.prevKvs.length < DECODED_KEYS) {
    const { kvs } = txn.range(key, end, { isPart });
    response.prevKvs.push(...kvs);
    return kvs.length;
  }
  const kvs = txn.encodedRange(key, end);
  if (kvs.length > 0) (response.encodedPrevKvs ??= []).push(previousFields(kvs));
  return kvs.length;
}

function previousFields(kvs: readonly Uint8Array[]): Uint8Array {
  let size = 0;
  for (const kv of kvs) size += 1 + delimitedSize(kv.length);
  const writer = new Writer(uninitializedBytes(size));
  for (const kv of kvs) {
    writer.varint(PREVIOUS_TAG);
    writer.bytesField(kv);
  }
  return writer.bytes;
}
