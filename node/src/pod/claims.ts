// What a pod needs to know about PersistentVolumeClaims while volumes are being replaced.
import {
  PERSISTENT_VOLUME_CLAIMS,
  claimOfPod,
  isKubernetesError,
  type KubernetesApi,
  type PersistentVolumeClaim,
} from '../kubernetes/index.ts';
import type { Pods } from './pods.ts';

/**
 * Undefined if the pod has no claim, or if the Role is that of a release that replaced no volumes.
 * @throws KubernetesError
 */
export async function findClaim(
  api: Pick<KubernetesApi, 'find'>,
  pods: Pods,
  ordinal: number,
): Promise<PersistentVolumeClaim | undefined> {
  const name = claimOfPod(pods.nameOf(ordinal));
  try {
    return await api.find(PERSISTENT_VOLUME_CLAIMS, { namespace: pods.namespace, name });
  } catch (error) {
    if (isKubernetesError(error) && error.status === 403) return undefined;
    throw error;
  }
}
