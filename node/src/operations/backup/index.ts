// The backup module: verified backups and the log archive of a running cluster.
export { loadArchive, type ArchiveCatalog } from './archive/catalog.ts';
export { concurrentHistories } from './archive/history.ts';
export { withKeys, type Timeline } from './archive/timeline.ts';
export { bootstrapMarker, listMarkers } from './bootstrap-markers.ts';
export { choose, loadCatalog, type Catalog, type Choice } from './catalog.ts';
export { COMPRESSIONS, type Compression } from './compression.ts';
export type { Destination } from './destinations/destination.ts';
export { openDestination } from './destinations/open-destination.ts';
export { kitDestination } from './destinations/urls.ts';
export { keyIdsOf, readKeyFile, type SealingKey } from './encryption.ts';
export { BackupError, isBackupError, unlessImmutable } from './errors.ts';
export { heldBy, startedAtMs, type Manifest } from './manifest.ts';
export { isOwnedBy, ownedBy, ownerText, type Owner } from './owner.ts';
export { clockWarnings, coverageOf, keyUsage, type Coverage } from './archive/coverage.ts';
export {
  highestRevision,
  recoverableRanges,
  selectTimelines,
  timeText,
  type ArchiveSource,
} from './archive/ranges.ts';
export { BackupVolume } from './volume.ts';
export { prune } from './prune.ts';
export { readSnapshot } from './read-backup.ts';
export type { Retention } from './retention.ts';
export { run } from './run.ts';
export { importSnapshot, save } from './save.ts';
export { DEFAULT_SETTINGS, readKey, type BackupSettings } from './settings.ts';
export { contentMark, surveyMembers } from './source.ts';
export { kubernetesStatus, statusFile } from './status.ts';
export { withTemporaryMember, type TemporaryMember } from './temporary-member.ts';
export { verify } from './verify.ts';
export { membersByRecency, runArchiver, takeBaseBackup } from './archive/run-archiver.ts';
export { Lineages, selectable, type Identity, type Instance } from './lineage.ts';
export { parseSegmentObject, type Point } from './archive/names.ts';
export { issuedRevisions, recordRevision, tagOf, type IssuedRevision } from './issued-revisions.ts';
export { Intervals, LONGEST_IDLE_MS, isWrite, type Interval } from './archive/pauses.ts';
export { identifyCluster, mostCurrent, originOf, requirePrimary } from './identify.ts';
export { dateMsOf, dateWarnings } from './dates.ts';
export { DEFAULT_WINDOW } from './settings.ts';
export { NO_STATUS, statusAfter, type StatusSink } from './status.ts';
export { compressedBytesOf, compressedBytesOfCluster } from './compressed-size.ts';
export {
  ORDINARY_SKEW_MS,
  SUSPECT_LAG_MS,
  goesBack,
  pointBefore,
  stepBackMs,
} from './archive/clock-jumps.ts';
export { namesSamePlace } from './destinations/place.ts';
export { examine } from './verify.ts';
export { checkStoredData } from './stored-data.ts';
export { whyNotDelete } from './same-place.ts';
export type { VolumeOptions } from './volume.ts';
export { isAhead } from './retention.ts';
