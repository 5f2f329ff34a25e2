// The stored size of a prefix. The key index maintains sums (storage/mvcc/key-index.ts), so any
// prefix can be measured exactly at any time, with no separate counting at startup or after a
// snapshot.
import { prefixEnd } from '../../../foundation/base/index.ts';
import type { MvccStore, StoredSize } from '../../storage/index.ts';

export type SizedStore = Pick<MvccStore, 'sizeOf' | 'keysFrom'>;

/**
 * Measures the keys that start with `prefix`, which can have any length. `keys` and `liveBytes` are
 * equal on all members at the same applied index. `historyBytes` can differ, because members
 * compact independently.
 */
export function sizeOfPrefix(store: SizedStore, prefix: string): StoredSize {
  return store.sizeOf(prefix, prefixEnd(prefix));
}
