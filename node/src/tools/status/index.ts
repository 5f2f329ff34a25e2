// Observes a cluster, and diagnoses its state. Start reading at observe.ts.
export {
  CLUSTER_STATE_CODES,
  NOTHING_SEEN,
  clusterState,
  isDoingItsJob,
  stateNote,
  type ClusterState,
} from './cluster-state.ts';
export { stateFinding, type Finding } from './finding.ts';
export {
  ARCHIVE_STATUS_ARGS,
  NO_BACKUP_TAKEN,
  archiveStateOf,
  type ArchiveState,
} from './archive-state.ts';
export type {
  Additions,
  BackupObservation,
  EndpointObservation,
  Observation,
} from './observation.ts';
export { findingLines, report, stateLine, stateLines } from './report.ts';
export { clientFindings, clientStatuses, type ClientStatus } from './clients.ts';
export { comparableGroups, dataFindings, diagnose } from './diagnose.ts';
export { memberNotes, roleOf, type RaftRole } from './member-notes.ts';
export { podFindings } from './member-pods.ts';
export { responds } from './rejections.ts';
export { LOST_STATES } from './states.ts';
export { promotionNotes, standbyNotes } from './standby.ts';
