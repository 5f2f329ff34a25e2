// The Kubernetes API client, and the objects and files that members and jobs share.
export * from './access.ts';
export * from './addresses.ts';
export * from './api.ts';
export * from './bootstrap-deployment.ts';
export * from './change-order.ts';
export * from './client-state.ts';
export {
  RecordStore,
  awaitsRestore,
  parseRecord,
  placeholderRecord,
  recordData,
  isAbandoned,
  isSameData,
  isSurvivor,
  isUnrecorded,
  isOverlooked,
  newestGeneration,
  withRequest,
  withoutRequest,
  type ClusterRecord,
  type DataMark,
  type RestoreRequest,
} from './cluster-record.ts';
export { KubernetesError, isKubernetesError } from './errors.ts';
export * from './event-reasons.ts';
export * from './events.ts';
export * from './failure-domains.ts';
export * from './kit-clients.ts';
export * from './kit-destination.ts';
export * from './kit-file.ts';
export * from './placement-labels.ts';
export * from './pod-problems.ts';
export { parseQuantity } from './quantity.ts';
export * from './resources.ts';
export * from './member-pods.ts';
export * from './reconciler-status.ts';
export { rollForward } from './roll-forward.ts';
export * from './rollout-gate.ts';
export { releaseFieldOwnership } from './field-owners.ts';
export {
  isFrozen,
  isOwnStep,
  setStrategy,
  strategyOf,
  userPartition,
  type Strategy,
} from './rollout-strategy.ts';
export { runTimeMetadata } from './run-time-objects.ts';
export * from './types.ts';
export * from './volume-marks.ts';
export * from './volume-placement.ts';
export * from './generations.ts';
