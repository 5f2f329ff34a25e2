// etcd's span names and attributes for each request type.
import { isReadOnly } from '../../apply/index.ts';
import type { InternalRaftRequest } from '../../../foundation/wire/gen/raft-internal.ts';
import {
  KVService,
  type CompactionRequest,
  type RangeRequest,
  type RequestOp,
  type TxnRequest,
  type WatchCreateRequest,
} from '../../../foundation/wire/gen/rpc.ts';
import type { Method } from '../../../foundation/wire/index.ts';
import type { Attributes } from './span.ts';

export interface Work {
  readonly name: string;
  readonly attributes: Attributes;
}

/** Keys are truncated, because one can be as large as a request and many spans may be queued. */
const MAX_KEY_BYTES = 1024;

/** Keys can be any bytes, but OTLP strings must be valid UTF-8. */
const text = (key: Uint8Array): string =>
  Buffer.from(key.buffer, key.byteOffset, Math.min(key.length, MAX_KEY_BYTES)).toString();

const range = (request: RangeRequest): Attributes => ({
  range_begin: text(request.key),
  range_end: text(request.rangeEnd),
  rev: request.revision,
  limit: request.limit,
  count_only: request.countOnly,
});

const txn = (request: TxnRequest): Work => ({
  name: 'txn',
  attributes: {
    compare_first_key: firstKey(request.compare.map(({ key }) => key)),
    success_first_key: firstKey(request.success.map(keyOf)),
    success_first_type: request.success.map(typeOf).find((type) => type !== '') ?? '',
    success_first_lease:
      request.success.find(({ requestPut }) => requestPut)?.requestPut?.lease ?? -1,
    compare_len: request.compare.length,
    success_len: request.success.length,
    failure_len: request.failure.length,
    read_only: isReadOnly(request),
  },
});

const firstKey = (keys: readonly (Uint8Array | undefined)[]): string =>
  text(keys.find((key) => key !== undefined && key.length > 0) ?? new Uint8Array(0));

const keyOf = ({ requestPut, requestRange, requestDeleteRange }: RequestOp) =>
  (requestPut ?? requestRange ?? requestDeleteRange)?.key;

function typeOf({ requestPut, requestRange, requestDeleteRange, requestTxn }: RequestOp): string {
  if (requestPut !== undefined) return 'put';
  if (requestRange !== undefined) return 'range';
  if (requestDeleteRange !== undefined) return 'delete_range';
  return requestTxn === undefined ? '' : 'txn';
}

type Describe = (request: unknown) => Work | undefined;

/** The cast is safe: `describe` receives the request that the method decoded. */
const of = <Req>(
  { path }: Method<Req, unknown>,
  describe: (request: Req) => Work | undefined,
): [string, Describe] => [path, describe as Describe];

const OF_CALLS: ReadonlyMap<string, Describe> = new Map([
  of(KVService.range, (request: RangeRequest) => ({
    name: 'range',
    attributes: { ...range(request), keys_only: request.keysOnly },
  })),
  of(KVService.rangeStream, (request: RangeRequest) => ({
    name: 'range_streaming',
    attributes: range(request),
  })),
  of(KVService.txn, (request: TxnRequest) => (isReadOnly(request) ? txn(request) : undefined)),
  of(KVService.compact, ({ physical, revision }: CompactionRequest) => ({
    name: 'compact',
    attributes: { is_physical: physical, rev: revision },
  })),
]);

/**
 * Describes the span that covers a whole call. Undefined if the span belongs to a proposal or there
 * is none.
 */
export function workOfCall(path: string, request: unknown): Work | undefined {
  return OF_CALLS.get(path)?.(request);
}

/** Describes the span for a proposal. Undefined if the call's span covers it. */
export function workOfProposal(request: Partial<InternalRaftRequest>): Work | undefined {
  const { put, deleteRange, leaseGrant, leaseRevoke } = request;
  if (put !== undefined) return { name: 'put', attributes: { key: text(put.key) } };
  if (request.txn !== undefined) return txn(request.txn);
  if (deleteRange !== undefined) {
    const { key, rangeEnd } = deleteRange;
    const attributes = { range_begin: text(key), range_end: text(rangeEnd) };
    return { name: 'delete_range', attributes };
  }
  if (leaseGrant !== undefined) {
    const { id, ttl } = leaseGrant;
    return { name: 'lease_grant', attributes: { id, ttl } };
  }
  if (leaseRevoke !== undefined)
    return { name: 'lease_revoke', attributes: { id: leaseRevoke.id } };
  return undefined;
}

export const workOfWatch = (request: WatchCreateRequest): Work => ({
  name: 'watch',
  attributes: {
    key: text(request.key),
    range_end: text(request.rangeEnd),
    start_rev: request.startRevision,
    progress_notify: request.progressNotify,
    prev_kv: request.prevKv,
    fragment: request.fragment,
  },
});
