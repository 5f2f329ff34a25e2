// The steps that put no data at risk, and that a member may be waiting for.
import {
  MOVING,
  isMisplaced,
  isMoveRequested,
  isOutdated as hasOldTemplate,
  isReady,
  isRetiring,
  lastPodOf,
  needsMove,
  runsMember,
} from '../../kubernetes/index.ts';
import {
  HANDOVER,
  STANDS_IN_FOR,
  isAsConfigured,
  isCreatedByReconciler,
  isUnused,
} from './claims.ts';
import { obstaclesAmong, viewsOf } from '../observation/health.ts';
import type { ClusterState, Slot } from '../observation/observe.ts';
import { oldDataMarks, protectOldData } from './old-data.ts';
import { newestSource } from './own-pods.ts';
import { isTerminating, wait, type Marks, type VolumeStep } from './steps.ts';
import { placementMarks, planTemplates } from './templates.ts';

export function planUpkeep(state: ClusterState): VolumeStep | undefined {
  const { members, spare } = state;
  const steps = [
    ...members.map((slot) =>
      annotate(slot, { ...placementMarks(slot, state), ...oldDataMarks(slot, state) }),
    ),
    annotate(spare, oldDataMarks(spare, state)),
    reviveSpare(state),
    ...members.map(
      (slot) => handOver(slot, state) ?? replaceEmpty(slot, state) ?? replaceOutsider(slot, state),
    ),
    planTemplates(state),
  ].filter((step) => step !== undefined);
  return steps.find(({ kind }) => kind !== 'wait') ?? steps[0];
}

/** In a stopped cluster, the temporary member keeps its volume and its vote, like the others. */
export function planStopped({ set, first, spare }: ClusterState): VolumeStep | undefined {
  if (spare.pod && !isTerminating(spare.pod)) return { kind: 'delete-pod', slot: spare };
  // The pods resume with this template, even if the move is reverted at the same time.
  const isMoving = isMoveRequested({ set, members: [first] });
  return isMoving ? annotate(first, { [MOVING]: 'true' }) : undefined;
}

function annotate(slot: Slot, marks: Marks): VolumeStep | undefined {
  if (slot.claim?.status?.phase !== 'Bound' || isTerminating(slot.claim)) return undefined;
  const { annotations = {} } = slot.claim.metadata;
  const isSame = Object.entries(marks).every(([key, mark]) => (annotations[key] ?? null) === mark);
  return isSame ? undefined : { kind: 'annotate', slot, marks };
}

/** Restarts the temporary member, because the other members may need its vote or its data. */
function reviveSpare(state: ClusterState): VolumeStep | undefined {
  const { set, members, spare, change } = state;
  const { pod, claim } = spare;
  if (pod !== undefined) {
    // An evicted pod is not restarted.
    const isBroken =
      ['Failed', 'Succeeded'].includes(pod.status?.phase ?? '') ||
      (!runsMember(pod) && hasOldTemplate(pod, set.status?.updateRevision));
    return isBroken && !isTerminating(pod) ? { kind: 'delete-pod', slot: spare } : undefined;
  }
  if (claim?.status?.phase !== 'Bound' || isTerminating(claim)) return undefined;
  // A rollout stops members on purpose, and would wait for the temporary member.
  const isNeeded =
    change === 'rollout'
      ? viewsOf(members).length === 0 && !members.some((one) => one.pod && isReady(one.pod))
      : obstaclesAmong(members, state).length > 0;
  return isNeeded ? { kind: 'create-spare-pod', slot: spare } : undefined;
}

export function isEmpty({ claim, report }: Slot): boolean {
  if (claim === undefined) return false;
  const blank = typeof report === 'string' ? null : report.blankClaim;
  return isUnused(claim) || (blank !== null && blank.uid === claim.metadata.uid);
}

/** Takes a claim from its deletion to its successor. */
function handOver(slot: Slot, { kit, set, spare }: ClusterState): VolumeStep | undefined {
  const { claim, pod, name } = slot;
  if (claim === undefined)
    return kit.storage.generation > 1 || spare.claim ? { kind: 'create-claim', slot } : undefined;
  const { finalizers = [] } = claim.metadata;
  if (!isTerminating(claim) || !finalizers.includes(HANDOVER)) return undefined;
  // The first pod determines where the new volume is created, so it must have the newest template.
  const source = newestSource(set);
  const isNext = pod && !pod.spec?.nodeName && !hasOldTemplate(pod, source.revision);
  if (pod && !isNext && !isTerminating(pod)) return { kind: 'delete-pod', slot };
  if (finalizers.length === 1 && (isNext ?? true)) {
    if (!pod && source.revision !== set.status?.currentRevision)
      return { kind: 'create-pod', slot, source };
    // A change of the pod wakes the controller, which could then be first to create the claim.
    const isSettled = !pod || pod.status?.conditions !== undefined;
    return isSettled ? { kind: 'hand-over', slot } : wait(`the scheduler has seen ${name}`);
  }
  const text =
    pod && !isNext ? `${name} is terminating` : `it has the finalizers ${finalizers.join(', ')}`;
  return wait(`the old volume of ${name} is released`, [{ text }]);
}

/**
 * Claims that the StatefulSet creates have its original class and size, and one of the reconciler's
 * may name a class that cannot provision. Without data, they need no temporary member.
 */
function replaceEmpty(slot: Slot, state: ClusterState): VolumeStep | undefined {
  const { kit, set } = state;
  const { claim, report } = slot;
  if (claim === undefined || isTerminating(claim) || !isEmpty(slot)) return undefined;
  const isRight = isAsConfigured(claim, kit, set) && !isMisplaced(slot, state);
  const isStuck = isCreatedByReconciler(claim) && isUnused(claim) && !isRight;
  if (!needsMove(slot, state) && !isStuck)
    return isRetiring(claim) ? { kind: 'unmark', slot } : undefined;
  if (isRight) return { kind: 'adopt-claim', slot };
  if (!isRetiring(claim)) return { kind: 'mark-retiring', slot };
  // Once the pod has seen the mark, the volume stays empty.
  const staysEmpty =
    isUnused(claim) || (typeof report !== 'string' && report.blankClaim?.isRetiring);
  return staysEmpty
    ? { kind: 'delete-claim', slot }
    : wait(`${slot.name} has given up its empty volume`);
}

/**
 * A pod that was added with a broken template cannot report that its volume is empty, and the
 * corrected template cannot run there. The voters prove that they do not need it.
 */
function replaceOutsider(slot: Slot, state: ClusterState): VolumeStep | undefined {
  const { claim, pod, ordinal } = slot;
  if (!claim || !pod || runsMember(pod) || !isMisplaced(slot, state)) return undefined;
  // With its recorded template, the pod can return to its volume.
  if (!pod.spec?.nodeName && lastPodOf(claim) !== undefined) return undefined;
  const all = [...state.members, state.spare];
  const known = new Set(viewsOf(all).flatMap(({ voters, learners }) => [...voters, ...learners]));
  const joined = all.filter((one) => known.has(one.ordinal));
  const isProven =
    joined.length > 0 &&
    !known.has(ordinal) &&
    standsInFor(state.spare) !== ordinal &&
    obstaclesAmong(joined, state).length === 0 &&
    protectOldData(slot, state) === undefined;
  if (!isProven) return undefined;
  return { kind: isRetiring(claim) ? 'delete-claim' : 'mark-retiring', slot };
}

export const standsInFor = ({ claim }: Slot): number =>
  Number(claim?.metadata.annotations?.[STANDS_IN_FOR] ?? NaN);
