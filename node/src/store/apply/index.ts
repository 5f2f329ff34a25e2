// The apply module: turns committed entries into state changes.
export * from './alarms.ts';
export * from './applier.ts';
export type { Deletion } from './deletion.ts';
export * from './entry-request.ts';
export * from './header.ts';
export * from './key-operations.ts';
export { LARGE_KEYS } from './large.ts';
export * from './member-json.ts';
export * from './membership.ts';
export * from './permission-checks.ts';
export * from './quota.ts';
export * from './range.ts';
export * from './result-size.ts';
export * from './step-down.ts';
export { readStorageVersion, writeStorageVersion } from './storage-version.ts';
export * from './store-view.ts';
export { v2StoreIn } from './stored-members.ts';
export * from './txn.ts';
export * from './v2-content.ts';
export * from './timestamp-entry.ts';
export {
  ConsistentIndex,
  confStateOf,
  positionIn,
  type BackendPosition,
} from './consistent-index.ts';
