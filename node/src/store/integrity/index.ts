// The checks that stop or repair a member whose disk, history or data is wrong.
export type { OpenedFiles, PeerHash } from './deps.ts';
export { CorruptionCheck } from './corruption-check.ts';
export { Integrity, type DataCheckHooks } from './data-check/integrity.ts';
export { registerDataCheckMetrics } from './data-check/metrics.ts';
export { Quarantine, markerPath } from './data-check/quarantine.ts';
export { NotRebuiltError, openOrRebuild } from './data-check/rebuild.ts';
export {
  assertConsistent,
  assertFilesConsistent,
  assertKnownVersion,
} from './files/consistency-check.ts';
export { entryUpTo, withTerm, type StoredLog } from './files/database-position.ts';
export { OwnedFile, ownerOf, removeFile, type Owner } from './files/owned-file.ts';
export { recoverLog } from './files/recover-log.ts';
export { surveyDisk, surveyMembership, type DiskSurvey } from './files/disk-survey.ts';
export {
  DivergedError,
  assertNotDiverged,
  divergenceIn,
  forgetHistory,
} from './history/diverged.ts';
export { HistoryCheck } from './history/history-check.ts';
export { LandmarkFile } from './history/landmark-file.ts';
export { jsonFromLandmarks, landmarksFromJson, type Landmark } from './history/landmarks.ts';
export { membersOnDisk } from './stale-disk-check/known-members.ts';
export {
  readLostState,
  saveLostState,
  type LostState,
} from './stale-disk-check/lost-state-file.ts';
export { PeerPositions, PositionFile } from './stale-disk-check/peer-positions.ts';
export { jsonFromPeerReport, peerReportFromJson } from './stale-disk-check/peer-report-json.ts';
export { StaleDiskCheck, type Reply } from './stale-disk-check/stale-disk-check.ts';
