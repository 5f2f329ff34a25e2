// Binnacle's replication core: Raft, with etcd's messages. See docs/design/raft.md.
export {
  FIRST_ELECTED_TERM,
  excludeEachOther,
  mayContain,
  type DiskPosition,
  type EntryId,
} from './entry-id.ts';
export type { Conflict } from './gate.ts';
export { Log } from './log.ts';
export type { Limits, ReplicaHost, ReplicaOptions } from './options.ts';
export type { PeerReport } from './peer-report.ts';
export { Replica } from './replica.ts';
export type { Inability } from './reports.ts';
export type { DiskWrite } from './state.ts';
