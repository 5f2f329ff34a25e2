// Keeps each member on a pod template that can run where its volume is, while members move to other
// nodes.
//
// The controller creates every pod from one revision, so the reconciler creates those that need
// another.
import {
  LAST_POD,
  MOVING,
  fits,
  isMisplaced,
  isMoveRequested,
  isReady,
  lastPodOf,
  placementOf,
  revisionOf,
  runsMember,
  schedulingFailure,
  strategyOf,
  type LastPod,
} from '../../kubernetes/index.ts';
import type { ClusterState, Slot } from '../observation/observe.ts';
import { newestSource, type PodSource } from './own-pods.ts';
import { isTerminating, wait, type Marks, type Wait, type Write } from './steps.ts';

/** Ends the revision of a pod that has the newest template with an earlier placement. */
const PINNED = '-pin';

/**
 * What a member's claim must record. A template that fails to start does not replace one that
 * worked.
 */
export function placementMarks({ pod, claim }: Slot, state: ClusterState): Marks {
  const { set, change, spare, members } = state;
  const isOver =
    change === 'none' && !spare.claim && members.every((one) => one.pod?.spec?.nodeName);
  const marks = { [MOVING]: isMoveRequested(state) && !isOver ? 'true' : null };
  if (pod?.spec?.nodeName === undefined) return marks;
  const last = lastPodOf(claim);
  if (last !== undefined && !isReady(pod) && fits(pod.spec, last.placement)) return marks;
  const revision = revisionOf(pod) ?? '';
  if (revision.endsWith(PINNED)) return marks;
  const recorded = last?.revision === revision ? last.template : undefined;
  const template = revision === set.status?.updateRevision ? set.spec?.template : recorded;
  const seen: LastPod = { revision, placement: placementOf(pod.spec), template };
  return { ...marks, [LAST_POD]: JSON.stringify(seen) };
}

export function planTemplates(state: ClusterState): Write | Wait | undefined {
  const { set, members } = state;
  const strategy = strategyOf(set);
  const misplaced = members.filter((slot) => isMisplaced(slot, state));
  if (misplaced.length === 0 || strategy === 'manual') return members.map(keepPod).find(Boolean);
  if (strategy !== 'hold') return wait('the rolling update is held');
  const [known] = misplaced.flatMap(({ claim }) => lastPodOf(claim) ?? []);
  const sourceOf = (slot: Slot) =>
    misplaced.includes(slot)
      ? earlierSource(state, lastPodOf(slot.claim) ?? known)
      : newestSource(set);
  return members
    .filter(({ claim, pod }) => !isTerminating(claim) && !isTerminating(pod))
    .map((slot) => planPod(slot, sourceOf(slot), state))
    .find(Boolean);
}

function earlierSource({ set }: ClusterState, last: LastPod | undefined): PodSource {
  const { currentRevision = '' } = set.status ?? {};
  const { revision = currentRevision, template, placement } = last ?? {};
  if (template || revision === currentRevision) return { revision, template: template ?? {} };
  const newest = newestSource(set, placement);
  return { ...newest, revision: `${newest.revision}${PINNED}` };
}

function planPod(slot: Slot, source: PodSource, { set }: ClusterState): Write | undefined {
  const { pod, claim } = slot;
  // A volume may be on its way to this pod's node. The pod is the only evidence of where that is.
  const isPlaced = pod?.spec?.nodeName !== undefined && claim?.status?.phase === 'Bound';
  if (pod && !isPlaced && schedulingFailure(pod) === undefined) return keepPod(slot);
  if (pod && (runsMember(pod) || revisionOf(pod) === source.revision)) return keepPod(slot);
  if (source.revision === set.status?.currentRevision)
    return pod && (keepPod(slot) ?? { kind: 'delete-pod', slot });
  if (pod && !isDetached(slot)) return { kind: 'detach-pod', slot };
  // Only a pod without a node is gone as soon as it is deleted.
  return pod?.spec?.nodeName ? { kind: 'delete-pod', slot } : { kind: 'create-pod', slot, source };
}

const isDetached = ({ pod }: Slot): boolean =>
  pod?.metadata.ownerReferences?.some(({ kind }) => kind === 'Service') === true;

const keepPod = (slot: Slot): Write | undefined =>
  isDetached(slot) ? { kind: 'attach-pod', slot } : undefined;
