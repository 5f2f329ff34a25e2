// Compiles a transaction into a flat list of actions that cannot fail, and a response with an empty
// slot for each. Planning only reads, so every comparison sees the state before the transaction,
// and a rejected transaction has written nothing.
import { EtcdError, NO_LEASE, type Steps } from '../../foundation/base/index.ts';
import { checkRetained } from '../storage/index.ts';
import { KeyValue } from '../../foundation/wire/gen/kv.ts';
import { CompareTarget, ResponseOp } from '../../foundation/wire/gen/rpc.ts';
import type {
  Compare,
  PutRequest,
  RequestOp,
  TxnRequest,
  TxnResponse,
} from '../../foundation/wire/gen/rpc.ts';
import { decode } from '../../foundation/wire/index.ts';
import { holds } from './compare.ts';
import { headerAt } from './header.ts';
import type { LeaseView, ReadView } from './store-view.ts';

export interface Action {
  /** Never a transaction. */
  readonly op: RequestOp;
  readonly slot: ResponseOp;
}

export interface Plan {
  readonly actions: readonly Action[];
  readonly response: TxnResponse;
}

const INDEXED = { keysOnly: true, isUnordered: false };
const WHOLE = { keysOnly: false, isUnordered: true };

/** @throws EtcdError for the first action that would fail */
export function* planTxn(view: ReadView, leases: LeaseView, request: TxnRequest): Steps<Plan> {
  let succeeded = true;
  for (let at = 0; succeeded && at < request.compare.length; at++) {
    const compare = request.compare[at]!;
    if (compare.rangeEnd.length > 0) succeeded = yield* holdsForAll(view, compare);
    else succeeded = holds(compare, view.range(compare.key, undefined, sourceOf(compare)).kvs[0]);
    if (at > 0) yield;
  }
  const branch = (succeeded ? request.success : request.failure).map(actionOf);
  let inlined: Action[] | undefined;
  for (let at = 0; at < branch.length; at++) {
    const { op, slot } = branch[at]!;
    if (op.requestRange !== undefined)
      checkRetained(op.requestRange.revision || view.revision, view.firstRevision, view.revision);
    else if (op.requestPut !== undefined) checkPut(view, leases, op.requestPut);
    else if (op.requestDeleteRange === undefined && op.requestTxn !== undefined) {
      const nested = yield* planTxn(view, leases, op.requestTxn);
      slot.responseTxn = { ...nested.response, header: headerAt(0) };
      inlined ??= branch.slice(0, at);
      for (const action of nested.actions) inlined.push(action);
      continue;
    }
    inlined?.push(branch[at]!);
  }
  const response = { header: undefined, succeeded, responses: branch.map(slotOf) };
  return { actions: inlined ?? branch, response };
}

const actionOf = (op: RequestOp): Action => ({ op, slot: ResponseOp.create() });
const slotOf = ({ slot }: Action): ResponseOp => slot;

/** @throws EtcdError LeaseNotFound, KeyNotFound (ignore_value or ignore_lease on a missing key) */
export function checkPut(view: ReadView, leases: LeaseView, put: PutRequest): void {
  if (put.lease !== NO_LEASE && leases.lookup(put.lease) === undefined)
    throw new EtcdError('LeaseNotFound');
  if (!put.ignoreValue && !put.ignoreLease) return;
  if (view.range(put.key, undefined, { countOnly: true, isPart: true }).count === 0)
    throw new EtcdError('KeyNotFound');
}

/** Nearly all comparisons are of revisions or versions, which the index provides. */
const sourceOf = ({ target }: Compare) =>
  target === CompareTarget.VALUE || target === CompareTarget.LEASE ? WHOLE : INDEXED;

/** An empty range counts as one missing key. */
function* holdsForAll(view: ReadView, compare: Compare): Steps<boolean> {
  const cursor = view.openRange(compare.key, compare.rangeEnd, sourceOf(compare));
  if (cursor.count === 0) return holds(compare, undefined);
  let result = true;
  const add = (encoded: Uint8Array): void => {
    result &&= holds(compare, decode(KeyValue, encoded));
  };
  for (const _ of cursor.read({ add })) {
    if (!result) break;
    yield;
  }
  return result;
}
