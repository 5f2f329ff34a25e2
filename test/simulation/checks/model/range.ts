// The model's Range: filters, order, limit and count (rpc.proto: RangeRequest).
import { compareBytes } from '../../../../node/src/foundation/base/index.ts';
import { KeyValue } from '../../../../node/src/foundation/wire/gen/kv.ts';
import {
  RangeResponse,
  ResponseHeader,
  SortOrder,
  SortTarget,
  type RangeRequest,
} from '../../../../node/src/foundation/wire/gen/rpc.ts';
import { keyRange } from './key-store.ts';
import type { Workspace } from './workspace.ts';

type Comparison = (a: KeyValue, b: KeyValue) => number;

/**
 * The header has the current revision, even for a historical read. `count` ignores limit and
 * filters.
 */
export function respondToRange(workspace: Workspace, request: RangeRequest): RangeResponse {
  const revision = request.revision > 0 ? request.revision : workspace.revision;
  const all = workspace.range(keyRange(request.key, request.rangeEnd), revision);
  const header = ResponseHeader.create({ revision: workspace.revision });
  if (request.countOnly) return RangeResponse.create({ header, count: all.length });
  const kvs = candidates(request, all).sort(sortComparison(request));
  const more = request.limit > 0 && kvs.length > request.limit;
  if (more) kvs.length = request.limit;
  return RangeResponse.create({
    header,
    kvs: request.keysOnly ? kvs.map((kv) => keyOnly(request, kv)) : kvs,
    more,
    count: all.length,
  });
}

/**
 * The keys to be sorted and limited. Without a sort order, the limit already applies to the lookup,
 * so another sort target sorts only the first keys (etcd: txn/range.go, rangeLimit).
 */
function candidates(request: RangeRequest, all: readonly KeyValue[]): KeyValue[] {
  const kept = all.filter((kv) => passes(request, kv));
  const isCutFirst =
    request.limit > 0 && request.sortOrder === SortOrder.NONE && !hasFilters(request);
  return isCutFirst ? kept.slice(0, request.limit + 1) : kept;
}

function hasFilters(request: RangeRequest): boolean {
  const { minModRevision, maxModRevision, minCreateRevision, maxCreateRevision } = request;
  return minModRevision + maxModRevision + minCreateRevision + maxCreateRevision !== 0;
}

function passes(request: RangeRequest, { modRevision, createRevision }: KeyValue): boolean {
  const { minModRevision, maxModRevision, minCreateRevision, maxCreateRevision } = request;
  if (minModRevision !== 0 && modRevision < minModRevision) return false;
  if (maxModRevision !== 0 && modRevision > maxModRevision) return false;
  if (minCreateRevision !== 0 && createRevision < minCreateRevision) return false;
  return maxCreateRevision === 0 || createRevision <= maxCreateRevision;
}

/** Served from the index, which has no leases, unless sorting needs the values. */
function keyOnly(request: RangeRequest, kv: KeyValue): KeyValue {
  const { key, createRevision, modRevision, version } = kv;
  const lease = request.sortTarget === SortTarget.VALUE ? kv.lease : 0n;
  return KeyValue.create({ key, createRevision, modRevision, version, lease });
}

/** The response order. Keys that compare equal may appear in any order. */
export function sortComparison({ sortOrder, sortTarget }: RangeRequest): Comparison {
  const ascending = comparisonOf(sortTarget);
  return sortOrder === SortOrder.DESCEND ? (a, b) => -ascending(a, b) : ascending;
}

/** Whether the response is sorted by key, which has no ties. */
export function isKeyOrder({ sortOrder, sortTarget }: RangeRequest): boolean {
  if (sortTarget !== SortTarget.KEY) return false;
  return sortOrder === SortOrder.NONE || sortOrder === SortOrder.ASCEND;
}

function comparisonOf(target: number): Comparison {
  switch (target) {
    case SortTarget.VERSION:
      return (a, b) => a.version - b.version;
    case SortTarget.CREATE:
      return (a, b) => a.createRevision - b.createRevision;
    case SortTarget.MOD:
      return (a, b) => a.modRevision - b.modRevision;
    case SortTarget.VALUE:
      return (a, b) => compareBytes(a.value, b.value);
    default:
      return (a, b) => compareBytes(a.key, b.key);
  }
}
