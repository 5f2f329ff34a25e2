// In a member's pod, doctor also checks which Kubernetes nodes and zones the members run in.
import type { Member } from '../client/index.ts';
import {
  ENDPOINT_SLICES,
  KubernetesApi,
  PODS,
  memberSlices,
  zonesOf,
  type PlacedMember,
} from '../kubernetes/index.ts';

const API_TIMEOUT_MS = 3_000;

/**
 * Empty outside a pod, for a cluster other than the pod's, or if the API server does not respond.
 */
export async function memberNodes(members: readonly Member[]): Promise<PlacedMember[]> {
  const namespace = process.env['POD_NAMESPACE'];
  if (namespace === undefined) return [];
  const voters = members.filter(({ isLearner }) => !isLearner);
  if (!voters.every(({ peerUrls }) => peerUrls.some((url) => url.includes(`.${namespace}.svc`))))
    return [];
  try {
    const api = KubernetesApi.fromPod(undefined, API_TIMEOUT_MS);
    const labelSelector = memberSlices((process.env['POD_NAME'] ?? '').replace(/-\d+$/, ''));
    // The Role of an earlier release does not allow this.
    const zones = zonesOf(
      await api.list(ENDPOINT_SLICES, { namespace, labelSelector }).catch(() => []),
    );
    return await Promise.all(
      voters.map(async ({ name }) => {
        const pod = await api.find(PODS, { namespace, name });
        return { name, node: pod?.spec?.nodeName ?? '', zone: zones.get(name) ?? '' };
      }),
    ).finally(() => api.close());
  } catch {
    return [];
  }
}
