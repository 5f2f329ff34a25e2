// The watch module: delivers the store's changes to watchers.
export type { FitsInMemory } from './batch-memory.ts';
export { WatchHub } from './hub.ts';
export { pieceAt } from './event-run.ts';
export { SharedEvent } from './shared-event.ts';
export { INVALID_WATCH_ID, WatchRejectedError, WatchStream } from './stream.ts';
export { END_OF_KEYS, Watcher, type WatchOptions, type WatchSink } from './watcher.ts';
export { wantsPrevious } from './watcher.ts';
