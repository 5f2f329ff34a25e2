// The write-ahead log.
export { removeLog } from './directory.ts';
export { WalCorruptError, WalMismatchError } from './errors.ts';
export type { WalState } from './replay.ts';
export { readHasBegun, readMetadata, readNewestSnapshot, readValidSnapshots } from './inspect.ts';
export { Wal } from './wal.ts';
export { CommittedReader } from './committed-reader.ts';
export { parseSegmentName } from './format.ts';
