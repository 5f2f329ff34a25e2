// Keeps each member on a pod template that can run where its volume is, while members move to other nodes.
//
// Below the partition, the controller creates pods from status.currentRevision. That field is the only way
// to select an earlier template: after a revert or a stop, the controller itself has set it to the newest.
import {
  LAST_POD,
  MOVING,
  fits,
  isFrozen,
  isMisplaced,
  isMoveRequested,
  isReady,
  lastPodOf,
  placementOf,
  revisionOf,
  runsMember,
  strategyOf,
  userPartition,
  type LastPod,
} from '../../kubernetes/index.ts';
import type { ClusterState, Slot } from './observe.ts';
import { isTerminating, type Marks, type Write } from './steps.ts';

/** What a member's claim must record. A template that fails to start does not replace one that worked. */
export function placementMarks({ pod, claim }: Slot, state: ClusterState): Marks {
  const { change, spare, members } = state;
  const isOver =
    change === 'none' && !spare.claim && members.every((one) => one.pod?.spec?.nodeName);
  const marks = { [MOVING]: isMoveRequested(state) && !isOver ? 'true' : null };
  if (pod?.spec?.nodeName === undefined) return marks;
  const last = lastPodOf(claim);
  if (last !== undefined && !isReady(pod) && fits(pod.spec, last.placement)) return marks;
  const seen: LastPod = { revision: revisionOf(pod) ?? '', placement: placementOf(pod.spec) };
  return { ...marks, [LAST_POD]: JSON.stringify(seen) };
}

export function planTemplates(state: ClusterState): Write | undefined {
  const { set, members, spare } = state;
  const strategy = strategyOf(set);
  const misplaced = members.filter((slot) => isMisplaced(slot, state));
  const [first] = misplaced;
  if (first === undefined)
    return isFrozen(set) ? { kind: 'resume-rollout', slot: spare } : undefined;
  if (strategy === 'manual') return undefined;
  if (strategy !== 'hold' || (!isFrozen(set) && userPartition(set) === 0))
    return { kind: 'freeze-rollout', slot: first };
  const { currentRevision = '', updateRevision = '' } = set.status ?? {};
  const known = misplaced.flatMap(({ claim }) => lastPodOf(claim) ?? []);
  const wanted = (slot: Slot): string =>
    misplaced.includes(slot)
      ? ((lastPodOf(slot.claim) ?? known[0])?.revision ?? currentRevision)
      : updateRevision;
  const isWrong = ({ pod }: Slot, revision: string) =>
    pod !== undefined && !runsMember(pod) && revisionOf(pod) !== revision;
  const usable = members.filter(({ claim }) => !isTerminating(claim));
  const next =
    usable.find(({ pod }) => pod === undefined) ??
    usable.find((slot) => isWrong(slot, wanted(slot)));
  const slot = next ?? first;
  const revision = wanted(slot);
  if (revision !== currentRevision) return { kind: 'use-revision', slot, revision };
  return next?.pod && !isTerminating(next.pod) ? { kind: 'delete-pod', slot } : undefined;
}
