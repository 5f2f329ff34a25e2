// The next step of a rolling update, as a pure function of the observed state. See
// docs/design/kubernetes.md#rolling-updates.
import {
  REPLACE_FIRST,
  isOutdated,
  isReady,
  isStranded,
  runsMember,
  schedulingFailure,
  strategyOf,
  userPartition,
  type Strategy,
} from '../../kubernetes/index.ts';
import { obstaclesAmong, surplusMembers, viewsOf, type Obstacle } from '../observation/health.ts';
import type { Observed, Slot } from '../observation/observe.ts';
import { isTerminating, wait, type Wait } from '../volumes/steps.ts';
import { hasNewTemplate, isDown, isStuck, obstaclesToStopping, DOWN_AFTER_MS } from './evidence.ts';
import { isUpdated, type Proof } from './proof.ts';

/** What the trial pod has shown about the newest template. */
export type Verdict = 'passed' | 'pending' | 'failed';

export interface RolloutState extends Observed {
  readonly verdict: Verdict;
  readonly proof: Proof;
  readonly nowMs: number;
  /** For how long a pod has been missing, or 0. */
  readonly missingMs: number;
}

export interface Replace {
  readonly kind: 'replace';
  readonly slot: Slot;
  /** With `update`, the member votes, so its stop must not overlap with another. */
  readonly reason: 'update' | 'down' | 'outage';
}

/** Deletes an updated pod, so that it is recreated from the previous template. */
export interface RollBack {
  readonly kind: 'roll-back';
  readonly slot: Slot;
  readonly isServing: boolean;
}

export type RolloutStep =
  | Replace
  | Wait
  | RollBack
  | { readonly kind: 'set-strategy'; readonly strategy: Strategy }
  /** The controller is creating a pod, which must get the newest template. */
  | { readonly kind: 'recreate'; readonly slot: Slot }
  /** Members run and wait for the trial pod. */
  | { readonly kind: 'await-trial' }
  | { readonly kind: 'done' };

export function planRollout(state: RolloutState): RolloutStep {
  const strategy = strategyOf(state.set);
  if (strategy === 'manual') return { kind: 'done' };
  const step = rollBack(state) ?? nextStep(state);
  const isReplacing = step.kind === 'replace' || step.kind === 'recreate';
  const isOpen = (isReplacing && hasNewTemplate(state.set)) || keepsPreviousTemplate(state);
  const wanted = isOpen ? 'open' : 'hold';
  return strategy === wanted ? step : { kind: 'set-strategy', strategy: wanted };
}

/** The members whose pods should have the newest template, and do not. */
export const outdatedSlots = ({ set, members }: Observed): Slot[] =>
  members
    .slice(userPartition(set))
    .filter(({ pod }) => pod !== undefined && isOutdated(pod, set.status?.updateRevision));

/**
 * Under `hold`, the controller forgets the previous template once all pods are updated and ready,
 * as the only member of a cluster is before its proof. A rollback sets `hold` once a pod terminates.
 */
function keepsPreviousTemplate(state: RolloutState): boolean {
  const { members, proof } = state;
  const mayComplete = (slot: Slot): boolean =>
    isUpdated(slot, state) &&
    !isTerminating(slot.pod) &&
    (proof.kind === 'pending' || runsMember(slot.pod!));
  return proof.kind !== 'passed' && members.every(mayComplete);
}

/** Members that are down return first, because the others may need their votes. */
function rollBack(state: RolloutState): RolloutStep | undefined {
  const { proof, members } = state;
  if (proof.kind !== 'suspect' && proof.kind !== 'failed') return undefined;
  const updated = members.filter((slot) => isUpdated(slot, state) && !isTerminating(slot.pod));
  const down = updated.find((slot) => isDown(slot, state, true));
  if (down !== undefined) return { kind: 'roll-back', slot: down, isServing: false };
  const due = updated.filter(({ name }) => proof.kind === 'failed' || name === proof.member);
  if (due.length === 0) return { kind: 'done' };
  // Readiness does not count, because the template may keep a sidecar unready in several pods.
  const choices = due.map((slot) => {
    const others = members.filter((one) => one !== slot);
    return { slot, obstacles: obstaclesAmong(others, state) };
  });
  const { slot, obstacles } = choices.reduce(fewerObstacles);
  if (obstacles.length > 0) return wait('the other members are healthy', obstacles);
  return { kind: 'roll-back', slot, isServing: true };
}

