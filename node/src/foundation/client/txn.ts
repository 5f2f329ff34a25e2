// Transactions: conditions, a success branch and a failure branch.
import { assert } from '../base/assert.ts';
import {
  Compare,
  CompareResult,
  CompareTarget,
  KVService,
  RequestOp,
  TxnRequest,
  type ResponseOp,
  type TxnResponse,
} from '../wire/gen/rpc.ts';
import { check, checkRequestOptions } from './arguments.ts';
import { keyRange, SELECTORS, toBytes, type Bytes, type KeySelector } from './keys.ts';
import type { CallOptions } from './options.ts';
import {
  deleteRequest,
  leaseIdOf,
  putRequest,
  rangeRequest,
  type DeleteOptions,
  type LeaseRef,
  type PutOptions,
  type RangeOptions,
} from './requests.ts';
import {
  deleteResult,
  headerOf,
  putResult,
  rangeResult,
  type DeleteResult,
  type Header,
  type PutResult,
  type RangeResult,
} from './results.ts';
import type { Caller } from './transport.ts';

/** One operation of a transaction, typed by its result. */
export interface Op<Result> {
  /** @internal */
  readonly request: RequestOp;
  /** @hidden Carries the result type for the compiler. */
  readonly read: (response: ResponseOp) => Result;
}

/** The results of a list of operations, in order. */
export type OpResults<Ops extends readonly Op<unknown>[]> = {
  [I in keyof Ops]: Ops[I] extends Op<infer Result> ? Result : never;
};

/** `succeeded` indicates which branch ran, and `results` has the results of its operations. */
export type TxnResult<
  Then extends readonly Op<unknown>[] = readonly Op<unknown>[],
  Else extends readonly Op<unknown>[] = readonly Op<unknown>[],
> =
  | { header: Header; revision: number; succeeded: true; results: OpResults<Then> }
  | { header: Header; revision: number; succeeded: false; results: OpResults<Else> };

/** Builds the operations of a transaction. */
export const op = {
  get(key: Bytes, options?: RangeOptions): Op<RangeResult> {
    const request = RequestOp.create({ requestRange: rangeRequest(key, options) });
    return { request, read: (response) => rangeResult(expected(response.responseRange)) };
  },
  put(key: Bytes, value: Bytes, options?: PutOptions): Op<PutResult> {
    const request = RequestOp.create({ requestPut: putRequest(key, value, options) });
    return { request, read: (response) => putResult(expected(response.responsePut)) };
  },
  delete(key: Bytes, options?: DeleteOptions): Op<DeleteResult> {
    const request = RequestOp.create({ requestDeleteRange: deleteRequest(key, options) });
    return { request, read: (response) => deleteResult(expected(response.responseDeleteRange)) };
  },
  /** A nested transaction. Its conditions see the state before the outer transaction. */
  txn<Then extends readonly Op<unknown>[], Else extends readonly Op<unknown>[]>(
    txn: Txn<Then, Else>,
  ): Op<TxnResult<Then, Else>> {
    check({ txn });
    const request = RequestOp.create({ requestTxn: txn.request() });
    return { request, read: (response) => txn.read(expected(response.responseTxn)) };
  },
};

/** The comparison operator, with the stored value on the left. */
export type Relation = '=' | '!=' | '<' | '>';

const RELATIONS = {
  '=': CompareResult.EQUAL,
  '!=': CompareResult.NOT_EQUAL,
  '<': CompareResult.LESS,
  '>': CompareResult.GREATER,
} as const;

/**
 * Builds the conditions of a transaction. With a selector, every key in the range must satisfy the
 * condition. Undefined counts as 0, so that `kv?.modRevision` also matches a key that is missing.
 */
