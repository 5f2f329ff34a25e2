// What the status says about a rollout that takes no step.
import { isReady, strategyOf, trialPodName, userPartition } from '../../kubernetes/index.ts';
import { deferred, failed, progressing, upToDate, waitingText, type Outcome } from '../task.ts';
import type { Observed } from '../observation/observe.ts';
import { outdatedSlots, type RolloutStep } from './plan.ts';
import { isUpdated, type Proof } from './proof.ts';
import { FAILED, type Failure } from './record.ts';
import type { TrialResult } from './trial-pod.ts';

const updatedCount = (state: Observed): number =>
  state.members.filter((slot) => isUpdated(slot, state)).length;

export const progressOf = (state: Observed): string =>
  `${updatedCount(state)} of ${state.members.length} members updated`;

export function trialOutcome(state: Observed, trial: TrialResult): Outcome {
  const { verdict, cause, mayResolve = false } = trial;
  const pod = `pod ${trialPodName(state.kit.name)}`;
  if (verdict === 'failed' && !mayResolve)
    return failed(`the new pod template failed in ${pod}, so no member is stopped: ${cause}`);
  const text = waitingText(`${pod} has checked the new template`, cause === '' ? [] : [cause]);
  return progressing(`${progressOf(state)}; ${text}`);
}

/** For a rollout that has no pod to delete. */
export function finalOutcome(state: Observed): Outcome {
  const { set, members } = state;
  const progress = progressOf(state);
  if (updatedCount(state) === members.length) return upToDate(progress);
  if (strategyOf(set) === 'manual')
    return deferred(`${progress}; the strategy is OnDelete, so delete the other pods`);
  const isDue = outdatedSlots(state).length > 0 || members.some(({ pod }) => !pod);
  if (!isDue && userPartition(set) > 0)
    return deferred(`${progress}; the partition holds back the others`);
  const unready = members.filter(({ pod }) => !pod || !isReady(pod)).map(({ name }) => name);
  return progressing(`${progress}${unready.length ? `, waiting for ${unready.join(', ')}` : ''}`);
}

export function failureText({ kit }: Observed, { member, cause }: Failure): string {
  const retry = `kubectl -n ${kit.namespace} annotate statefulset ${kit.name} ${FAILED}-`;
  return `the new pod template failed in ${member}, so the members keep the previous one: ${cause.replace(/\.$/, '')}. Correct the configuration, or try the same template again with \`${retry}\``;
}

export function rollbackOutcome(
  state: Observed,
  proof: Extract<Proof, Failure>,
  step: RolloutStep,
): Outcome {
  const causes = step.kind === 'wait' ? step.obstacles.map(({ text }) => text) : [];
  const waiting = step.kind === 'wait' ? `; ${waitingText(step.until, causes)}` : '';
  if (proof.kind === 'failed') return failed(`${failureText(state, proof)}${waiting}`);
  return progressing(
    `${proof.member} is returning to the previous pod template: ${proof.cause}${waiting}`,
  );
}
