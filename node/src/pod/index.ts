// Runs a member in a Kubernetes pod, where it bootstraps, joins and leaves the cluster
// automatically.
export { PodMember } from './pod-member.ts';
