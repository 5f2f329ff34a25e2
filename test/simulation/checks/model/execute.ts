// The effect and response of a request at a revision, according to etcd's documentation
// (https://etcd.io/docs/v3.6/learning/api/).
import {
  EMPTY_BYTES,
  compareBytes,
  latin1FromBytes,
  type ErrorCode,
} from '../../../../node/src/foundation/base/index.ts';
import { KeyValue } from '../../../../node/src/foundation/wire/gen/kv.ts';
import {
  CompareResult,
  CompareTarget,
  DeleteRangeResponse,
  PutResponse,
  ResponseHeader,
  ResponseOp,
  TxnResponse,
  type Compare,
  type DeleteRangeRequest,
  type PutRequest,
  type RangeRequest,
  type RangeResponse,
  type RequestOp,
  type TxnRequest,
} from '../../../../node/src/foundation/wire/gen/rpc.ts';
import { keyRange, type Change, type KeyStore } from './key-store.ts';
import { respondToRange } from './range.ts';
import { Workspace } from './workspace.ts';

/** Store state other than the keys. */
export interface Surroundings {
  hasLease(id: bigint): boolean;
  /** Reads below this revision fail. */
  readonly compactRevision: number;
}

export type KvRequest =
  | { readonly kind: 'put'; readonly request: PutRequest }
  | { readonly kind: 'deleteRange'; readonly request: DeleteRangeRequest }
  | { readonly kind: 'txn'; readonly request: TxnRequest };

export type KvResponse = PutResponse | DeleteRangeResponse | TxnResponse;

/** The response and its changes, or an error, which changes nothing. */
export type Executed =
  | { readonly response: KvResponse; readonly changes: readonly Change[] }
  | { readonly error: ErrorCode };

/** Runs a request against the store at `revision` without modifying the store. */
export function execute(
  store: KeyStore,
  revision: number,
  { kind, request }: KvRequest,
  surroundings: Surroundings,
): Executed {
  const attempt = new Attempt(store, revision, surroundings);
  const response =
    kind === 'put'
      ? attempt.put(request)
      : kind === 'txn'
        ? attempt.txn(request)
        : attempt.deleteRange(request);
  if (attempt.error !== undefined) return { error: attempt.error };
  response.header = attempt.header();
  return { response, changes: attempt.after.changes };
}

/**
 * Runs operations in one pass over a scratch copy, which is discarded if any of them fails.
 * Comparisons and preconditions, including nested ones, see the state before the request.
 */
class Attempt {
  /** The first failure. */
  error: ErrorCode | undefined;
  readonly after: Workspace;
  private readonly before: Workspace;
  private readonly surroundings: Surroundings;

  constructor(store: KeyStore, revision: number, surroundings: Surroundings) {
    this.before = new Workspace(store, revision);
    this.after = new Workspace(store, revision);
    this.surroundings = surroundings;
  }

  header(): ResponseHeader {
    return ResponseHeader.create({ revision: this.after.revision });
  }

  txn({ compare, success, failure }: TxnRequest): TxnResponse {
    const succeeded = compare.every((one) => holds(this.before, one));
    const responses = (succeeded ? success : failure).map((op) => this.operation(op));
    return TxnResponse.create({ header: ResponseHeader.create(), succeeded, responses });
  }

  put(request: PutRequest): PutResponse {
    const { ignoreValue, ignoreLease, lease } = request;
    const key = latin1FromBytes(request.key);
    this.require(lease === 0n || this.surroundings.hasLease(lease), 'LeaseNotFound');
    this.require(
      !(ignoreValue || ignoreLease) || this.before.get(key) !== undefined,
      'KeyNotFound',
    );
    if (this.error !== undefined) return PutResponse.create();
    const old = this.after.get(key);
    this.after.put(key, (ignoreValue ? old! : request).value, (ignoreLease ? old! : request).lease);
    return PutResponse.create({ header: this.header(), prevKv: request.prevKv ? old : undefined });
  }

  deleteRange({ key, rangeEnd, prevKv }: DeleteRangeRequest): DeleteRangeResponse {
    const found = this.after.range(keyRange(key, rangeEnd));
    for (const kv of found) this.after.delete(latin1FromBytes(kv.key));
    const prevKvs = prevKv ? found : [];
    return DeleteRangeResponse.create({ header: this.header(), deleted: found.length, prevKvs });
  }

  private range(request: RangeRequest): RangeResponse | undefined {
    const { revision } = request;
    this.require(revision <= this.before.revision, 'FutureRev');
    this.require(revision === 0 || revision >= this.surroundings.compactRevision, 'Compacted');
    return this.error === undefined ? respondToRange(this.after, request) : undefined;
  }

  private operation(op: RequestOp): ResponseOp {
    return ResponseOp.create({
      responseRange: op.requestRange && this.range(op.requestRange),
      responsePut: op.requestPut && this.put(op.requestPut),
      responseDeleteRange: op.requestDeleteRange && this.deleteRange(op.requestDeleteRange),
      responseTxn: op.requestTxn && this.txn(op.requestTxn),
    });
  }

  private require(condition: boolean, error: ErrorCode): void {
    if (!condition) this.error ??= error;
  }
}

/** A key's field minus the comparison's operand, by target. */
const DIFFERENCE = new Map<number, (kv: KeyValue, compare: Compare) => number>([
  [CompareTarget.VERSION, (kv, { version = 0 }) => kv.version - version],
  [CompareTarget.CREATE, (kv, { createRevision = 0 }) => kv.createRevision - createRevision],
  [CompareTarget.MOD, (kv, { modRevision = 0 }) => kv.modRevision - modRevision],
  [CompareTarget.VALUE, (kv, { value = EMPTY_BYTES }) => compareBytes(kv.value, value)],
  [CompareTarget.LEASE, (kv, { lease = 0n }) => Number(kv.lease - lease)],
]);

/** The signs that make each relation false. */
const CONTRADICTING = new Map<number, readonly number[]>([
  [CompareResult.EQUAL, [-1, 1]],
  [CompareResult.NOT_EQUAL, [0]],
  [CompareResult.GREATER, [-1, 0]],
  [CompareResult.LESS, [0, 1]],
]);

/**
 * A comparison holds unless a key in its range contradicts it. An empty range counts as one key
 * whose numbers are 0, and which has no value to compare.
 */
function holds(keys: Workspace, compare: Compare): boolean {
  const found = keys.range(keyRange(compare.key, compare.rangeEnd));
  if (found.length === 0 && compare.target === CompareTarget.VALUE) return false;
  return !(found.length === 0 ? [KeyValue.create()] : found).some((kv) => {
    const sign = Math.sign(DIFFERENCE.get(compare.target)?.(kv, compare) ?? 0);
    return CONTRADICTING.get(compare.result)?.includes(sign);
  });
}
