// Runs a trial pod for as long as the newest template is unproven, and reports its result.
import {
  CONFIG_MAPS,
  DEFAULT_START_TIMEOUT_SECONDS,
  EVENTS,
  PODS,
  START_TIMEOUT_SECONDS,
  isKubernetesError,
  isOutdated,
  isReady,
  rejectedPod,
  strategyOf,
  trialPodName,
  type Pod,
} from '../../kubernetes/index.ts';
import { policyConfigMap } from '../../rotation/names.ts';
import { refresh } from '../pods.ts';
import type { TaskDeps } from '../task.ts';
import type { Observed } from '../observation/observe.ts';
import { isTerminating } from '../volumes/steps.ts';
import { headlessService } from '../volumes/write.ts';
import { outdatedSlots } from './plan.ts';
import {
  PASSED,
  PENDING,
  resultOf,
  resultOfProblem,
  trialPod,
  type TrialResult,
} from './trial-pod.ts';

type Deps = Pick<TaskDeps, 'api' | 'now'>;

/**
 * The result is in the pod's status, so a restarted reconciler finds it.
 * @param isStarved a member's pod cannot be created, and may need the trial's share of a quota
 * @throws KubernetesError
 */
export async function runTrial(
  deps: Deps,
  state: Observed,
  { isStarved, isRollingBack }: { readonly isStarved: boolean; readonly isRollingBack: boolean },
): Promise<TrialResult> {
  const { api, now } = deps;
  const { kit, set, members, change } = state;
  const place = { namespace: kit.namespace, name: trialPodName(kit.name) };
  const isNewest = (pod: Pod) => !isOutdated(pod, set.status?.updateRevision);
  const isProven = members.some(({ pod }) => pod && isNewest(pod) && isReady(pod));
  const isDue =
    outdatedSlots(state).length > 0 && change !== 'relocate' && strategyOf(set) !== 'manual';
  const isNeeded = isDue && !isProven && !isRollingBack;
  const pod = await api.find(PODS, place);
  if (pod === undefined && isNeeded && members.every((one) => one.pod)) return start(deps, state);
  const withoutTrial = isProven ? PASSED : PENDING;
  if (pod === undefined) return withoutTrial;

  // An evicted pod is not restarted.
  const isLost = pod.status?.phase === 'Failed' || isTerminating(pod);
  const fieldSelector = `involvedObject.uid=${pod.metadata.uid}`;
  const isPending = pod.status?.phase === 'Pending';
  const { namespace } = kit;
  const events = isPending ? await api.list(EVENTS, { namespace, fieldSelector }) : [];
  const timeoutSeconds = set.metadata.annotations?.[START_TIMEOUT_SECONDS];
  const startTimeoutMs = 1_000 * (Number(timeoutSeconds) || DEFAULT_START_TIMEOUT_SECONDS);
  const result = resultOf(pod, events, now().getTime(), startTimeoutMs);
  const isInTheWay = isStarved && result.verdict === 'pending';
  if (!isNewest(pod) || isLost || isInTheWay || (!isNeeded && members.every((one) => one.pod))) {
    await api.delete(PODS, place, { uid: pod.metadata.uid ?? '' });
    return isNeeded && !isStarved && !isLost ? start(deps, state) : withoutTrial;
  }
  // The check is repeated, and must then see a Secret that has been corrected.
  if (result.verdict === 'failed') await refresh(api, kit, [place.name], now());
  return isProven ? PASSED : result;
}

async function start({ api }: Deps, state: Observed): Promise<TrialResult> {
  const { kit, set } = state;
  // In a takeover or a new installation, the check would fail only because it is early.
  const policy = { namespace: kit.namespace, name: policyConfigMap(kit) };
  if ((await api.find(CONFIG_MAPS, policy)) === undefined)
    return { verdict: 'pending', cause: 'there are no certificates yet' };
  const owner = await headlessService(api, state);
  const place = { namespace: kit.namespace, name: trialPodName(kit.name) };
  const rejection = async (error: unknown): Promise<TrialResult> => {
    if (!isKubernetesError(error) || ![400, 403, 422].includes(error.status)) throw error;
    // Another process has created the pod first, so the request was an update of it.
    if ((await api.find(PODS, place)) !== undefined) return PENDING;
    const object = `pod/${place.name}`;
    return resultOfProblem(rejectedPod(object, error.message, `kubectl -n ${kit.namespace}`));
  };
  const create = (size: 'member' | 'small') =>
    api
      .apply(PODS, trialPod(set, owner, size), { isDryRun: size === 'member' })
      .then(() => PENDING, rejection);
  // Admission checks the quota last, so a LimitRange or a policy rejects the member's size first.
  const admission = await create('member');
  return admission.verdict === 'failed' ? admission : create('small');
}
