// Raises the revision of data that has gone back in time, and marks its history as compacted.
// Clients that saw later revisions then fail with Compacted, instead of missing writes.
import { EMPTY_BYTES, NO_LEASE, assert } from '../../../foundation/base/index.ts';
import type { Bucket } from '../backend/bucket.ts';
import { IndexLoader } from './index-loader.ts';
import type { KeyValueBackend } from './key-value-backend.ts';
import { mainOf, revisionBytes } from './revision.ts';
import { META_SCHEDULED, compactionIn, type StoreState } from './state.ts';

/** For a database without an open store or an index checkpoint. Others need `addMarker`. */
export function writeMarker(backend: KeyValueBackend, revision: number): void {
  assert(Number.isSafeInteger(revision), 'a revision is an integer');
  const marker = revisionBytes(revision, 0);
  // etcd's marker: a revision entry that belongs to no key.
  backend.bucket('key').put(marker, EMPTY_BYTES);
  backend.bucket('meta').put(META_SCHEDULED, marker);
}

/** Hashes and compactions follow the index, so it must have the marker too, as after a full scan. */
export function addMarker(state: StoreState, revision: number): void {
  assert(revision > state.revision, 'a marker raises the revision');
  const { index } = state;
  writeMarker(state.backend, revision);
  const marker = revisionBytes(revision, 0);
  const loader = new IndexLoader(index);
  loader.add(marker, 0, marker.length, marker.length);
  loader.flush();
  state.changes?.add('', index.pool, index.newest(''), NO_LEASE);
  state.revision = revision;
}

/**
 * The latest revision of a database without an open store, or 0 if it is empty. Buckets iterate
 * only forwards, so this bisects: a few dozen tree lookups instead of a full scan, which would stall
 * a member that is still serving.
 */
export function newestRevisionIn(backend: {
  bucket(name: string): Pick<Bucket, 'get' | 'forEach'>;
}): number {
  const firstFrom = (revision: number): number | undefined => {
    let found: number | undefined;
    backend.bucket('key').forEach(revisionBytes(revision, 0), undefined, (key) => {
      found = mainOf(key);
      return false;
    });
    return found;
  };
  // A compaction may have removed the latest revisions.
  let newest = compactionIn(backend.bucket('meta'));
  let beyond = Number.MAX_SAFE_INTEGER;
  while (beyond - newest > 1) {
    const middle = newest + Math.floor((beyond - newest) / 2);
    const found = firstFrom(middle);
    if (found === undefined) beyond = middle;
    else newest = found;
  }
  return newest;
}
