// Executes Put, DeleteRange and the actions of a planned Txn. Deletions and transactions run in
// steps, and the result does not depend on whether the member pauses between them.
import { assert, present, runToCompletion, type Steps } from '../../foundation/base/index.ts';
import type {
  DeleteRangeRequest,
  PutRequest,
  PutResponse,
  RangeRequest,
  RequestOp,
  TxnRequest,
  TxnResponse,
} from '../../foundation/wire/gen/rpc.ts';
import { deleteRange, type Deletion } from './deletion.ts';
import { headerAt } from './header.ts';
import { executeRange, rangeInSteps } from './range.ts';
import type { LeaseView, ReadView, Store, WriteView } from './store-view.ts';
import { checkPut, planTxn, type Action } from './txn-plan.ts';

/** @throws EtcdError LeaseNotFound, KeyNotFound */
export function executePut(store: Store, leases: LeaseView, request: PutRequest): PutResponse {
  checkPut(store, leases, request);
  const txn = store.beginWrite();
  try {
    return put(txn, request, request.prevKv);
  } finally {
    txn.end();
  }
}

/**
 * @param mayPause whether other clients are served between steps
 * @param returnsKeys false if no client is waiting, in which case the response omits the keys that
 * the request reads
 */
export function* executeDeleteRange(
  store: Store,
  request: DeleteRangeRequest,
  mayPause: boolean,
  returnsKeys: boolean,
): Steps<Deletion> {
  const { revision } = store;
  const txn = store.beginWrite();
  const work = deleteRange(txn, request, returnsKeys);
  const response = mayPause ? yield* withPauses(txn, work) : runToCompletion(work);
  txn.end();
  assert(
    store.revision === (response.deleted > 0 ? revision + 1 : revision),
    'a deletion takes one revision if it deletes a key, and otherwise none',
  );
  return response;
}

/**
 * Executes a transaction that may write.
 * @throws EtcdError before anything is written. Any other error means that members could diverge,
 * and must terminate the process.
 */
export function* executeTxn(
  store: Store,
  leases: LeaseView,
  request: TxnRequest,
  mayPause: boolean,
  returnsKeys: boolean,
): Steps<TxnResponse> {
  const { revision } = store;
  const { actions, response } = yield* planTxn(store, leases, request);
  assert(store.revision === revision, 'nothing is written between the comparisons and the branch');
  const txn = store.beginWrite();
  const work = run(txn, actions, returnsKeys);
  if (mayPause) yield* withPauses(txn, work);
  else runToCompletion(work);
  txn.end();
  assert(store.revision <= revision + 1, 'a transaction takes at most one revision');
  response.header = headerAt(store.revision);
  return response;
}

/** Readers that run between steps do not see the uncommitted writes. */
function* withPauses<T>(txn: WriteView, work: Steps<T>): Steps<T> {
  for (;;) {
    const step = work.next();
    txn.pause();
    yield;
    if (step.done === true) return step.value;
  }
}

/**
 * Executes a transaction without writes.
 * @throws EtcdError
 */
export function executeReadOnlyTxn(
  store: ReadView,
  leases: LeaseView,
  request: TxnRequest,
): TxnResponse {
  const { actions, response } = runToCompletion(planTxn(store, leases, request));
  for (const { op, slot } of actions)
    slot.responseRange = op.requestRange && executeRange(store, op.requestRange);
  response.header = headerAt(store.revision);
  return response;
}

/**
 * Returns the ranges in the chosen branch of a read-only transaction. All steps compare the keys as
 * they were at the first.
 * @throws EtcdError as executing it would; Compacted, which can also occur between steps
 */
export function* decideReads(
  store: ReadView,
  leases: LeaseView,
  request: TxnRequest,
): Steps<{ readonly succeeded: boolean; readonly ranges: readonly RangeRequest[] }> {
  const { revision, firstRevision } = store;
  const pinned: ReadView = {
    revision,
    firstRevision,
    range: (key, rangeEnd, options) => store.range(key, rangeEnd, { ...options, revision }),
    openRange: (key, rangeEnd, options) => store.openRange(key, rangeEnd, { ...options, revision }),
  };
  const { actions, response } = yield* planTxn(pinned, leases, request);
  return {
    succeeded: response.succeeded,
    ranges: actions.flatMap(({ op }) => op.requestRange ?? []),
  };
}

/**
 * Whether every operation in both branches is a range. As in etcd, a nested transaction counts as a
 * write.
 */
export function isReadOnly(request: TxnRequest): boolean {
  return (
    request.success.every((op) => op.requestRange !== undefined) &&
    request.failure.every((op) => op.requestRange !== undefined)
  );
}

export function isSerializable(request: TxnRequest): boolean {
  const serializable = (op: RequestOp) => op.requestRange?.serializable === true;
  return request.success.every(serializable) && request.failure.every(serializable);
}

function* run(txn: WriteView, actions: readonly Action[], returnsKeys: boolean): Steps<void> {
  for (let at = 0; at < actions.length; at++) {
    if (at > 0) yield;
    const { op, slot } = actions[at]!;
    if (op.requestRange !== undefined) {
      if (returnsKeys) slot.responseRange = yield* rangeInSteps(txn, op.requestRange);
    } else if (op.requestPut !== undefined)
      slot.responsePut = put(txn, op.requestPut, returnsKeys && op.requestPut.prevKv);
    else if (op.requestDeleteRange !== undefined)
      slot.responseDeleteRange = yield* deleteRange(txn, op.requestDeleteRange, returnsKeys);
  }
}

function put(txn: WriteView, request: PutRequest, returnsPrevious: boolean): PutResponse {
  const { key, ignoreValue, ignoreLease } = request;
  const before =
    returnsPrevious || ignoreValue || ignoreLease ? txn.range(key, undefined).kvs[0] : undefined;
  const { value } = present(ignoreValue ? before : request, 'a key whose value is kept exists');
  const { lease } = present(ignoreLease ? before : request, 'a key whose lease is kept exists');
  const header = headerAt(txn.put(key, value, lease));
  return { header, prevKv: returnsPrevious ? before : undefined };
}
