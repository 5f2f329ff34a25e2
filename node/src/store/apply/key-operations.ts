// Reduces a request to the keys that it reads and writes. Permissions, limits, usage and the audit
// log all work from this list.
import { EMPTY_BYTES, type KeyRange } from '../../foundation/base/index.ts';
import type { InternalRaftRequest } from '../../foundation/wire/gen/raft-internal.ts';
import type {
  DeleteRangeRequest,
  PutRequest,
  RequestOp,
  TxnRequest,
} from '../../foundation/wire/gen/rpc.ts';

export type Branch = 'success' | 'failure';

export interface KeyOperation {
  readonly action: 'compare' | 'get' | 'put' | 'delete';
  readonly key: Uint8Array;
  /**
   * As in the API: empty means the single key, and a zero byte means all keys from `key` onward.
   */
  readonly rangeEnd: Uint8Array;
  /** Whether a write also returns the previous values. */
  readonly prevKv?: boolean;
  /** What a put stores. */
  readonly stores?: Pick<PutRequest, 'value' | 'lease' | 'ignoreValue'>;
  /** The branch of the outermost transaction that contains the operation. */
  readonly branch?: Branch;
  /** Whether it is in a nested transaction, and so may be skipped even if its branch is taken. */
  readonly isNested?: boolean;
}

export const isWrite = ({ action }: KeyOperation): boolean =>
  action === 'put' || action === 'delete';

export function getOperation({ key, rangeEnd }: KeyRange): KeyOperation {
  return { action: 'get', key, rangeEnd };
}

export function compareOperation({ key, rangeEnd }: KeyRange): KeyOperation {
  return { action: 'compare', key, rangeEnd };
}

export function putOperation(request: PutRequest): KeyOperation {
  const { key, prevKv } = request;
  return { action: 'put', key, rangeEnd: EMPTY_BYTES, prevKv, stores: request };
}

export function deleteOperation({ key, rangeEnd, prevKv }: DeleteRangeRequest): KeyOperation {
  return { action: 'delete', key, rangeEnd, prevKv };
}

/** The operations of both branches, in the order in which etcd checks their permissions. */
export function txnOperations({ compare, success, failure }: TxnRequest): KeyOperation[] {
  const operations = compare.map(compareOperation);
  addBranch(operations, success, 'success', false);
  addBranch(operations, failure, 'failure', false);
  return operations;
}

/** Empty for a proposal without keys. */
export function proposalOperations(proposal: Partial<InternalRaftRequest>): KeyOperation[] {
  if (proposal.put !== undefined) return [putOperation(proposal.put)];
  if (proposal.deleteRange !== undefined) return [deleteOperation(proposal.deleteRange)];
  return proposal.txn === undefined ? [] : txnOperations(proposal.txn);
}

function addBranch(
  operations: KeyOperation[],
  requests: readonly RequestOp[],
  branch: Branch,
  isNested: boolean,
): void {
  for (const request of requests) {
    const operation = operationOf(request);
    if (operation !== undefined) operations.push({ ...operation, branch, isNested });
    else if (request.requestTxn !== undefined) {
      const { compare, success, failure } = request.requestTxn;
      for (const one of compare)
        operations.push({ ...compareOperation(one), branch, isNested: true });
      addBranch(operations, success, branch, true);
      addBranch(operations, failure, branch, true);
    }
  }
}

function operationOf(request: RequestOp): KeyOperation | undefined {
  if (request.requestRange !== undefined) return getOperation(request.requestRange);
  if (request.requestPut !== undefined) return putOperation(request.requestPut);
  return request.requestDeleteRange && deleteOperation(request.requestDeleteRange);
}
