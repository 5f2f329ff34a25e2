// Keys and values: reads, writes, compaction.
import { keyAfter } from '../base/bytes.ts';
import { GrpcStatus, StatusError } from '../base/errors.ts';
import { CompactionRequest, KVService } from '../wire/gen/rpc.ts';
import { check, checkOptions } from './arguments.ts';
import { json, keyRange, type Bytes, type KeySelector } from './keys.ts';
import type { CallOptions } from './options.ts';
import {
  deleteRequest,
  isDescending,
  putRequest,
  RANGE_OPTIONS,
  rangeRequest,
  type DeleteOptions,
  type GetOptions,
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
  type KeyValue,
  type PutResult,
  type RangeResult,
} from './results.ts';
import { parseValue, type Schema } from './schema.ts';
import type { Caller } from './transport.ts';
import { Txn } from './txn.ts';

export interface GetAllOptions
  extends Omit<RangeOptions, 'limit' | 'sort' | 'countOnly'>, CallOptions {
  /** Number of keys per request. Default: 1,000. */
  readonly pageSize?: number;
}

/**
 * The KV service. Calls reject with an EtcdError for etcd's errors, and a StatusError for others.
 */
export class KvClient {
  readonly #calls: Caller;

  /** @internal */
  constructor(calls: Caller) {
    this.#calls = calls;
  }

  /** Gets one key, or undefined if it does not exist. All reads are linearizable by default. */
  async get(key: Bytes, options: GetOptions & CallOptions = {}): Promise<KeyValue | undefined> {
    const result = await this.range(key, options);
    return result.kvs[0];
  }

  /**
   * Gets one JSON value and validates it, or returns undefined if the key does not exist.
   * @throws InvalidValueError
   */
  async getJson<T>(
    key: Bytes,
    schema: Schema<T>,
    options: GetOptions & CallOptions = {},
  ): Promise<T | undefined> {
    check({ schema });
    checkOptions(options, ['revision', 'serializable']);
    const kv = await this.get(key, options);
    return kv && parseValue(kv.keyText(), kv.text(), schema);
  }

  /** Gets a range in one response, with its count and revision. For large ranges, use `getAll`. */
  async range(key: Bytes, options: RangeOptions & CallOptions = {}): Promise<RangeResult> {
    const request = rangeRequest(key, options);
    const call = { ...options, retry: 'repeatable' } as const;
    return rangeResult(await this.#calls.unary(KVService.range, request, call));
  }

  /** Counts the keys in a range. */
  async count(key: Bytes, options: KeySelector & GetOptions & CallOptions = {}): Promise<number> {
    return (await this.range(key, { ...options, countOnly: true })).count;
  }

  /**
   * Yields all keys in a range in order. They are fetched in pages, all at the revision of the
   * first page. To read only some keys, or to sort them, use `range`.
   * @throws EtcdError Compacted if that revision is compacted before the last page
   */
  async *getAll(key: Bytes, options: GetAllOptions = {}): AsyncGenerator<KeyValue, void, void> {
    for await (const { kvs } of this.pages(key, options)) yield* kvs;
  }

  /**
   * Like `getAll`, a page at a time. There is at least one, and each has the revision that was
   * read.
   */
  async *pages(key: Bytes, options: GetAllOptions = {}): AsyncGenerator<RangeResult, void, void> {
    checkOptions(options, [...RANGE_OPTIONS, 'pageSize']);
    const { pageSize = 1_000, prefix: _p, fromKey: _f, ...rest } = options;
    if (!(pageSize > 0)) throw new RangeError('pageSize must be a positive number');
    const { limit, countOnly, sort } = options as RangeOptions; // JavaScript can pass these too
    if (limit) throw new TypeError('getAll and pages have no limit; use range, or pageSize');
    if (countOnly) throw new TypeError('getAll and pages have no countOnly; use count');
    // A page continues after the last key, so any other order must be read in one request.
    const isPaged = !sort?.by || (sort.by === 'key' && !isDescending(sort));
    const { rangeEnd } = keyRange(key, options);
    let from = keyRange(key, options).key;
    let revision = options.revision ?? 0;
    for (;;) {
      const single = rangeEnd.length === 0;
      const page = await this.range(from, {
        ...rest,
        revision,
        limit: isPaged ? pageSize : 0,
        ...(single ? {} : { rangeEnd }),
      });
      if (revision <= 0) revision = page.revision;
      yield { ...page, revision };
      const last = page.kvs.at(-1);
      if (!page.more || last === undefined) return;
      from = keyAfter(last.key);
    }
  }

  /**
   * Writes a key. The call is retried automatically only if it certainly was not applied. After any
   * other failure, the write may have been applied.
   * @throws EtcdError NoSpace, LeaseNotFound, RequestTooLarge, KeyNotFound (with ignoreValue or
   * ignoreLease), …
   */
  async put(key: Bytes, value: Bytes, options: PutOptions & CallOptions = {}): Promise<PutResult> {
    const request = putRequest(key, value, options);
    const call = { ...options, retry: 'once' } as const;
    return putResult(await this.#calls.unary(KVService.put, request, call));
  }

  /**
   * Like `put`, with the value as JSON.
   * @throws InvalidValueError if the schema rejects the value, which is then not written
   */
  async putJson<T>(
    key: Bytes,
    schema: Schema<unknown, T>,
    value: NoInfer<T>,
    options: PutOptions & CallOptions = {},
  ): Promise<PutResult> {
    check({ key, schema });
    const text = json(value);
    await parseValue(Buffer.from(key).toString(), text, schema);
    return this.put(key, text, options);
  }

  /** Deletes a key or a range. Retries follow the same rules as `put`. */
  async delete(key: Bytes, options: DeleteOptions & CallOptions = {}): Promise<DeleteResult> {
    const request = deleteRequest(key, options);
    const call = { ...options, retry: 'once' } as const;
    return deleteResult(await this.#calls.unary(KVService.deleteRange, request, call));
  }

  /** Starts a transaction: `client.txn().if(…).thenDo(…).elseDo(…).commit()`. */
  txn(): Txn {
    return new Txn(this.#calls, [], [], []);
  }

  /**
   * Discards the history before `revision`. The state at that revision remains readable.
   * @param options with `physical`, waits until the old revisions are removed from the database
   * @throws EtcdError Compacted if the revision is already compacted, or FutureRev if it does not
   * exist yet
   */
  async compact(
    revision: number,
    options: CallOptions & { readonly physical?: boolean } = {},
  ): Promise<Header> {
    checkOptions(options, ['physical']);
    if (!Number.isSafeInteger(revision)) {
      throw new StatusError(GrpcStatus.InvalidArgument, 'the revision must be an integer');
    }
    const request = CompactionRequest.create({ revision, physical: options.physical ?? false });
    const call = { ...options, retry: 'once' } as const;
    return headerOf((await this.#calls.unary(KVService.compact, request, call)).header);
  }
}
