// The next step in the replacement of volumes, as a pure function of the observed state.
//
// A temporary member on a new volume joins first. The member that it stands in for then leaves,
// gets a new volume and rejoins, and the temporary member is removed. See
// docs/design/volume-replacement.md.
import { sizeText } from '../../../foundation/base/index.ts';
import {
  SPREAD_EXEMPT_LABEL,
  isOutdated as hasOldTemplate,
  isMisplaced,
  fits,
  isMoveRequested,
  isReady,
  lastPodOf,
  isRetiring,
  needsMove,
  parseQuantity,
  storageGenerationOf,
} from '../../kubernetes/index.ts';
import { isAsConfigured, isCreatedByReconciler, isUnused } from './claims.ts';
import { obstaclesAmong, surplusMembers, viewsOf } from '../observation/health.ts';
import type { ClusterState, Slot } from '../observation/observe.ts';
import { mayHoldOldData, protectOldData } from './old-data.ts';
import { DONE, isTerminating, wait, type VolumeStep } from './steps.ts';
import { isEmpty, planStopped, planUpkeep, standsInFor } from './upkeep.ts';

/** The write-ahead log needs this much besides the database. */
const LOG_BYTES = 256 * 2 ** 20;

/**
 * With `undo`, no move begins, and the member in progress keeps its old volume if it still has it.
 */
export type Goal = 'replace' | 'undo';

export function planVolumes(state: ClusterState, goal: Goal): VolumeStep {
  const { kit, set, members, spare } = state;
  if (!set.spec?.volumeClaimTemplates?.length) return DONE;
  if (members.length === 0) return planStopped(state) ?? DONE;
  // The ConfigMap is deployed first. A move must not begin with the previous placement.
  const isDeployed =
    storageGenerationOf(set) === kit.storage.generation &&
    set.status?.observedGeneration === set.metadata.generation;
  if (!isDeployed) {
    const isAffected = kit.storage.generation > 1 || spare.claim || isMoveRequested(state);
    return isAffected ? wait('the StatefulSet has the new configuration') : DONE;
  }
  const upkeep = planUpkeep(state);
  if (upkeep !== undefined) return upkeep;
  const target = members[standsInFor(spare)];
  if (target !== undefined && goal === 'replace' && mayContinue(target, state))
    return replace(target, state);
  const marked = members.find((slot) => isMarked(slot) && !isEmpty(slot));
  if (marked !== undefined) return { kind: 'unmark', slot: marked };
  if ((spare.claim ?? spare.pod) !== undefined) return removeSpare(state);
  return goal === 'replace' ? begin(state) : DONE;
}

const isMarked = ({ claim }: Slot): boolean =>
  claim !== undefined && isRetiring(claim) && !isTerminating(claim);

const othersThan = (target: Slot, { members, spare }: ClusterState): Slot[] => [
  ...members.filter((slot) => slot !== target),
  spare,
];

function mayContinue(target: Slot, state: ClusterState): boolean {
  const { kit, set, spare, change } = state;
  const { claim, ordinal } = target;
  if (!claim || !spare.claim || isTerminating(claim) || isTerminating(spare.claim)) return false;
  if (mayHoldOldData(target, state) || mayHoldOldData(spare, state)) return false;
  const others = othersThan(target, state);
  const views = viewsOf([target, ...others]);
  const isAbsent = views.length > 0 && !views.some(({ voters }) => voters.includes(ordinal));
  // A rollout comes first, unless it would wait for this member.
  if (change === 'rollout' && !(isAbsent && obstaclesAmong(others, state).length === 0))
    return false;
  // The settings were corrected while the member was failing to join on its new volume.
  if (!needsMove(target, state))
    return isAbsent && isCreatedByReconciler(claim) && !isAsConfigured(claim, kit, set);
  // Until the member depends on the temporary one, the temporary member must have the current
  // settings, to prove that they work.
  const isCurrent =
    isAsConfigured(spare.claim, kit, set) &&
    fits(lastPodOf(spare.claim)?.placement ?? {}, set.spec?.template?.spec) &&
    !(spare.pod && hasOldTemplate(spare.pod, set.status?.updateRevision));
  return isCurrent || isAbsent;
}

