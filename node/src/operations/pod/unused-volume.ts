// Decides from Kubernetes objects alone that a pod which does not respond cannot have data.
import {
  findClaim,
  PODS,
  type KubernetesApi,
  type ObjectName,
  type PersistentVolumeClaim,
  type Pod,
} from '../kubernetes/index.ts';

/** The StatefulSet controller creates a pod directly after its claim. */
const CREATED_TOGETHER_MS = 5_000;

/** @throws KubernetesError */
export async function hasUnusedVolume(
  api: Pick<KubernetesApi, 'find'>,
  name: ObjectName,
): Promise<boolean> {
  const [pod, claim] = await Promise.all([api.find(PODS, name), findClaim(api, name)]);
  // A scheduled pod may be running on a node that is cut off, even with an emptyDir.
  if (pod?.spec?.nodeName !== undefined) return false;
  if (claim === undefined) return true;
  const { dataSource, dataSourceRef, selector, volumeName } = claim.spec ?? {};
  if ((dataSource ?? dataSourceRef ?? selector) !== undefined) return false;
  if (volumeName === undefined) return claim.status?.phase === 'Pending';
  // Provisioners name a new volume after its claim.
  return volumeName === `pvc-${claim.metadata.uid}` && isFirstPodOf(claim, pod);
}

function isFirstPodOf(claim: PersistentVolumeClaim, pod: Pod | undefined): boolean {
  const [claimMs = NaN, podMs = NaN] = [claim, pod].map((one) =>
    Date.parse(one?.metadata.creationTimestamp ?? ''),
  );
  return podMs - claimMs <= CREATED_TOGETHER_MS;
}
