// Snapshot files, and purging of old files.
export { purgeFiles, Purger } from './purge.ts';
export { SnapshotFiles } from './snapshot-files.ts';
