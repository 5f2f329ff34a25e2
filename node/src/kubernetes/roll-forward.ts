// Without quorum, a rollout has nothing to protect and the newest template may be the fix, so
// outdated pods that are not running are deleted. Kubernetes alone would deadlock: it waits for the
// first replaced pod, which waits for the others. Versions 1.35.0 to 1.35.3 also never replace a
// pod that has not started (kubernetes/kubernetes#137409).
import type { KubernetesApi, ObjectName } from './api.ts';
import { nextChange } from './change-order.ts';
import { isOutdated, isReady, podsOf, runsMember, withClaims } from './member-pods.ts';
import { PODS, STATEFUL_SETS } from './resources.ts';
import { setStrategy, strategyOf, userPartition } from './rollout-strategy.ts';

type Api = Pick<KubernetesApi, 'find' | 'patch' | 'delete'>;

/**
 * Call it repeatedly: the controller must observe the new partition before a pod is deleted.
 * @returns the deleted pods; none if a majority is ready
 */
export async function rollForward(api: Api, place: ObjectName): Promise<string[]> {
  const set = await api.find(STATEFUL_SETS, place);
  if (set === undefined || set.metadata.deletionTimestamp !== undefined) return [];
  const { replicas = 1 } = set.spec ?? {};
  const { observedGeneration, currentRevision, updateRevision } = set.status ?? {};
  const strategy = strategyOf(set);
  if (strategy === 'manual') return [];
  if (observedGeneration !== set.metadata.generation) return [];
  const pods = await podsOf(api, place, replicas);
  if (pods.filter((pod) => pod !== undefined && isReady(pod)).length > replicas / 2) return [];
  const isUnderWay =
    currentRevision !== updateRevision ||
    pods.some((pod) => pod !== undefined && isOutdated(pod, updateRevision));
  if (!isUnderWay) return [];
  if (nextChange({ set, members: await withClaims(api, place, pods) }) === 'relocate') return [];
  if (strategy !== userPartition(set)) {
    await setStrategy(api, place, set, userPartition(set));
    return [];
  }
  const deleted: string[] = [];
  for (const pod of pods) {
    if (pod === undefined || runsMember(pod) || !isOutdated(pod, updateRevision)) continue;
    const { name = '', uid = '', deletionTimestamp } = pod.metadata;
    if (deletionTimestamp !== undefined) continue;
    if (await api.delete(PODS, { namespace: place.namespace, name }, { uid })) deleted.push(name);
  }
  return deleted;
}
