// A B+tree database in bbolt's file format.
export { Backend } from './backend.ts';
export { BackendTimes, CheckpointTotals } from './options.ts';
export { BackendCorruptError, BackendUnsupportedError, ReplaceDeniedError } from './errors.ts';
export { SCRUB_START, type BackendSnapshot, type ScrubPosition } from './snapshot.ts';
export { checkFile } from './check.ts';
export { ReceivedFile, verifyFile } from './received-file.ts';
export { DamagedFile, type KeyBounds, type Pair } from './damaged-file.ts';
export { ReadOnlyBackend } from './read-only.ts';
export type { Bucket, RecordBucket } from './bucket.ts';
export { fileSize, hasContent } from './paths.ts';
