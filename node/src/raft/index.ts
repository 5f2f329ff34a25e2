// Binnacle's replication core: Raft, with etcd's messages. See docs/design/raft.md.
export {
  FIRST_ELECTED_TERM,
  excludeEachOther,
  isBefore,
  mayContain,
  type EntryId,
} from './entry-id.ts';
export type { Conflict } from './gate.ts';
export { Log } from './log.ts';
export type { ReplicaHost } from './options.ts';
export { Replica, type DiskCheckResult } from './replica.ts';
export type { DiskWrite } from './state.ts';
