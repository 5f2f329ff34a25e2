// The next step of a rollout, as a pure function of what the leader sees.
//
// The StatefulSet controller (updateStatefulSet in Kubernetes' stateful_set_control.go) replaces
// outdated pods from the highest ordinal down to the partition, and ignores the state of the pods
// below: with one of those down, it would stop a second member.
import type { Change, Strategy } from '../../kubernetes/index.ts';

/**
 * How long a member may be down before its pod is replaced out of order. A plain restart takes
 * less.
 */
const REPLACE_AFTER_MS = 10_000;
/** A member that is down for longer is not just being restarted by the rollout. */
const RESTART_MS = 30_000;

export interface RolloutPod {
  readonly ordinal: number;
  /** How long the member has been unable to vote, or undefined if it can. */
  readonly downMs: number | undefined;
  /** Undefined while the pod does not exist. */
  readonly pod:
    | {
        /** Created from a template other than the newest. */
        readonly isOutdated: boolean;
        /** Terminating, and within its grace period. */
        readonly isTerminating: boolean;
        /** Terminating for longer than its grace period: its node is unreachable. */
        readonly isStuck: boolean;
        readonly isReady: boolean;
        /** The pod's template does not allow the node where its volume is. */
        readonly isStranded: boolean;
      }
    | undefined;
}

export interface Rollout {
  /** All desired pods, by ordinal. */
  readonly pods: readonly RolloutPod[];
  readonly strategy: Strategy;
  /** Under `hold`, a deleted pod would be recreated from a template other than the newest. */
  readonly hasNewTemplate: boolean;
  /** Pods below this ordinal are not updated. */
  readonly userPartition: number;
  readonly change: Change;
}

export interface RolloutPlan {
  readonly strategy: Strategy;
  /** Outdated pods to delete. Their members are down, so no vote is lost. */
  readonly replace: readonly number[];
  /** Running outdated pods are waiting for a member that is down. */
  readonly isBlocked: boolean;
}

export function planRollout(rollout: Rollout): RolloutPlan {
  if (rollout.change === 'relocate') return { strategy: 'hold', replace: [], isBlocked: false };
  const pods = rollout.pods.slice(rollout.userPartition);
  const replace = pods.filter(isReplaceable);
  const first = pods.find((one) => replace.includes(one) || isBeingReplaced(one, rollout));
  return {
    strategy: first === undefined ? nextStep(rollout) : strategyToRecreate(first, pods),
    replace: replace.map(({ ordinal }) => ordinal),
    isBlocked: pods.some(isWaiting) && rollout.pods.some(isDown),
  };
}

/**
 * A pod is updated only while all other members can vote and every other updated pod is ready. Its
 * own state does not count, so a step resumes after a GitOps tool has reset the partition. The step
 * also stays open for a stranded pod, which then keeps the new template if its volume is deleted.
 */
function nextStep({ pods, userPartition, change, hasNewTemplate }: Rollout): Strategy {
  const next = pods
    .slice(userPartition)
    .findLast(({ pod }) => pod?.isOutdated || (hasNewTemplate && (pod?.isStranded ?? true)));
  if (next === undefined || change === 'scale') return 'hold';
  return pods.every((one) => one === next || isHealthy(one)) ? next.ordinal : 'hold';
}

const isHealthy = ({ downMs, pod }: RolloutPod): boolean =>
  downMs === undefined &&
  pod !== undefined &&
  !pod.isTerminating &&
  !pod.isStuck &&
  (pod.isOutdated || pod.isReady);

/**
 * Lowering the partition exposes the pods above it to replacement: immediately if they are
 * outdated, otherwise if the template changes meanwhile. OnDelete exposes none, but Helm and
 * kstatus do not check such a StatefulSet, so it is the fallback.
 */
function strategyToRecreate(
  { ordinal, downMs = 0 }: RolloutPod,
  pods: readonly RolloutPod[],
): Strategy {
  const above = pods.filter((one) => one.ordinal > ordinal);
  const isSafe = above.every(({ pod }) => pod?.isOutdated === false && downMs < RESTART_MS);
  return isSafe ? ordinal : 'replace';
}

/** The rollout stays open until the controller has created the new pod. */
function isBeingReplaced(
  { ordinal, downMs = 0, pod }: RolloutPod,
  { strategy, hasNewTemplate }: Rollout,
): boolean {
  if (!hasNewTemplate || (pod !== undefined && !pod.isTerminating)) return false;
  const isOpen = strategy === 'replace' || (strategy !== 'hold' && ordinal >= strategy);
  return isOpen || downMs >= REPLACE_AFTER_MS;
}

function isReplaceable({ downMs = 0, pod }: RolloutPod): boolean {
  if (pod === undefined || downMs < REPLACE_AFTER_MS) return false;
  return pod.isOutdated && !pod.isTerminating && !pod.isStuck && !pod.isReady;
}

const isWaiting = ({ downMs, pod }: RolloutPod): boolean =>
  downMs === undefined && pod?.isOutdated === true;

/** Down for a reason other than the rollout's own restart. */
function isDown({ downMs, pod }: RolloutPod): boolean {
  if (downMs === undefined) return false;
  return downMs >= RESTART_MS || (pod?.isOutdated === true && !pod.isTerminating);
}
