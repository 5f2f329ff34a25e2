// Range reads at a revision.
import { EtcdError, Slab, assert, bytesFromLatin1 } from '../../../foundation/base/index.ts';
import { KeyValue } from '../../../foundation/wire/gen/kv.ts';
import { NO_RECORD } from './revision-pool.ts';
import { keyRange } from './key-range.ts';
import type { KeyInterval } from './key-range.ts';
import type { StoreState } from './state.ts';

/** Further copies share their buffers, because allocating one each would cost more than reading. */
const MANY_COPIES = 64;

export interface RangeOptions {
  /** The revision to read at. Unset or non-positive means the latest. */
  readonly revision?: number | undefined;
  /** The maximum number of keys. Unset or non-positive means no limit. */
  readonly limit?: number | undefined;
  /** Return only `count`. */
  readonly countOnly?: boolean | undefined;
  /**
   * Serve key, revisions and version from the index. Value and lease stay empty, as in etcd 3.7.
   */
  readonly keysOnly?: boolean | undefined;
  /** This read is part of a larger range that is counted in the metrics elsewhere. */
  readonly isPart?: boolean | undefined;
}

export interface RangeResult {
  kvs: KeyValue[];
  /** The number of keys in the range at that revision, ignoring the limit. */
  count: number;
  /** The store's current revision, even for a historical read. */
  revision: number;
}

/**
 * Reads a range and returns copies. `current` is the latest revision visible to the reader.
 * @throws EtcdError Compacted, FutureRev
 */
export function readRange(
  state: StoreState,
  current: number,
  key: Uint8Array,
  rangeEnd: Uint8Array | undefined,
  options: RangeOptions,
): RangeResult {
  const kvs: KeyValue[] = [];
  const keysOnly = options.keysOnly === true;
  let copies: Slab | undefined;
  const count = eachRecord(state, current, keyRange(key, rangeEnd), options, (name, record) => {
    if (kvs.length === MANY_COPIES) copies = new Slab();
    kvs.push(keysOnly ? indexedKeyValue(state, name, record) : state.keyValueOf(record, copies));
  });
  assert(count >= kvs.length, 'the count of a range includes the keys that it returns');
  return { kvs, count, revision: current };
}

/**
 * Reports the stored size of each key that `readRange` would read, from the index alone.
 * @throws EtcdError Compacted, FutureRev
 */
export function eachSize(
  state: StoreState,
  range: KeyInterval,
  { revision, limit }: RangeOptions,
  visit: (key: string, storedBytes: number) => void,
): void {
  const { pool } = state.index;
  eachRecord(state, state.revision, range, { revision, limit, isPart: true }, (key, record) =>
    visit(key, pool.ownBytesOf(record)),
  );
}

/** Calls `visit` for each selected key and returns the range's total count. */
function eachRecord(
  state: StoreState,
  current: number,
  range: KeyInterval,
  options: RangeOptions,
  visit: (key: string, record: number) => void,
): number {
  const revision = revisionToRead(state, current, options);
  const { index } = state;
  const { from, to } = range;
  if (to === undefined) {
    const record = index.at(from, revision);
    if (record === NO_RECORD) return 0;
    if (options.countOnly !== true) visit(from, record);
    return 1;
  }
  if (options.countOnly === true) return index.count(from, to, revision);
  const limit = options.limit ?? 0;
  let visited = 0;
  let cut = false;
  index.visit(from, to, revision, (key, record) => {
    visit(key, record);
    visited++;
    cut = visited === limit;
    return !cut;
  });
  return cut ? index.count(from, to, revision) : visited;
}

/** @throws EtcdError Compacted, FutureRev */
export function revisionToRead(state: StoreState, current: number, options: RangeOptions): number {
  const wanted = options.revision ?? 0;
  const revision = wanted <= 0 ? current : wanted;
  checkRetained(revision, state.compactRevision, current);
  if (options.isPart !== true) state.totals.ranges++;
  return revision;
}

/** @throws EtcdError Compacted, FutureRev */
export function checkRetained(revision: number, oldest: number, newest: number): void {
  if (revision > newest) throw new EtcdError('FutureRev');
  if (revision < oldest) throw new EtcdError('Compacted');
}

function indexedKeyValue(state: StoreState, key: string, record: number): KeyValue {
  const { pool } = state.index;
  return KeyValue.create({
    key: bytesFromLatin1(key),
    createRevision: pool.createdOf(record),
    modRevision: pool.mainOf(record),
    version: pool.versionOf(record),
  });
}
