// Version 0.1 members do not drive rollouts, so the manifest's hold would block their upgrade
// forever. The reconciler lifts it for them.
import {
  STATEFUL_SETS,
  isOutdated,
  isReady,
  podsOf,
  runsEtcd,
  setStrategy,
  strategyOf,
  userPartition,
  type KubernetesApi,
  type ObjectName,
} from '../../kubernetes/index.ts';
import { PROBE_ROUTES } from '../../wire/probe-routes.ts';
import { getProbe } from '../pods.ts';

/** Every version that drives its own rollouts exports this metric. */
const LATER_METRIC = 'binnacle_wanted_members';

/**
 * @returns whether the rollout was started, which requires all pods to be ready
 * @throws KubernetesError
 */
export async function startRolloutOfFirstRelease(
  api: Pick<KubernetesApi, 'find' | 'patch'>,
  name: ObjectName,
  readMetrics: (address: string) => Promise<string | undefined> = fetchMetrics,
): Promise<boolean> {
  for (;;) {
    const set = await api.find(STATEFUL_SETS, name);
    if (set === undefined || strategyOf(set) !== 'hold') return false;
    for (const pod of await podsOf(api, name, set.spec?.replicas ?? 1)) {
      if (pod === undefined || !isReady(pod) || !isOutdated(pod, set.status?.updateRevision))
        return false;
      if (runsEtcd(pod)) return false;
      const metrics = await readMetrics(pod.status?.podIP ?? '');
      if (metrics === undefined || metrics.includes(LATER_METRIC)) return false;
    }
    if (await setStrategy(api, name, set, userPartition(set))) return true;
  }
}

function fetchMetrics(address: string): Promise<string | undefined> {
  return getProbe(address, PROBE_ROUTES.metrics).catch(() => undefined);
}