export const compare = {
  /** A key that does not exist has version 0. */
  version: (
    key: Bytes,
    relation: Relation,
    version: number | undefined,
    keys?: KeySelector,
  ): Compare =>
    condition(key, relation, keys, { target: CompareTarget.VERSION, version: version ?? 0 }),
  /** A key that does not exist has createRevision 0. */
  createRevision: (
    key: Bytes,
    relation: Relation,
    createRevision: number | undefined,
    keys?: KeySelector,
  ): Compare =>
    condition(key, relation, keys, {
      target: CompareTarget.CREATE,
      createRevision: createRevision ?? 0,
    }),
  /** A key that does not exist has modRevision 0. */
  modRevision: (
    key: Bytes,
    relation: Relation,
    modRevision: number | undefined,
    keys?: KeySelector,
  ): Compare =>
    condition(key, relation, keys, { target: CompareTarget.MOD, modRevision: modRevision ?? 0 }),
  /** Always false for a key that does not exist, regardless of the operator. */
  value: (key: Bytes, relation: Relation, value: Bytes, keys?: KeySelector): Compare =>
    condition(key, relation, keys, { target: CompareTarget.VALUE, value: toBytes(value) }),
  /** A key without a lease has lease 0n. */
  lease: (
    key: Bytes,
    relation: Relation,
    lease: LeaseRef | undefined,
    keys?: KeySelector,
  ): Compare =>
    condition(key, relation, keys, { target: CompareTarget.LEASE, lease: leaseIdOf(lease ?? 0n) }),
  exists: (key: Bytes): Compare => compare.version(key, '>', 0),
  missing: (key: Bytes): Compare => compare.version(key, '=', 0),
};

/**
 * A transaction builder; `commit` sends it. The branches are named `thenDo` and `elseDo`, because
 * `await` would treat an object with a `then` method as a promise.
 */
export class Txn<
  Then extends readonly Op<unknown>[] = readonly [],
  Else extends readonly Op<unknown>[] = readonly [],
> {
  readonly #calls: Caller;
  readonly #conditions: readonly Compare[];
  readonly #then: Then;
  readonly #else: Else;

  /** @internal */
  constructor(calls: Caller, conditions: readonly Compare[], thenOps: Then, elseOps: Else) {
    this.#calls = calls;
    this.#conditions = conditions;
    this.#then = thenOps;
    this.#else = elseOps;
  }

  /** Adds conditions. A transaction without conditions always succeeds. */
  if(...conditions: readonly Compare[]): Txn<Then, Else> {
    check({ conditions });
    const all = [...this.#conditions, ...conditions];
    return new Txn(this.#calls, all, this.#then, this.#else);
  }

  /** Sets the operations to run if all conditions hold, replacing any set earlier. */
  thenDo<const Ops extends readonly Op<unknown>[]>(...ops: Ops): Txn<Ops, Else> {
    check({ ops });
    return new Txn(this.#calls, this.#conditions, ops, this.#else);
  }

  /** Sets the operations to run if any condition fails, replacing any set earlier. */
  elseDo<const Ops extends readonly Op<unknown>[]>(...ops: Ops): Txn<Then, Ops> {
    check({ ops });
    return new Txn(this.#calls, this.#conditions, this.#then, ops);
  }

  /**
   * Runs the transaction atomically. Unless it is read-only, it is retried automatically only if it
   * certainly was not applied.
   * @throws EtcdError TooManyOps, DuplicateKey, …
   */
  async commit(options: CallOptions = {}): Promise<TxnResult<Then, Else>> {
    const request = this.request();
    const retry = onlyReads(request) ? 'repeatable' : 'once';
    return this.read(await this.#calls.unary(KVService.txn, request, { ...options, retry }));
  }

  /** @internal */
  request(): TxnRequest {
    return TxnRequest.create({
      compare: [...this.#conditions],
      success: this.#then.map((each) => each.request),
      failure: this.#else.map((each) => each.request),
    });
  }

  /** @internal */
  read(response: TxnResponse): TxnResult<Then, Else> {
    const header = headerOf(response.header);
    const { succeeded, responses } = response;
    const ops = succeeded ? this.#then : this.#else;
    assert(ops.length === responses.length, 'a transaction has one response per operation');
    const results = ops.map((each, index) => each.read(expected(responses[index])));
    // `results` was read by the same operations that OpResults maps.
    return { header, revision: header.revision, succeeded, results } as TxnResult<Then, Else>;
  }
}

function condition(
  key: Bytes,
  relation: Relation,
  keys: KeySelector = {},
  init: Partial<Compare>,
): Compare {
  check({ relation, ...init });
  checkRequestOptions(keys, SELECTORS);
  return Compare.create({ ...keyRange(key, keys), result: RELATIONS[relation], ...init });
}

function onlyReads(request: TxnRequest): boolean {
  return [...request.success, ...request.failure].every(
    (each) =>
      each.requestRange !== undefined ||
      (each.requestTxn !== undefined && onlyReads(each.requestTxn)),
  );
}

function expected<T>(value: T | undefined): T {
  assert(value !== undefined, 'the response type matches the request');
  return value;
}
