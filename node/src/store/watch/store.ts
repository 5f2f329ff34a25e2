// What the watch module needs from the store.
import type { MvccStore } from '../storage/index.ts';

export { StoredEvent, type EventLimits } from '../storage/index.ts';

export type VersionReader = Pick<MvccStore, 'encodedAt'>;

export type WatchableStore = Pick<
  MvccStore,
  | 'revision'
  | 'compactRevision'
  | 'onChanges'
  | 'onRestored'
  | 'eventsBetween'
  | 'encodedAt'
  | 'nearbyReader'
>;
