// Executes range requests, with limits, filters and sorting. The index arranges the keys, and their
// stored bytes are passed on undecoded, unless the request sorts by value.
import { runToCompletion, type Steps } from '../../foundation/base/index.ts';
import type { CursorOptions, EncodedSink, ReadAhead } from '../storage/index.ts';
import {
  RangeResponse,
  SortOrder,
  SortTarget,
  type RangeRequest,
} from '../../foundation/wire/gen/rpc.ts';
import { headerAt } from './header.ts';
import { DECODED_KEYS, ResultKeys } from './result-keys.ts';
import type { ReadView, WriteView } from './store-view.ts';
import { readByValue } from './value-order.ts';

/** The tag of RangeResponse.kvs. */
const KVS_TAG = 18;

const SORTED_FIELDS: Readonly<Record<number, CursorOptions['sortBy']>> = {
  [SortTarget.VERSION]: 'version',
  [SortTarget.CREATE]: 'createRevision',
  [SortTarget.MOD]: 'modRevision',
};

export interface AppliedRange extends RangeResponse {
  /** The `kvs` fields that follow `kvs`, if any. The codec does not write them. */
  encodedKvs?: Uint8Array[];
}

type Counts = Pick<RangeResponse, 'more' | 'count'>;

/**
 * Executes a RangeRequest against `view`. The header contains only the revision.
 * @throws EtcdError Compacted, FutureRev
 */
export function executeRange(view: ReadView, request: RangeRequest): RangeResponse {
  if (isDirect(request)) return readDirectly(view, request);
  return runToCompletion(collect(view, view.revision, request, Infinity));
}

/** Like `executeRange`, in steps. Only the first keys of the response are decoded. */
export function* rangeInSteps(txn: WriteView, request: RangeRequest): Steps<AppliedRange> {
  if (isDirect(request)) return readDirectly(txn, request);
  return yield* collect(txn, txn.visibleRevision, request, DECODED_KEYS);
}

/**
 * Passes the response's keys to `sink`, in steps that all read the same revision.
 * @throws EtcdError FutureRev; Compacted, which can also occur between steps
 */
export function* readEncoded(
  view: ReadView,
  request: RangeRequest,
  sink: EncodedSink,
  memory: ReadAhead,
): Steps<Counts> {
  const { key, rangeEnd, limit } = request;
  if (request.countOnly) return readDirectly(view, request);
  if (request.sortTarget === SortTarget.VALUE) {
    const options = { revision: request.revision, limit: scanLimit(request) };
    const all = view.openRange(key, rangeEnd, { ...options, accepts: filterOf(request) });
    return { more: yield* readByValue(all, request, sink, memory), count: all.count };
  }
  const isPlain = arrangementOf(request) === 'none';
  const cursor = view.openRange(key, rangeEnd, isPlain ? request : arranged(request));
  yield* cursor.read(sink, memory);
  return { more: isPlain ? limit > 0 && cursor.count > limit : cursor.more, count: cursor.count };
}

/** Most ranges of transactions are single keys, for which a cursor would cost more than reading. */
const isDirect = (request: RangeRequest): boolean =>
  request.countOnly || (request.rangeEnd.length === 0 && arrangementOf(request) === 'none');

function readDirectly(view: ReadView, request: RangeRequest): RangeResponse {
  const { kvs, count, revision } = view.range(request.key, request.rangeEnd, request);
  return { header: headerAt(revision), kvs, more: false, count };
}

function* collect(view: ReadView, revision: number, request: RangeRequest, decoded: number) {
  const keys = new ResultKeys(KVS_TAG, decoded);
  const { more, count } = yield* readEncoded(view, request, keys, 'unpooled');
  const response: AppliedRange = { header: headerAt(revision), kvs: keys.decoded, more, count };
  const encodedKvs = keys.finish();
  if (encodedKvs !== undefined) response.encodedKvs = encodedKvs;
  return response;
}

const arranged = (request: RangeRequest): CursorOptions => ({
  revision: request.revision,
  keysOnly: request.keysOnly,
  limit: scanLimit(request),
  accepts: filterOf(request),
  sortBy: SORTED_FIELDS[request.sortTarget],
  isDescending: request.sortOrder === SortOrder.DESCEND,
  keep: request.limit,
});

function filterOf(request: RangeRequest): CursorOptions['accepts'] {
  if (!isFiltered(request)) return undefined;
  return (modRevision, createRevision) =>
    isWithin(modRevision, request.minModRevision, request.maxModRevision) &&
    isWithin(createRevision, request.minCreateRevision, request.maxCreateRevision);
}

const isFiltered = (request: RangeRequest): boolean =>
  request.minModRevision !== 0 ||
  request.maxModRevision !== 0 ||
  request.minCreateRevision !== 0 ||
  request.maxCreateRevision !== 0;

/** A bound of 0 means no bound. */
const isWithin = (revision: number, min: number, max: number): boolean =>
  revision >= min && (max === 0 || revision <= max);

/**
 * False if the index alone provides the response, or can select the few keys whose values are
 * needed, as when an election requests the newest key.
 */
export function needsAllValues(request: RangeRequest): boolean {
  if (request.countOnly) return false;
  if (request.sortTarget === SortTarget.VALUE) return true;
  return !request.keysOnly && (request.limit <= 0 || scanLimit(request) > 0);
}

/**
 * What must happen to the keys, which the store returns in ascending order, to form the response.
 * `sort` and `filter` need the whole range. `sortPage` sorts only the start of it, which is what
 * etcd returns for a sort target without a sort order.
 */
export function arrangementOf(request: RangeRequest): 'none' | 'sortPage' | 'filter' | 'sort' {
  const { sortOrder } = request;
  const isByKey = request.sortTarget === SortTarget.KEY;
  if (sortOrder === SortOrder.DESCEND || (sortOrder === SortOrder.ASCEND && !isByKey))
    return 'sort';
  if (isFiltered(request)) return 'filter';
  return isByKey ? 'none' : 'sortPage';
}

/** The number of keys to read, or 0 for all. One key past the page shows whether there are more. */
export function scanLimit(request: RangeRequest): number {
  if (request.limit <= 0) return 0;
  const arrangement = arrangementOf(request);
  return arrangement === 'none' || arrangement === 'sortPage' ? request.limit + 1 : 0;
}
