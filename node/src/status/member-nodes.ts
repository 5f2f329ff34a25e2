// In a member's pod, doctor also checks which Kubernetes nodes the members run on.
import type { Member } from '../client/index.ts';
import { KubernetesApi, PODS } from '../kubernetes/index.ts';
import type { MemberNode } from './observation.ts';

const API_TIMEOUT_MS = 3_000;

/**
 * Empty outside a pod, for a cluster other than the pod's, or if the API server does not respond.
 */
export async function memberNodes(members: readonly Member[]): Promise<MemberNode[]> {
  const namespace = process.env['POD_NAMESPACE'];
  if (namespace === undefined) return [];
  const voters = members.filter(({ isLearner }) => !isLearner);
  if (!voters.every(({ peerUrls }) => peerUrls.some((url) => url.includes(`.${namespace}.svc`))))
    return [];
  try {
    const api = KubernetesApi.fromPod(undefined, API_TIMEOUT_MS);
    return await Promise.all(
      voters.map(async ({ name }) => {
        const pod = await api.find(PODS, { namespace, name });
        return { name, node: pod?.spec?.nodeName ?? '' };
      }),
    ).finally(() => api.close());
  } catch {
    return [];
  }
}
