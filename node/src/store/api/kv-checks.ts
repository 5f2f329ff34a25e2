// Validates KV requests before they are proposed. A request with several defects is rejected for
// the same one as in etcd.
import { arrangementOf } from '../apply/index.ts';
import { EtcdError, GrpcStatus, NO_LEASE, StatusError } from '../../foundation/base/index.ts';
import { SortOrder, SortTarget } from '../../foundation/wire/gen/rpc.ts';
import type {
  PutRequest,
  RangeRequest,
  RequestOp,
  TxnRequest,
} from '../../foundation/wire/gen/rpc.ts';
import { hasWriteConflict } from './write-conflicts.ts';

const SORT_ORDERS: readonly number[] = Object.values(SortOrder);
const SORT_TARGETS: readonly number[] = Object.values(SortTarget);

/**
 * Checks a range, put, deletion or comparison by the fields that it has.
 * @throws EtcdError
 */
export function checkFields(
  request: RangeRequest | PutRequest | { readonly key: Uint8Array },
): void {
  if (request.key.length === 0) throw new EtcdError('EmptyKey');
  if ('ignoreValue' in request) {
    if (request.ignoreValue && request.value.length > 0) throw new EtcdError('ValueProvided');
    if (request.ignoreLease && request.lease !== NO_LEASE) throw new EtcdError('LeaseProvided');
  } else if ('sortOrder' in request) {
    if (!SORT_ORDERS.includes(request.sortOrder) || !SORT_TARGETS.includes(request.sortTarget))
      throw new EtcdError('InvalidSortOption');
  }
}

/** A stream can return results only in key order. */
export function checkRangeStreamRequest(request: RangeRequest): void {
  checkFields(request);
  const arrangement = arrangementOf(request);
  if (arrangement === 'none' || arrangement === 'sortPage') return;
  const feature = arrangement === 'filter' ? 'revision filters' : 'custom sort orders';
  throw new StatusError(GrpcStatus.Unimplemented, `RangeStream does not support ${feature}`);
}

/** @throws EtcdError TooManyOps, DuplicateKey, and those of `checkFields` */
export function checkTxnRequest(request: TxnRequest, maxOps: number): void {
  checkTree(request, maxOps);
  if (hasWriteConflict(request.success) || hasWriteConflict(request.failure))
    throw new EtcdError('DuplicateKey');
}

/** The longest lists of the transactions on any path from the root share the limit. */
function checkTree({ compare, success, failure }: TxnRequest, maxOps: number): void {
  const spareOps = maxOps - Math.max(compare.length, success.length, failure.length);
  if (spareOps < 0) throw new EtcdError('TooManyOps');
  compare.forEach(checkFields);
  for (let at = 0; at < success.length + failure.length; at++) {
    const op: RequestOp = at < success.length ? success[at]! : failure[at - success.length]!;
    const leaf = op.requestRange ?? op.requestPut ?? op.requestDeleteRange;
    if (leaf !== undefined) checkFields(leaf);
    else if (op.requestTxn !== undefined) checkTree(op.requestTxn, spareOps);
    else throw new EtcdError('KeyNotFound');
  }
}
