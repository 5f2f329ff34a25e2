// Executes range requests, with limits, filters and sorting.
import { EMPTY_BYTES, runToCompletion, present, type Steps } from '../base/index.ts';
import type { RangeOptions } from '../storage/index.ts';
import type { KeyValue } from '../wire/gen/kv.ts';
import { RangeResponse, SortOrder, SortTarget, type RangeRequest } from '../wire/gen/rpc.ts';
import { ascendingBy } from './compare.ts';
import { headerAt } from './header.ts';
import type { ReadView } from './store-view.ts';

/** Keys looked up individually per step. */
const STEP_KEYS = 256;

/**
 * Executes a RangeRequest against `view`. The header contains only the revision.
 * @throws EtcdError Compacted, FutureRev
 */
export function executeRange(view: ReadView, request: RangeRequest): RangeResponse {
  return runToCompletion(rangeInSteps(view, request));
}

/** Like `executeRange`, in steps that all read the same revision. */
export function* rangeInSteps(view: ReadView, request: RangeRequest): Steps<RangeResponse> {
  const { countOnly, keysOnly } = request;
  const usesIndexOnly = !needsAllValues(request);
  const options = { limit: scanLimit(request), countOnly, keysOnly: usesIndexOnly };
  const found = new Selection(request);
  const { count, revision } = yield* eachKeyValue(view, request, options, (kv) => found.offer(kv));
  const { kvs, more } = found.finish();
  if (usesIndexOnly && !keysOnly) {
    const pinned = { revision: request.revision > 0 ? request.revision : revision, isPart: true };
    for (const [at, { key }] of kvs.entries()) {
      kvs[at] = present(view.range(key, undefined, pinned).kvs[0], 'the index knows the key');
      if (at % STEP_KEYS === STEP_KEYS - 1) yield;
    }
  }
  return { header: headerAt(revision), kvs, more, count };
}

/**
 * Visits a range in key order, a few hundred keys per step. Returns the count and the revision that
 * `view` had at the start.
 * @throws EtcdError FutureRev; Compacted, which can also occur between steps
 */
export function* eachKeyValue(
  view: ReadView,
  request: Pick<RangeRequest, 'key' | 'rangeEnd' | 'revision'>,
  { limit = 0, countOnly = false, keysOnly = false }: RangeOptions,
  visit: (kv: KeyValue, following: number) => void,
): Steps<{ readonly count: number; readonly revision: number }> {
  const { rangeEnd } = request;
  const options = { revision: request.revision, limit, countOnly, keysOnly, isPart: false };
  const whole = { count: 0, revision: 0 };
  for (let { key } = request; ;) {
    // The index can count any number of keys in one step.
    const next = options.countOnly ? undefined : view.nextPiece(key, rangeEnd);
    const { kvs, count, revision } = view.range(key, next ?? rangeEnd, options);
    for (let at = 0; at < kvs.length; at++) visit(kvs[at]!, kvs.length - at - 1);
    whole.count += count;
    whole.revision ||= revision;
    if (next === undefined) return whole;
    key = next;
    options.isPart = true;
    if (options.revision <= 0) options.revision = revision;
    if (limit > 0) {
      options.limit -= kvs.length;
      options.countOnly = options.limit === 0;
    }
    yield;
  }
}

/** Receives keys in key order, and selects those for the response. It holds O(limit) keys. */
export class Selection {
  readonly kvs: KeyValue[] = [];
  more = false;
  private readonly request: RangeRequest;

  constructor(request: RangeRequest) {
    this.request = request;
  }

  offer(kv: KeyValue): void {
    const { request } = this;
    if (!passesFilters(request, kv.modRevision, kv.createRevision)) return;
    this.kvs.push(kv);
    if (request.limit > 0 && this.kvs.length > 2 * request.limit + STEP_KEYS) this.keepBest();
  }

  finish(): this {
    this.keepBest();
    if (this.request.keysOnly) for (const kv of this.kvs) kv.value = EMPTY_BYTES;
    return this;
  }

  /** The sort is stable, so ties stay in key order however often this runs. */
  private keepBest(): void {
    const { sortOrder, sortTarget, limit } = this.request;
    if (sortOrder === SortOrder.DESCEND) this.kvs.reverse().sort(ascendingBy(sortTarget)).reverse();
    else if (sortTarget !== SortTarget.KEY) this.kvs.sort(ascendingBy(sortTarget));
    if (limit <= 0 || this.kvs.length <= limit) return;
    this.kvs.length = limit;
    this.more = true;
  }
}

export const passesFilters = (
  request: RangeRequest,
  modRevision: number,
  createRevision: number,
): boolean =>
  isWithin(modRevision, request.minModRevision, request.maxModRevision) &&
  isWithin(createRevision, request.minCreateRevision, request.maxCreateRevision);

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
  const { sortOrder, minModRevision, maxModRevision, minCreateRevision, maxCreateRevision } =
    request;
  const isByKey = request.sortTarget === SortTarget.KEY;
  if (sortOrder === SortOrder.DESCEND || (sortOrder === SortOrder.ASCEND && !isByKey))
    return 'sort';
  if (minModRevision || maxModRevision || minCreateRevision || maxCreateRevision) return 'filter';
  return isByKey ? 'none' : 'sortPage';
}

/** The number of keys to read, or 0 for all. One key past the page shows whether there are more. */
export function scanLimit(request: RangeRequest): number {
  if (request.limit <= 0) return 0;
  const arrangement = arrangementOf(request);
  return arrangement === 'none' || arrangement === 'sortPage' ? request.limit + 1 : 0;
}
