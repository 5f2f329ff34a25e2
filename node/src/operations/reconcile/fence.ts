// Keeps two reconcilers, or a rollout and a volume replacement, from stopping two members at once.
// The fence is on the StatefulSet, because an admission policy may deny every update of an old pod.
import {
  KubernetesError,
  PODS,
  STATEFUL_SETS,
  isKubernetesError,
  type ObjectName,
  type ObjectApi,
} from '../kubernetes/index.ts';
import { REFRESH } from './pods.ts';
import type { Observed, Slot } from './observation/observe.ts';

/** The last stop that was announced: the pod's name, its resource version, and the time. */
const STOPPING = 'binnacle.dev/stopping';
/** Twice the timeout of the request that deletes the pod. */
const STOP_EXPIRES_MS = 20_000;

const conflict = (operation: string) =>
  new KubernetesError(409, 'Conflict', 'the plan is outdated', operation);

/**
 * Announces the stop of `target`. The caller must then delete its pod on the condition that it
 * still has the version in `state`. A process that read the StatefulSet earlier gets a conflict
 * here, and one that reads it later finds the announcement.
 * @throws KubernetesError (Conflict) if the state has changed, or another stop may be under way
 */
export async function assertUnchanged(
  api: ObjectApi,
  state: Observed,
  target: Slot,
  now: Date,
): Promise<void> {
  const { kit, set, members, spare } = state;
  const others = [...members, spare].filter(({ name }) => name !== target.name);
  await Promise.all(
    others.map(async ({ name, pod }) => {
      const latest = await api.find(PODS, { namespace: kit.namespace, name });
      if (latest?.metadata.resourceVersion !== pod?.metadata.resourceVersion)
        throw conflict(`pod ${name} has changed`);
    }),
  );
  const [name, version, time = ''] = set.metadata.annotations?.[STOPPING]?.split(' ') ?? [];
  const announced = others.find((slot) => slot.name === name);
  if (announced?.pod && announced.pod.metadata.resourceVersion === version) {
    const isCanceled = await cancelStop(api, kit, announced, now);
    if (!isCanceled && Math.abs(now.getTime() - Date.parse(time)) < STOP_EXPIRES_MS)
      throw conflict(`another process may be stopping ${name}`);
  }
  const own = `${target.name} ${target.pod?.metadata.resourceVersion} ${now.toISOString()}`;
  await api.patch(STATEFUL_SETS, { namespace: kit.namespace, name: kit.name }, 'merge', {
    metadata: { resourceVersion: set.metadata.resourceVersion, annotations: { [STOPPING]: own } },
  });
}

/**
 * A new version of the pod fails the deletion, however long the other process stalls.
 * @returns false if admission denies the update
 */
async function cancelStop(
  api: ObjectApi,
  { namespace }: ObjectName,
  { name, pod }: Slot,
  now: Date,
): Promise<boolean> {
  const resourceVersion = pod?.metadata.resourceVersion;
  const annotations = { [REFRESH]: `${now.toISOString()} ${resourceVersion}` };
  try {
    await api.patch(PODS, { namespace, name }, 'merge', {
      metadata: { resourceVersion, annotations },
    });
    return true;
  } catch (error) {
    if (!isKubernetesError(error) || [404, 409].includes(error.status)) throw error;
    return false;
  }
}
