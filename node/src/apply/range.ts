// Executes range requests, with limits, filters and sorting.
import { EMPTY_BYTES, EtcdError, runToCompletion, present, type Steps } from '../base/index.ts';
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
  const options = { limit: pushedDownLimit(request), countOnly, keysOnly: usesIndexOnly };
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

/** Selects the keys of a response from those offered in key order. It holds O(limit) of them. */
export class Selection {
  readonly kvs: KeyValue[] = [];
  more = false;
  private readonly request: RangeRequest;

  constructor(request: RangeRequest) {
    this.request = request;
  }

  offer(kv: KeyValue): void {
    const { request } = this;
    if (!isWithin(kv.modRevision, request.minModRevision, request.maxModRevision)) return;
    if (!isWithin(kv.createRevision, request.minCreateRevision, request.maxCreateRevision)) return;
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

/** A bound of 0 is absent. */
const isWithin = (revision: number, min: number, max: number): boolean =>
  revision >= min && (max === 0 || revision <= max);

/**
 * False if the index alone provides the response, or can select the few keys whose values are
 * needed, as when an election requests the newest key.
 */
export function needsAllValues(request: RangeRequest): boolean {
  if (request.countOnly) return false;
  if (request.sortTarget === SortTarget.VALUE) return true;
  return !request.keysOnly && (request.limit <= 0 || pushedDownLimit(request) > 0);
}

/**
 * The store returns keys in ascending order, so it can apply the limit itself unless the request
 * sorts or filters.
 */
export function pushedDownLimit(request: RangeRequest): number {
  if (!isDefaultOrder(request) || hasRevisionFilters(request)) return 0;
  // Reading one extra key shows whether there are more.
  return request.limit > 0 ? request.limit + 1 : 0;
}

export function isDefaultOrder(request: RangeRequest): boolean {
  return (
    request.sortOrder === SortOrder.NONE ||
    (request.sortTarget === SortTarget.KEY && request.sortOrder === SortOrder.ASCEND)
  );
}

export function hasRevisionFilters(request: RangeRequest): boolean {
  return (
    request.minModRevision !== 0 ||
    request.maxModRevision !== 0 ||
    request.minCreateRevision !== 0 ||
    request.maxCreateRevision !== 0
  );
}

/** @throws EtcdError if the request's revision cannot be read from `view` */
export function checkRange(view: ReadView, request: RangeRequest): void {
  if (request.revision === 0) return;
  if (request.revision > view.revision) throw new EtcdError('FutureRev');
  if (request.revision < view.firstRevision) throw new EtcdError('Compacted');
}