function begin(state: ClusterState): VolumeStep {
  const { kit, members, change } = state;
  const isDue = change === 'relocate' ? isMisplaced : needsMove;
  const slot = members.findLast((one) => isDue(one, state));
  if (slot === undefined) return DONE;
  const obstacles = obstaclesAmong(members, state);
  if (change === 'rollout') return wait('the rolling update has finished', obstacles);
  if (surplusMembers(members) > 0) return wait('the surplus members have left', obstacles);
  // The scheduler would ignore these pods when it places the new ones.
  for (const { name, pod } of members)
    if (pod?.metadata.labels?.[SPREAD_EXEMPT_LABEL] !== undefined)
      obstacles.push({ text: `${name} has the label ${SPREAD_EXEMPT_LABEL}` });
  if (obstacles.length > 0) return wait('the cluster is healthy', obstacles);
  if (state.isStandby === true) return beginOnStandby(slot, state);
  const databaseBytes = Math.max(...viewsOf(members).map((view) => view.databaseBytes));
  const { size } = kit.storage;
  if ((parseQuantity(size) ?? 0) >= databaseBytes + LOG_BYTES)
    return protectOldData(slot, state) ?? { kind: 'begin', slot };
  return {
    kind: 'fail',
    message:
      `cannot replace the volume of ${slot.name}: storage.size is ${size}, which is too small for the database (${sizeText(databaseBytes)}) ` +
      `and its log (${sizeText(LOG_BYTES)}). Raise storage.size, or compact and defragment the database first`,
  };
}

/**
 * No temporary member can join a standby, and a member needs none to read the archive again. If a
 * promotion begins meanwhile, the other members must be a quorum.
 */
function beginOnStandby(slot: Slot, state: ClusterState): VolumeStep {
  if (state.members.length >= 3)
    return protectOldData(slot, state) ?? { kind: 'delete-claim', slot };
  return {
    kind: 'fail',
    message: `cannot replace the volume of ${slot.name}: a standby needs at least 3 members for that. Raise members, or revert the storage settings`,
  };
}

function replace(target: Slot, state: ClusterState): VolumeStep {
  const { spare } = state;
  if (spare.pod === undefined) return { kind: 'create-spare-pod', slot: spare };
  const others = othersThan(target, state);
  const obstacles = obstaclesAmong(others, state);
  if (obstacles.length > 0) return wait(`${spare.name} can stand in for ${target.name}`, obstacles);
  const votes = viewsOf(others).some(({ voters }) => voters.includes(target.ordinal));
  if (!isMarked(target)) return { kind: 'mark-retiring', slot: target };
  if (!votes) return protectOldData(target, state) ?? { kind: 'delete-claim', slot: target };
  const own = obstaclesAmong([target], state);
  if (own.length === 0) return stop(target, others);
  return wait(`${target.name} has left the cluster`, own);
}

/** A healthy member joins the Service only after the kubelet's next probe. */
function stop(slot: Slot, others: readonly Slot[]): VolumeStep {
  const serves = ({ pod }: Slot) => pod !== undefined && isReady(pod);
  return serves(slot) && !others.some(serves)
    ? wait(`a pod other than ${slot.name} is ready`)
    : { kind: 'delete-pod', slot };
}

function removeSpare(state: ClusterState): VolumeStep {
  const { members, spare } = state;
  const { claim, pod, name } = spare;
  const hasData = claim !== undefined && !isUnused(claim) && !isTerminating(claim);
  const obstacles = hasData ? obstaclesAmong(members, state) : [];
  if (obstacles.length > 0) return wait(`the members no longer need ${name}`, obstacles);
  if (pod && !isTerminating(pod)) return stop(spare, members);
  if (pod !== undefined || isTerminating(claim))
    return wait(`${name} is gone`, [{ text: `its ${pod ? 'pod' : 'claim'} is terminating` }]);
  if (viewsOf(members).some(({ voters }) => voters.includes(spare.ordinal)))
    return wait(`${name} is gone`, [{ text: 'it is still a voting member' }]);
  return protectOldData(spare, state) ?? { kind: 'delete-claim', slot: spare };
}
