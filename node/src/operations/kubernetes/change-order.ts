// Orders rollouts and volume moves. Both tasks of the reconciler follow `nextChange`, so neither
// waits for the other.
import { isOutdated, revisionOf } from './member-pods.ts';
import type { PersistentVolumeClaim, Pod, StatefulSet } from './types.ts';
import { MOVING, storageGenerationOf } from './volume-marks.ts';
import { fits, lastPodOf, requestedPlacement, schedulingFailure } from './volume-placement.ts';

export interface MemberObjects {
  readonly pod: Pod | undefined;
  readonly claim: PersistentVolumeClaim | undefined;
}

export interface ClusterObjects {
  readonly set: StatefulSet;
  /** One for each replica. */
  readonly members: readonly MemberObjects[];
}

/**
 * In order of precedence:
 * - `relocate`: the new template may not run where a volume is, so members get it with their new
 *   volume.
 * - `rollout`: members restart with the new template, which a move may depend on.
 * - `move`: volumes are replaced.
 */
export type Change = 'relocate' | 'rollout' | 'move' | 'none';

export function nextChange(cluster: ClusterObjects): Change {
  const { set, members } = cluster;
  if (members.some((member) => isMisplaced(member, cluster))) return 'relocate';
  if (members.some(({ pod }) => pod !== undefined && isOutdated(pod, set.status?.updateRevision)))
    return 'rollout';
  return members.some((member) => needsMove(member, cluster)) ? 'move' : 'none';
}

export function needsMove(member: MemberObjects, cluster: ClusterObjects): boolean {
  const { claim } = member;
  if (claim === undefined || claim.metadata.deletionTimestamp !== undefined) return false;
  return (
    storageGenerationOf(claim) < storageGenerationOf(cluster.set) || isMisplaced(member, cluster)
  );
}

/**
 * Whether storage.generation was raised or reverted, or the move that this started is unfinished.
 */
export const isMoveRequested = ({ set, members }: ClusterObjects): boolean =>
  members.some(
    ({ claim }) =>
      claim !== undefined &&
      (storageGenerationOf(claim) !== storageGenerationOf(set) ||
        claim.metadata.annotations?.[MOVING] !== undefined),
  );

/** Whether the member must keep its pod template until it has a new volume. */
export function isMisplaced({ pod, claim }: MemberObjects, cluster: ClusterObjects): boolean {
  const { spec, status } = cluster.set;
  if (claim?.status?.phase !== 'Bound' || claim.metadata.deletionTimestamp !== undefined)
    return false;
  if (!isMoveRequested(cluster)) return false;
  const wanted = spec?.template?.spec;
  const last = lastPodOf(claim);
  if (pod?.spec?.nodeName !== undefined) {
    const running = { revision: revisionOf(pod) ?? '', placement: pod.spec };
    const placement = requestedPlacement(last, running);
    return isOutdated(pod, status?.updateRevision) && !fits(placement, wanted);
  }
  if (last !== undefined)
    return last.revision !== status?.updateRevision && !fits(requestedPlacement(last), wanted);
  return schedulingFailure(pod) !== undefined && !isOutdated(pod!, status?.updateRevision);
}
