// Runs a member in a Kubernetes pod, where it bootstraps, joins and leaves the cluster
// automatically.
export { PodMember } from './pod-member.ts';
export { ProgressStore } from './progress-store.ts';
export { ownerOf } from './copied-data.ts';
export type { StandbyDeps, StandbyRoles } from './standby-pod.ts';
