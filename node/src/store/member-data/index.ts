// A member's data on disk, without a running member: creates it, replays entries onto it and swaps
// it for restored data. The server and the offline tools both use it.
export { plannedCluster, type BootstrapPlan } from './bootstrap-plan.ts';
export { assertMovable } from './movable.ts';
export { SnapshotError, placeSnapshot, type SnapshotStream } from './place-snapshot.ts';
export { commitStaged, dropStaged, finishRestore, stageRestore, stagedRestore } from './staging.ts';
export {
  markSuperseded,
  oldDirectories,
  readGeneration,
  readIfExists,
  removeOldData,
  siblingPaths,
  writeGeneration,
  writeAtomically,
} from './siblings.ts';
export { Replay, type ReplayLimit } from './replay.ts';
export {
  replaceMembers,
  writeInitialLog,
  writeRestoredMember,
  type RestoreWorld,
} from './restored-member.ts';
export { formerMembers, membersOfData } from './former-members.ts';
export { installationOf, keepEpoch, promotionIn, setPromotion } from './promotion-mark.ts';
export {
  assertAdvertised,
  bootstrapEntry,
  planJoin,
  planNewCluster,
  planResumedJoin,
  type PeerGet,
} from './bootstrap-plan.ts';
export { discardCheckpointWithoutMarker } from './promotion-mark.ts';
export { CHECKPOINT_FROM_BYTES, canShrink, isTight } from './sizes.ts';
export { prepareDatabase } from './new-database.ts';
export { StorageVersion } from './storage-version.ts';
