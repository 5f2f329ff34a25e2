// The recovery module: restores, and recovery from quorum loss. Start reading at restore.ts.
export { claimBootstrap } from './bootstrap-from.ts';
export type { RestorePlan } from './in-place/plan.ts';
export { listChanges, type Change } from './point-in-time/changes.ts';
export { findRestorePoint, scopeOf, type RestorePoint } from './point-in-time/restore-point.ts';
export {
  withStateAt,
  type AuthSummary,
  type RestoredState,
} from './point-in-time/restored-state.ts';
export { verifyTimeline } from './point-in-time/verify-archive.ts';
export type { KeyDifference } from './prefix/difference.ts';
export type { KeySelection } from './prefix/selection.ts';
export {
  CONFLICT_POLICIES,
  LEASE_POLICIES,
  keysToWrite,
  type WritePolicy,
} from './prefix/write-back.ts';
export {
  planAdoption,
  planOwnRecovery,
  recoverPods,
  surveyPods,
  type PodContext,
  type PodPlan,
  type PodSurvey,
} from './quorum/in-pods.ts';
export { planForDisks, recoverDisks, surveyDisks } from './quorum/on-disks.ts';
export { titleOf, type RecoveryPlan } from './quorum/plan.ts';
export type { Operator, Outcome, Plan, PointAndState, RestoreRequest } from './request.ts';
export { restore } from './restore.ts';
export {
  clusterReader,
  pairsOf,
  storeReader,
  type KeyPair,
  type KeyReader,
} from './prefix/key-pairs.ts';
export { withPointOf, withSnapshotOf, withStateOf } from './sources/copies.ts';
export { localKindOf, localSource, type DatabaseSource } from './sources/local-source.ts';
export { pointSource } from './sources/point-source.ts';
export { plainPoint } from './point-in-time/search.ts';
export { verifiedPoint } from './point-in-time/unverified.ts';
export { newCaAdvice } from './in-place/new-ca.ts';
