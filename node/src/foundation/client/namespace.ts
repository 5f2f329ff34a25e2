// Restricts calls to a key prefix by adding it to requests and stripping it from responses (etcd:
// client/v3/namespace).
import { EtcdError } from '../base/errors.ts';
import { concatBytes, type KeyRange } from '../base/bytes.ts';
import type { Method } from '../wire/codec.ts';
import type { Event as WireEvent, KeyValue } from '../wire/gen/kv.ts';
import {
  KVService,
  LeaseService,
  type RangeResponse,
  type RequestOp,
  type ResponseOp,
  type TxnRequest,
  type TxnResponse,
} from '../wire/gen/rpc.ts';
import { isAtEnd, prefixEnd, toBytes, type Bytes } from './keys.ts';
import type { Caller, UnaryOptions } from './transport.ts';

/** Rewrites one method's messages for the namespace. */
interface Translation<Req, Res> {
  readonly method: Method<Req, Res>;
  request(request: Req): Req;
  response(response: Res): void;
}

export class Namespace implements Caller {
  readonly #calls: Caller;
  readonly #prefix: Uint8Array;
  /** Keyed by method path, so each only sees its own method's messages. */
  readonly #translations: ReadonlyMap<string, Translation<unknown, unknown>>;

  constructor(calls: Caller, prefix: Bytes) {
    this.#calls = calls;
    this.#prefix = toBytes(prefix);
    const all = [
      translation({
        method: KVService.range,
        request: (request) => ({ ...request, ...this.#range(request) }),
        response: (response) => this.#shortenAll(response.kvs),
      }),
      translation({
        method: KVService.put,
        request: (request) => ({ ...request, key: this.#key(request.key) }),
        response: ({ prevKv }) => this.#shorten(prevKv),
      }),
      translation({
        method: KVService.deleteRange,
        request: (request) => ({ ...request, ...this.#range(request) }),
        response: ({ prevKvs }) => this.#shortenAll(prevKvs),
      }),
      translation({
        method: KVService.txn,
        request: (request) => this.#txn(request),
        response: (response) => this.#shortenTxn(response),
      }),
      translation({
        method: LeaseService.leaseTimeToLive,
        request: (request) => request,
        response: (response) => {
          response.keys = response.keys
            .filter((key) => this.#holds(key))
            .map((key) => this.#rest(key));
        },
      }),
    ];
    this.#translations = new Map(all.map((each) => [each.method.path, each]));
  }

  async unary<Req, Res>(
    method: Method<Req, Res>,
    request: Req,
    options: UnaryOptions,
  ): Promise<Res> {
    const translated = this.#translations.get(method.path);
    if (translated === undefined) return this.#calls.unary(method, request, options);
    const response = await this.#calls.unary(method, translated.request(request) as Req, options);
    translated.response(response);
    return response;
  }

  /** Translates a watch range. As on the server, an empty key means the first key. */
  watched({ key, rangeEnd }: KeyRange): KeyRange {
    const start = key.length === 0 ? FIRST_KEY : key;
    return { key: concatBytes([this.#prefix, start]), rangeEnd: this.#end(rangeEnd) };
  }

  shortenEvent({ kv, prevKv }: WireEvent): void {
    this.#shorten(kv);
    this.#shorten(prevKv);
  }

  #key(key: Uint8Array): Uint8Array {
    // After prefixing, the server would accept the empty key.
    if (key.length === 0) throw new EtcdError('EmptyKey');
    return concatBytes([this.#prefix, key]);
  }

  #range({ key, rangeEnd }: KeyRange): KeyRange {
    return { key: this.#key(key), rangeEnd: this.#end(rangeEnd) };
  }

  /** The end of the keyspace becomes the end of the namespace. */
  #end(rangeEnd: Uint8Array): Uint8Array {
    if (rangeEnd.length === 0) return rangeEnd;
    return isAtEnd(rangeEnd) ? prefixEnd(this.#prefix) : concatBytes([this.#prefix, rangeEnd]);
  }

  #txn(request: TxnRequest): TxnRequest {
    return {
      ...request,
      compare: request.compare.map((each) => ({ ...each, ...this.#range(each) })),
      success: request.success.map((each) => this.#op(each)),
      failure: request.failure.map((each) => this.#op(each)),
    };
  }

  #op(op: RequestOp): RequestOp {
    const { requestRange, requestPut, requestDeleteRange, requestTxn } = op;
    if (requestRange)
      return { ...op, requestRange: { ...requestRange, ...this.#range(requestRange) } };
    if (requestPut) return { ...op, requestPut: { ...requestPut, key: this.#key(requestPut.key) } };
    if (requestTxn) return { ...op, requestTxn: this.#txn(requestTxn) };
    if (!requestDeleteRange) return op;
    return {
      ...op,
      requestDeleteRange: { ...requestDeleteRange, ...this.#range(requestDeleteRange) },
    };
  }

  #shortenTxn({ responses }: TxnResponse): void {
    for (const each of responses) this.#shortenOp(each);
  }

  #shortenOp({ responseRange, responsePut, responseDeleteRange, responseTxn }: ResponseOp): void {
    if (responseRange) this.#shortenAll(responseRange.kvs);
    if (responsePut) this.#shorten(responsePut.prevKv);
    if (responseDeleteRange) this.#shortenAll(responseDeleteRange.prevKvs);
    if (responseTxn) this.#shortenTxn(responseTxn);
  }

  #shortenAll(kvs: RangeResponse['kvs']): void {
    for (const kv of kvs) this.#shorten(kv);
  }

  #shorten(kv: KeyValue | undefined): void {
    if (kv !== undefined) kv.key = this.#rest(kv.key);
  }

  #rest(key: Uint8Array): Uint8Array {
    return key.subarray(this.#prefix.length);
  }

  #holds(key: Uint8Array): boolean {
    return this.#prefix.every((byte, i) => key[i] === byte);
  }
}

const FIRST_KEY = new Uint8Array([0]);

function translation<Req, Res>(given: Translation<Req, Res>): Translation<unknown, unknown> {
  return given as Translation<unknown, unknown>;
}
