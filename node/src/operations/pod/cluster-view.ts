// A member's view of its cluster, on which the reconciler bases rollouts and the replacement of
// volumes.
import type { ClusterMember } from '../../store/apply/index.ts';
import type { PodReport } from '../kubernetes/index.ts';
import type { Member } from '../../store/server/index.ts';
import { AlarmType } from '../../foundation/wire/gen/rpc.ts';
import { isConfirmed } from './member-routes.ts';
import type { Pods } from './pods.ts';

/** A member that lags further behind cannot contribute to a quorum until it catches up. */
const MAX_LAG_ENTRIES = 1_000;

/** For a member that is ready for clients. */
export async function viewOfCluster(
  member: Member,
  pods: Pods,
): Promise<Pick<PodReport, 'problem' | 'cluster'>> {
  if (!(await isConfirmed(member)))
    return { problem: 'the member cannot reach a quorum', cluster: null };
  const { membership, progress, state } = member;
  if (state.alarms.has(AlarmType.CORRUPT))
    return { problem: 'the cluster has a CORRUPT alarm', cluster: null };
  const ordinals = (isWanted: (one: ClusterMember) => boolean): number[] =>
    membership
      .list()
      .filter(isWanted)
      .map((one) => pods.ordinalOf(one) ?? -1);
  const isLagging = ({ id }: ClusterMember): boolean =>
    (member.replica.progressOf(id)?.match ?? Infinity) + MAX_LAG_ENTRIES <
    member.raft().commitIndex;
  return {
    problem: progress.healthProblem ?? null,
    cluster: {
      voters: ordinals(({ isLearner }) => !isLearner),
      learners: ordinals(({ isLearner }) => isLearner),
      impaired: ordinals(({ id }) => !progress.isSound(id)),
      databaseBytes: state.backend.sizeBytes,
      leader: ordinals(({ id }) => id === member.leader)[0],
      lagging: ordinals(isLagging),
    },
  };
}
