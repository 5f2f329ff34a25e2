// What the watch module needs from the store.
import type { MvccStore } from '../storage/mvcc/index.ts';

export type { EventLimits } from '../storage/mvcc/index.ts';

export type WatchableStore = Pick<
  MvccStore,
  'revision' | 'compactRevision' | 'onChanges' | 'onRestored' | 'eventsBetween' | 'encodedAt'
>;
