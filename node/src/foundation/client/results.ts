// Call results.
import { EMPTY_BYTES } from '../base/text.ts';
import type { KeyValue as WireKeyValue } from '../wire/gen/kv.ts';
import type {
  DeleteRangeResponse,
  PutResponse,
  RangeResponse,
  ResponseHeader,
} from '../wire/gen/rpc.ts';

/** The header of every response (etcd's ResponseHeader). */
export interface Header {
  readonly clusterId: bigint;
  /** The member that responded. */
  readonly memberId: bigint;
  /**
   * The store's revision at the time of the response, or 0 for calls that do not access the store.
   */
  readonly revision: number;
  readonly raftTerm: number;
}

const NO_HEADER: Header = { clusterId: 0n, memberId: 0n, revision: 0, raftTerm: 0 };

export function headerOf(header: ResponseHeader | undefined): Header {
  return header ?? NO_HEADER;
}

/** A key-value pair at one revision. */
export class KeyValue {
  readonly key: Uint8Array;
  /** Empty for keys-only reads and in delete events. */
  readonly value: Uint8Array;
  /** The revision at which the key was last created. */
  readonly createRevision: number;
  /** The revision of the last modification. */
  readonly modRevision: number;
  /** Starts at 1 and increases with each put. */
  readonly version: number;
  /** The attached lease, or 0n if there is none. */
  readonly lease: bigint;

  /** @internal */
  constructor(raw: WireKeyValue) {
    this.key = raw.key;
    this.value = raw.value;
    this.createRevision = raw.createRevision;
    this.modRevision = raw.modRevision;
    this.version = raw.version;
    this.lease = raw.lease;
  }

  /** The key decoded as UTF-8. Invalid bytes become U+FFFD. */
  keyText(): string {
    return textOf(this.key);
  }

  /** The value decoded as UTF-8. Invalid bytes become U+FFFD. */
  text(): string {
    return textOf(this.value);
  }

  /**
   * Parses the value as JSON. The type is unchecked unless you pass `check`, such as a schema's
   * `parse` function.
   * @example const job = (await client.get('jobs/1'))?.json(Job.parse);
   * @throws SyntaxError for invalid JSON, or whatever `check` throws
   */
  json<T = unknown>(check?: (value: unknown) => T): T {
    const value: unknown = JSON.parse(this.text());
    return check === undefined ? (value as T) : check(value);
  }
}

export interface PutResult {
  readonly header: Header;
  /** The revision of this put. */
  readonly revision: number;
  /** The previous key-value pair, if it was requested and existed. */
  readonly prevKv: KeyValue | undefined;
}

export interface RangeResult {
  readonly header: Header;
  /**
   * The store's revision at the time of the read. Watch from this revision + 1 to miss no changes.
   */
  readonly revision: number;
  readonly kvs: KeyValue[];
  /** Total number of keys in the range, regardless of the limit. */
  readonly count: number;
  /** True if the limit excluded some keys. */
  readonly more: boolean;
}

export interface DeleteResult {
  readonly header: Header;
  readonly revision: number;
  /** Number of deleted keys. */
  readonly deleted: number;
  /** The deleted key-value pairs, if requested. */
  readonly prevKvs: KeyValue[];
}

export function putResult(response: PutResponse): PutResult {
  const header = headerOf(response.header);
  return { header, revision: header.revision, prevKv: keyValueOf(response.prevKv) };
}

export function rangeResult(response: RangeResponse): RangeResult {
  const header = headerOf(response.header);
  return {
    header,
    revision: header.revision,
    kvs: response.kvs.map((raw) => new KeyValue(raw)),
    count: response.count,
    more: response.more,
  };
}

export function deleteResult(response: DeleteRangeResponse): DeleteResult {
  const header = headerOf(response.header);
  return {
    header,
    revision: header.revision,
    deleted: response.deleted,
    prevKvs: response.prevKvs.map((raw) => new KeyValue(raw)),
  };
}

export function keyValueOf(raw: WireKeyValue | undefined): KeyValue | undefined {
  return raw === undefined ? undefined : new KeyValue(raw);
}

function textOf(bytes: Uint8Array): string {
  if (bytes === EMPTY_BYTES) return '';
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('utf8');
}
