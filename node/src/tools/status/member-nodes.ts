// In a member's pod, doctor also checks which Kubernetes nodes and zones the members run in,
// and whether their pods run at all.
import type { Member } from '../../foundation/client/index.ts';
import {
  ENDPOINT_SLICES,
  KubernetesApi,
  PODS,
  STATEFUL_SETS,
  leaderZonesOf,
  memberSlices,
  zonesOf,
} from '../../operations/kubernetes/index.ts';
import { memberPodProblem } from './member-pods.ts';
import type { Observation } from './observation.ts';

const API_TIMEOUT_MS = 3_000;

type Placement = Pick<Observation, 'nodes' | 'podProblems' | 'leaderZones' | 'namespace'>;

/**
 * Empty outside a pod, for a cluster other than the pod's, or if the API server does not respond.
 */
export async function observePlacement(members: readonly Member[]): Promise<Placement> {
  const namespace = process.env['POD_NAMESPACE'];
  if (namespace === undefined) return {};
  const voters = members.filter(({ isLearner }) => !isLearner);
  if (!voters.every(({ peerUrls }) => peerUrls.some((url) => url.includes(`.${namespace}.svc`))))
    return {};
  try {
    const api = KubernetesApi.fromPod(undefined, API_TIMEOUT_MS);
    return await readPlacement(api, namespace, voters).finally(() => api.close());
  } catch {
    return {};
  }
}

async function readPlacement(
  api: KubernetesApi,
  namespace: string,
  voters: readonly Member[],
): Promise<Placement> {
  const cluster = (process.env['POD_NAME'] ?? '').replace(/-\d+$/, '');
  // The zones only add to the report.
  const slices = await api
    .list(ENDPOINT_SLICES, { namespace, labelSelector: memberSlices(cluster) })
    .catch(() => undefined);
  const zones = zonesOf(slices ?? []);
  const listed = slices?.flatMap(({ endpoints }) => endpoints ?? []);
  const pods = await Promise.all(
    voters.map(async ({ name }) => ({ name, pod: await api.find(PODS, { namespace, name }) })),
  );
  const nodes = pods.map(({ name, pod }) => {
    const isStarting = listed?.every(({ targetRef }) => targetRef?.name !== name) ?? false;
    return { name, node: pod?.spec?.nodeName ?? '', zone: zones.get(name) ?? '', isStarting };
  });
  const podProblems = pods.flatMap(
    ({ name, pod }) => memberPodProblem(name, pod, `kubectl -n ${namespace}`) ?? [],
  );
  if (slices === undefined) return { nodes, podProblems };
  const set = await api.find(STATEFUL_SETS, { namespace, name: cluster }).catch(() => undefined);
  return {
    nodes,
    podProblems,
    namespace,
    leaderZones: set === undefined ? [] : leaderZonesOf(set),
  };
}
