// The MVCC store. Start with store.ts, then write-txn.ts and read.ts, then key-index.ts.
export { MvccStore } from './store.ts';
export { FEW_KEYS, VERY_FEW_KEYS, type EncodedSink } from './range-cursor.ts';
export type { CursorOptions, RangeCursor, ReadAhead } from './range-cursor.ts';
export type { StoredSize } from './leaf-sums.ts';
export { checkRetained, type RangeOptions, type RangeResult } from './read.ts';
export type { EventLimits } from './events.ts';
export { StoredEvent } from './stored-event.ts';
export { finderOf } from './key-value-backend.ts';
export type { KeyValueBackend, LeaseAttacher } from './key-value-backend.ts';
export type { KeyValueHash } from './hash.ts';
export { compactionIn } from './state.ts';
export { keyRange } from './key-range.ts';
export { isTombstone, mainOf, revisionBytes } from './revision.ts';
export { newestRevisionIn, writeMarker } from './revision-marker.ts';
export { revisionsInCheckpoint, type KeyRevision } from './index-records.ts';
export type { DatabaseCopy } from './compare-copy.ts';
