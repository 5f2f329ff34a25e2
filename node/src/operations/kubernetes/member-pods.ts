// Reads a member's claim, and the state of a pod.
import type { KubernetesApi, ObjectName } from './api.ts';
import { PERSISTENT_VOLUME_CLAIMS } from './resources.ts';
import type { PersistentVolumeClaim, Pod } from './types.ts';
import { claimOfPod } from './volume-marks.ts';

type Api = Pick<KubernetesApi, 'find'>;

/** @throws KubernetesError */
export const findClaim = (
  api: Api,
  { namespace, name }: ObjectName,
): Promise<PersistentVolumeClaim | undefined> =>
  api.find(PERSISTENT_VOLUME_CLAIMS, { namespace, name: claimOfPod(name) });

export const revisionOf = ({ metadata }: Pod): string | undefined =>
  metadata.labels?.['controller-revision-hash'];

export const isOutdated = (pod: Pod, newest: string | undefined): boolean =>
  revisionOf(pod) !== newest;

export function isReady({ status }: Pod): boolean {
  return (
    status?.conditions?.some(({ type, status: is }) => type === 'Ready' && is === 'True') === true
  );
}

/** Statuses are sorted by name, so a sidecar's may come first. */
const containerOf = ({ status }: Pod, wanted: string) =>
  status?.containerStatuses?.find(({ name }) => name === wanted);

export const memberContainerOf = (pod: Pod) => containerOf(pod, 'binnacle');

/** During a takeover, the StatefulSet has adopted the pods of etcd's chart. */
export const runsEtcd = (pod: Pod): boolean =>
  memberContainerOf(pod) === undefined && containerOf(pod, 'etcd') !== undefined;

/** A running etcd counts too, because deleting its pod would cost a vote. */
export const runsMember = (pod: Pod): boolean =>
  isReady(pod) ||
  (memberContainerOf(pod) ?? containerOf(pod, 'etcd'))?.state?.running !== undefined;
