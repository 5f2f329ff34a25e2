// Storage: the WAL, snapshot files, the database file and the MVCC store.
export * from './snapshot/index.ts';
export * from './wal/index.ts';
export * from './backend/index.ts';
export * from './mvcc/index.ts';
export { IndexedFields } from './mvcc/encoded.ts';
export { RecordRun } from './backend/record-run.ts';
export { mainAt } from './mvcc/revision.ts';
