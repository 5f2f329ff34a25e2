// Deletes a range in steps, and collects the previous values for the response.
import { assert, type Steps } from '../../foundation/base/index.ts';
import type { DeleteRangeRequest, DeleteRangeResponse } from '../../foundation/wire/gen/rpc.ts';
import { headerAt } from './header.ts';
import { DECODED_KEYS, ResultKeys } from './result-keys.ts';
import type { WriteView } from './store-view.ts';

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
  const previous =
    request.prevKv && returnsKeys ? new ResultKeys(PREVIOUS_TAG, DECODED_KEYS) : undefined;
  const response: Deletion = { header: undefined, deleted: 0, prevKvs: previous?.decoded ?? [] };
  for (let key: Uint8Array | undefined = request.key; key !== undefined;) {
    const next = txn.nextPiece(key, request.rangeEnd);
    const end = next ?? request.rangeEnd;
    const returned = previous && txn.readCurrent(key, end, previous, key !== request.key);
    const { deleted, revision } = txn.deleteRange(key, end);
    assert(
      (returned ?? deleted) === deleted,
      'a deletion returns the previous value of each deleted key',
    );
    response.deleted += deleted;
    response.header = headerAt(revision);
    key = next;
    yield;
  }
  const encodedPrevKvs = previous?.finish();
  if (encodedPrevKvs !== undefined) response.encodedPrevKvs = encodedPrevKvs;
  return response;
}
