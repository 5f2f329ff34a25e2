// Read and write options, and their conversion to wire requests.
import {
  DeleteRangeRequest,
  PutRequest,
  RangeRequest,
  SortOrder,
  SortTarget,
} from '../wire/gen/rpc.ts';
import { check, checkRequestOptions, unknownOption } from './arguments.ts';
import { keyRange, SELECTORS, toBytes, type Bytes, type KeySelector } from './keys.ts';

/** A lease or its ID. */
export type LeaseRef = bigint | { readonly id: bigint };

export function leaseIdOf(lease: LeaseRef): bigint {
  check({ lease });
  return typeof lease === 'object' ? lease.id : lease;
}

export interface GetOptions {
  /** Reads at this revision instead of the latest. A compacted or future revision is an error. */
  readonly revision?: number;
  /** Reads from the member's local state without contacting the leader. The result may be stale. */
  readonly serializable?: boolean;
}

export interface RangeOptions extends GetOptions, KeySelector {
  /** Maximum number of keys. 0 means no limit. */
  readonly limit?: number;
  readonly sort?: {
    readonly by: 'key' | 'version' | 'create' | 'mod' | 'value';
    /** Default: `ascend`. */
    readonly order?: 'ascend' | 'descend';
  };
  /** Omits the values. */
  readonly keysOnly?: boolean;
  /** Returns only the count. */
  readonly countOnly?: boolean;
  /**
   * Returns only keys last modified at or after this revision. The next three options are the
   * corresponding bounds.
   */
  readonly minModRevision?: number;
  readonly maxModRevision?: number;
  readonly minCreateRevision?: number;
  readonly maxCreateRevision?: number;
}

export interface PutOptions {
  /** Attaches the key to this lease, so that it is deleted when the lease expires. */
  readonly lease?: LeaseRef;
  /** Returns the previous key-value pair. */
  readonly prevKv?: boolean;
  /**
   * Keeps the current value and changes only the lease. The key must exist, and the value argument
   * must be empty.
   */
  readonly ignoreValue?: boolean;
  /** Keeps the current lease. The key must exist, and `lease` must not be set. */
  readonly ignoreLease?: boolean;
}

export interface DeleteOptions extends KeySelector {
  /** Returns the deleted key-value pairs. */
  readonly prevKv?: boolean;
}

const TARGETS = {
  key: SortTarget.KEY,
  version: SortTarget.VERSION,
  create: SortTarget.CREATE,
  mod: SortTarget.MOD,
  value: SortTarget.VALUE,
} as const;

export const RANGE_OPTIONS = [
  ...SELECTORS,
  'revision',
  'serializable',
  'limit',
  'sort',
  'keysOnly',
  'countOnly',
  'minModRevision',
  'maxModRevision',
  'minCreateRevision',
  'maxCreateRevision',
];

export function rangeRequest(key: Bytes, options: RangeOptions = {}): RangeRequest {
  checkRequestOptions(options, RANGE_OPTIONS);
  const request = RangeRequest.create(keyRange(key, options));
  request.limit = options.limit ?? 0;
  request.revision = options.revision ?? 0;
  request.serializable = options.serializable ?? false;
  request.keysOnly = options.keysOnly ?? false;
  request.countOnly = options.countOnly ?? false;
  request.minModRevision = options.minModRevision ?? 0;
  request.maxModRevision = options.maxModRevision ?? 0;
  request.minCreateRevision = options.minCreateRevision ?? 0;
  request.maxCreateRevision = options.maxCreateRevision ?? 0;
  // An array that is passed as options also has `sort`, as a method.
  if (options.sort?.by) {
    request.sortTarget = TARGETS[options.sort.by];
    // Keys are already stored in ascending order.
    if (isDescending(options.sort)) request.sortOrder = SortOrder.DESCEND;
    else if (options.sort.by !== 'key') request.sortOrder = SortOrder.ASCEND;
  }
  return request;
}

/** Also accepts the spellings of SQL and etcdctl, such as `desc` and `DESCEND`. */
export function isDescending(sort: NonNullable<RangeOptions['sort']>): boolean {
  const order = String(sort.order || 'ascend');
  for (const name of Object.keys(sort))
    if (name !== 'by' && name !== 'order') throw unknownOption(`sort.${name}`);
  if (!/^(asc|desc)(end|ending)?$/i.test(order))
    throw new TypeError(`sort.order is ${JSON.stringify(order)}, but must be ascend or descend`);
  return /^desc(end|ending)?$/i.test(order);
}

export function putRequest(key: Bytes, value: Bytes, options: PutOptions = {}): PutRequest {
  check({ key, value });
  checkRequestOptions(options, ['lease', 'prevKv', 'ignoreValue', 'ignoreLease']);
  return PutRequest.create({
    key: toBytes(key),
    value: toBytes(value),
    lease: leaseIdOf(options.lease ?? 0n),
    prevKv: options.prevKv ?? false,
    ignoreValue: options.ignoreValue ?? false,
    ignoreLease: options.ignoreLease ?? false,
  });
}

export function deleteRequest(key: Bytes, options: DeleteOptions = {}): DeleteRangeRequest {
  checkRequestOptions(options, [...SELECTORS, 'prevKv']);
  return DeleteRangeRequest.create({
    ...keyRange(key, options),
    prevKv: options.prevKv ?? false,
  });
}
