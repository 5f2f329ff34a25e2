// Checks that a later copy of the database, such as a leader's snapshot, continues this store's
// history. It compares records and not HashKV, which also depends on each member's version and on
// the progress of its compactions (see `KeyValueHash`).
import { EMPTY_BYTES, equalBytes, keyAfter, type Steps } from '../../../foundation/base/index.ts';
import type { RecordBucket } from '../backend/bucket.ts';
import { keyOfEncoded } from './encoded.ts';
import { isTombstone, mainOf, revisionBytes, subOf } from './revision.ts';
import { compactionIn, type StoreState } from './state.ts';

export interface DatabaseCopy {
  bucket(name: string): Pick<RecordBucket, 'get' | 'forEach'>;
}

/** A step takes a few milliseconds. A small record costs as much as one of MIN_RECORD_BYTES. */
const STEP_BYTES = 1 << 20;
const MIN_RECORD_BYTES = 1024;

/**
 * Returns a revision of this store that the copy contradicts or has not reached. No record may be
 * removed from the store between the steps.
 */
export function* contradictedRevision(
  { index, keys, revision, compactRevision }: StoreState,
  copy: DatabaseCopy,
): Steps<number | undefined> {
  const theirs = copy.bucket('key');
  const theirCompaction = compactionIn(copy.bucket('meta'));
  const compactedTo = Math.max(compactRevision, theirCompaction);
  const mustRemain = (key: Uint8Array, value: Uint8Array): boolean =>
    mainOf(key) > compactedTo ||
    (compactedTo <= revision &&
      !isTombstone(key) &&
      index.keeps(keyOfEncoded(value), compactedTo, mainOf(key), subOf(key)));
  const end = revisionBytes(revision + 1, 0);
  const changed = yield* findRecord(keys, EMPTY_BYTES, end, (key, value) => {
    const other = theirs.get(key);
    return other === undefined ? mustRemain(key, value) : !equalBytes(other, value);
  });
  if (changed !== undefined) return changed;
  const uncompacted = revisionBytes(compactRevision + 1, 0);
  const added = yield* findRecord(theirs, uncompacted, end, (key) => keys.get(key) === undefined);
  if (added !== undefined || revision <= Math.max(1, theirCompaction)) return added;
  const latest = yield* findRecord(theirs, revisionBytes(revision, 0), undefined, () => true);
  return latest === undefined ? revision : undefined;
}

/** The main revision of the first record in [start, end) that matches. */
function* findRecord(
  bucket: Pick<RecordBucket, 'forEach'>,
  start: Uint8Array,
  end: Uint8Array | undefined,
  matches: (key: Uint8Array, value: Uint8Array) => boolean,
): Steps<number | undefined> {
  for (let from = start; ;) {
    let spareBytes = STEP_BYTES;
    let found: number | undefined;
    let next: Uint8Array | undefined;
    const visit = (key: Uint8Array, value: Uint8Array): boolean => {
      spareBytes -= Math.max(value.length, MIN_RECORD_BYTES);
      if (matches(key, value)) found = mainOf(key);
      else if (spareBytes <= 0) next = keyAfter(key);
      return found === undefined && next === undefined;
    };
    bucket.forEach(from, end, visit, 'once');
    if (next === undefined) return found;
    from = next;
    yield;
  }
}