function nextStep(state: RolloutState): RolloutStep {
  if (state.change === 'relocate') return wait('their volumes are replaced');
  return replaceWithOutage(state) ?? repair(state) ?? finishReplacement(state) ?? updateNext(state);
}

function replaceWithOutage(state: RolloutState): RolloutStep | undefined {
  const slot = outdatedSlots(state).find(
    ({ pod }) => pod?.metadata.annotations?.[REPLACE_FIRST] === 'outage' && !isTerminating(pod),
  );
  if (slot === undefined) return undefined;
  return state.verdict === 'passed'
    ? { kind: 'replace', slot, reason: 'outage' }
    : { kind: 'await-trial' };
}

/** A member that is down has no vote to lose, and the newest template may be its fix. */
function repair(state: RolloutState): RolloutStep | undefined {
  const { set, members, verdict, missingMs } = state;
  // It could return with its own template, but not with one that is known to fail.
  if (verdict === 'failed' && members.some(({ pod }) => pod && isReady(pod))) return undefined;
  const slot = outdatedSlots(state).find(
    (one) => !isTerminating(one.pod) && isDown(one, state, verdict === 'passed'),
  );
  if (slot !== undefined) return { kind: 'replace', slot, reason: 'down' };
  // Admission may reject the previous template.
  const missing = members.slice(userPartition(set)).find(({ pod }) => pod === undefined);
  const isRejected = missing && missingMs >= DOWN_AFTER_MS && hasNewTemplate(state.set);
  return isRejected ? { kind: 'recreate', slot: missing } : undefined;
}

function finishReplacement(state: RolloutState): RolloutStep | undefined {
  if (strategyOf(state.set) !== 'open') return undefined;
  const slot = state.members
    .slice(userPartition(state.set))
    .find(({ pod }) => pod === undefined || (isTerminating(pod) && !isStuck(pod, state.nowMs)));
  return slot && { kind: 'recreate', slot };
}

/**
 * A member's own health does not count, so an unhealthy one is first, and a replacement resumes
 * after a GitOps tool has reset the strategy.
 */
function updateNext(state: RolloutState): RolloutStep {
  const { members, spare, verdict, nowMs } = state;
  const due = dueSlots(state);
  if (due.length === 0) return awaitProof(state) ?? { kind: 'done' };
  const hasSpare = viewsOf(members).some(({ voters }) => voters.includes(spare.ordinal));
  if (hasSpare || surplusMembers(members) > 0) return wait('the surplus members have left');
  if (verdict !== 'passed' && outdatedSlots(state).length > 0) return { kind: 'await-trial' };
  const choices = due.map((slot) => ({ slot, obstacles: obstaclesToStopping(slot, state) }));
  const { slot, obstacles } = choices.reduce(fewerObstacles);
  if (obstacles.length > 0) return wait('the other members are healthy', obstacles);
  const { pod, name } = slot;
  if (pod && isStuck(pod, nowMs))
    return wait(`${name} is gone`, [{ text: 'its pod is still terminating' }]);
  if (!pod || isTerminating(pod) || !outdatedSlots(state).includes(slot))
    return { kind: 'recreate', slot };
  if (!runsMember(pod)) return { kind: 'replace', slot, reason: 'down' };
  return awaitProof(state) ?? { kind: 'replace', slot, reason: 'update' };
}

function awaitProof({ proof }: RolloutState): Wait | undefined {
  if (proof.kind !== 'pending') return undefined;
  return wait(proof.until, proof.cause === '' ? [] : [{ text: proof.cause }]);
}

type Choice = { readonly slot: Slot; readonly obstacles: Obstacle[] };

/** On a tie, the higher ordinal, as in a StatefulSet's own rollout. */
const fewerObstacles = (lower: Choice, higher: Choice): Choice =>
  higher.obstacles.length <= lower.obstacles.length ? higher : lower;

/** A stranded pod stays due, so that it keeps the new template if its volume is deleted. */
function dueSlots(state: RolloutState): Slot[] {
  const outdated = outdatedSlots(state);
  const needsPod = ({ pod }: Slot) => pod === undefined || isStranded(schedulingFailure(pod));
  return state.members
    .slice(userPartition(state.set))
    .filter((slot) => outdated.includes(slot) || (hasNewTemplate(state.set) && needsPod(slot)));
}
