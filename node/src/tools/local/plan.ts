// Chooses the next step toward the member count in cluster.yaml. Each step depends only on the
// cluster's membership and the saved state, so scaling resumes after a crash.
import type { Member } from '../../foundation/client/index.ts';
import { ordinalOf, type MemberState } from './state.ts';

export type Step =
  | { readonly kind: 'none' }
  /** Record a new member in the state. */
  | { readonly kind: 'prepare'; readonly ordinal: number }
  /** Add the member as a learner and start it. */
  | { readonly kind: 'add'; readonly member: MemberState }
  /** Promote the learner once it has caught up. */
  | { readonly kind: 'promote'; readonly member: MemberState; readonly id: bigint }
  /** Record that the member was promoted. */
  | { readonly kind: 'joined'; readonly member: MemberState }
  /** Record that the member will leave. */
  | { readonly kind: 'leave'; readonly member: MemberState }
  /** Remove the member. If it is the leader, transfer leadership to `successor` first. */
  | {
      readonly kind: 'remove';
      readonly member: MemberState;
      readonly id: bigint;
      readonly successor: bigint | undefined;
    }
  /** Stop the removed member and move its data away. */
  | { readonly kind: 'clear'; readonly member: MemberState };

export interface Situation {
  readonly desired: number;
  readonly members: readonly MemberState[];
  /** The membership reported by the cluster. */
  readonly cluster: readonly Member[];
  /** 0 if there is no leader. */
  readonly leaderId: bigint;
  /** The names of the members whose database is damaged. */
  readonly damaged?: readonly string[];
  readonly peerUrlOf: (member: MemberState) => string;
}

export function nextStep(situation: Situation): Step {
  const { desired, members, cluster, leaderId, peerUrlOf } = situation;
  const inCluster = (member: MemberState) =>
    cluster.find((each) => each.name === member.name || each.peerUrls.includes(peerUrlOf(member)));
  const isTooMany = members.length > desired;

  const leaving = members.find((member) => member.phase === 'leaving');
  if (leaving !== undefined) {
    const known = inCluster(leaving);
    if (known === undefined) return { kind: 'clear', member: leaving };
    const successor = known.id === leaderId ? successorOf(situation, known.id) : undefined;
    return { kind: 'remove', member: leaving, id: known.id, successor };
  }
  // A member that the cluster no longer lists was removed by another client.
  const gone = members.find(
    (member) => member.phase === 'member' && inCluster(member) === undefined,
  );
  if (gone !== undefined && members.length > 1) return { kind: 'clear', member: gone };

  const joining = members.find((member) => member.phase === 'joining');
  if (joining !== undefined) {
    if (isTooMany) return { kind: 'leave', member: joining };
    const known = inCluster(joining);
    if (known === undefined) return { kind: 'add', member: joining };
    if (known.isLearner) return { kind: 'promote', member: joining, id: known.id };
    return { kind: 'joined', member: joining };
  }
  if (isTooMany) {
    const last = members.reduce((a, b) => (ordinalOf(a) > ordinalOf(b) ? a : b));
    return { kind: 'leave', member: last };
  }
  if (members.length < desired) return { kind: 'prepare', ordinal: freeOrdinal(members) };
  return { kind: 'none' };
}

/** The voter that would be removed last, and a damaged one only if there is no other. */
function successorOf(
  { members, cluster, peerUrlOf, damaged = [] }: Situation,
  leaverId: bigint,
): bigint | undefined {
  const rank = ({ name, peerUrls }: Member) => {
    const own = members.find((each) => each.name === name || peerUrls.includes(peerUrlOf(each)));
    return own === undefined ? 0 : ordinalOf(own); // members that we do not run are never removed
  };
  const candidates = cluster.filter((each) => each.id !== leaverId && !each.isLearner);
  candidates.sort((a, b) => rank(a) - rank(b));
  return (candidates.find(({ name }) => !damaged.includes(name)) ?? candidates[0])?.id;
}

/** The lowest unused ordinal, starting at 1. */
function freeOrdinal(members: readonly MemberState[]): number {
  const taken = new Set(members.map(ordinalOf));
  let ordinal = 1;
  while (taken.has(ordinal)) ordinal++;
  return ordinal;
}
