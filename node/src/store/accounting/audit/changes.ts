// Tracks the keys that each applied entry changed. The request alone does not show which branch ran
// or which keys a range contained.
import { latin1FromBytes, type KeyChanges } from '../../../foundation/base/index.ts';
import type { MvccStore } from '../../storage/index.ts';
import { EventType } from '../../../foundation/wire/gen/kv.ts';

/**
 * Well above the default --max-txn-ops. For a larger deletion, the record gives the range and the
 * count.
 */
const MAX_LISTED_KEYS = 1000;
/** A record lists no more keys after this many bytes of them. It exceeds the default request size. */
export const MAX_LISTED_BYTES = 2 * 1024 * 1024;

const NO_CHANGES: KeyChanges = { count: 0, first: [] };

/** Returns a function that yields the changes since its previous call. */
export function trackChanges(store: Pick<MvccStore, 'onChanges'>): () => KeyChanges {
  let count = 0;
  let bytes = 0;
  let first: KeyChanges['first'][number][] = [];
  store.onChanges.add((_revision, events) => {
    count += events.length;
    for (const { kv, type } of events) {
      if (first.length >= MAX_LISTED_KEYS || bytes >= MAX_LISTED_BYTES) break;
      if (kv === undefined) continue;
      bytes += kv.key.length;
      first.push({ key: latin1FromBytes(kv.key), isDelete: type === EventType.DELETE });
    }
  });
  return () => {
    if (count === 0) return NO_CHANGES;
    const changes = { count, first };
    count = bytes = 0;
    first = [];
    return changes;
  };
}

/**
 * One call can apply several proposals: a lock attempt that fails puts its key and then deletes it.
 */
export function joinChanges(earlier: KeyChanges | undefined, later: KeyChanges): KeyChanges {
  if (earlier === undefined) return later;
  return { count: earlier.count + later.count, first: [...earlier.first, ...later.first] };
}
