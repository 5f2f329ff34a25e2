// Queries what each member has loaded, and prompts kubelets to refresh mounted Secrets.
import { messageOf } from '../../foundation/base/index.ts';
import type { KitFile } from '../cluster-config/index.ts';
import { callUrl, successText } from '../../store/peer/index.ts';
import { PROBE_ROUTES } from '../../foundation/wire/probe-routes.ts';
import type { Route } from '../../foundation/wire/route.ts';
import { parseReport, type MemberReport, type Reports } from '../rotation/index.ts';
import { podName } from '../kubernetes/object-names.ts';
import {
  PODS,
  PROBE_PORT,
  SPARE_ORDINAL,
  STATEFUL_SETS,
  isKubernetesError,
  probeUrl,
  type ObjectName,
  type Pod,
  type ObjectApi,
} from '../kubernetes/index.ts';

const PROBE_TIMEOUT_MS = 3000;
/**
 * Changing an annotation makes the kubelet sync the pod, including its mounted Secrets and
 * ConfigMaps.
 */
export const REFRESH = 'binnacle.dev/refresh';

/**
 * Queries the member at a pod IP.
 * @throws Error if there is no valid response
 */
export type QueryMember = (address: string) => Promise<MemberReport>;

export async function queryOverHttp(address: string): Promise<MemberReport> {
  return parseReport(await getProbe(address, PROBE_ROUTES.tls));
}

/** @throws Error unless the pod responds with success */
export async function getProbe(address: string, route: Route): Promise<string> {
  return successText(await callUrl(route, probeUrl(address), { timeoutMs: PROBE_TIMEOUT_MS }));
}

/** Queries all pods. Uses pod IPs from the API, because DNS can be stale after a restart. */
export async function queryAll(
  api: ObjectApi,
  kit: KitFile,
  replicas: number,
  query: QueryMember,
): Promise<Reports> {
  const ordinals = [...Array.from({ length: replicas }, (_, i) => i), SPARE_ORDINAL];
  const all = await Promise.all(
    ordinals.map(async (ordinal) => {
      const name = podName(kit, ordinal);
      const pod = await api.find(PODS, { namespace: kit.namespace, name });
      return [name, await queryPod(pod, query)] as const;
    }),
  );
  return new Map(all);
}

/** The pod's response, or the reason why there is none. */
export async function queryPod<Report>(
  pod: Pod | undefined,
  query: (address: string) => Promise<Report>,
): Promise<Report | string> {
  if (pod === undefined) return 'has no pod';
  if (pod.metadata.deletionTimestamp !== undefined) return 'is being deleted';
  const address = pod.status?.podIP ?? '';
  if (address === '') return `has no address yet (${phaseText(pod)})`;
  try {
    return await query(address);
  } catch (error) {
    return `is unreachable at ${address}:${PROBE_PORT} (${messageOf(error)}; ${phaseText(pod)})`;
  }
}

function phaseText({ status }: Pod): string {
  const scheduled = status?.conditions?.find((one) => one.type === 'PodScheduled');
  const reason = scheduled?.status === 'False' ? `: ${scheduled.message ?? 'not scheduled'}` : '';
  return `pod is ${status?.phase ?? 'unknown'}${reason}`;
}

/**
 * Annotates the pods, which only saves time. A missing pod mounts the latest data when it is
 * recreated. If admission denies the update, the kubelet syncs the pod within 90 seconds.
 */
export async function refresh(
  api: ObjectApi,
  { namespace }: ObjectName,
  pods: readonly string[],
  now: Date,
): Promise<void> {
  const body = { metadata: { annotations: { [REFRESH]: now.toISOString() } } };
  await Promise.all(
    pods.map(async (name) => {
      try {
        await api.patch(PODS, { namespace, name }, 'merge', body);
      } catch (error) {
        if (!isKubernetesError(error)) throw error;
      }
    }),
  );
}

/**
 * The StatefulSet controller backs off when it cannot create a pod, and watches neither claims nor
 * quotas.
 */
export async function wakeController(api: ObjectApi, kit: ObjectName, now: Date): Promise<void> {
  const annotations = { [REFRESH]: now.toISOString() };
  await api.patch(STATEFUL_SETS, kit, 'merge', { metadata: { annotations } });
}
