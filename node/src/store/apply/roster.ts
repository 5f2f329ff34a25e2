// The members of a cluster as an immutable value, and the rules for changing it.
import { EtcdError, assert, textFromUtf8, type MemberId } from '../../foundation/base/index.ts';
import { ConfChangeType, type ConfChange } from '../../foundation/wire/gen/raft.ts';
import { memberChangeFromBytes, memberFromJson, type ClusterMember } from './member-json.ts';

export interface Roster {
  readonly members: ReadonlyMap<MemberId, ClusterMember>;
  /** A removed ID is never used again. */
  readonly removed: ReadonlySet<MemberId>;
}

/** What a change requires: the current state of its member, unused URLs, a free learner slot. */
interface Demand {
  readonly subject: 'absent' | 'learner' | 'member';
  readonly peerUrls?: readonly string[];
  readonly addsLearner?: boolean;
}

function demandOf({ type, context }: ConfChange): Demand {
  if (type === ConfChangeType.ConfChangeRemoveNode) return { subject: 'member' };
  if (type === ConfChangeType.ConfChangeUpdateNode)
    return { subject: 'member', peerUrls: memberFromJson(textFromUtf8(context) ?? '').peerUrls };
  const asLearner = type === ConfChangeType.ConfChangeAddLearnerNode;
  assert(
    asLearner || type === ConfChangeType.ConfChangeAddNode,
    `configuration change of unknown type ${type}`,
  );
  const { member, isPromote } = memberChangeFromBytes(context);
  if (isPromote) return { subject: 'learner' };
  return {
    subject: 'absent',
    peerUrls: member.peerUrls,
    addsLearner: asLearner && member.isLearner,
  };
}

/** @throws EtcdError if the change is not valid for this roster */
export function checkChange(roster: Roster, change: ConfChange, maxLearners: number): void {
  if (roster.removed.has(change.nodeId)) throw new EtcdError('MemberNotFound');
  const { subject, peerUrls, addsLearner } = demandOf(change);
  const member = roster.members.get(change.nodeId);
  if ((subject === 'absent') !== (member === undefined))
    throw new EtcdError(member ? 'MemberExist' : 'MemberNotFound');
  if (subject === 'learner' && !member?.isLearner) throw new EtcdError('MemberNotLearner');
  const others = [...roster.members.values()].filter((one) => one !== member);
  if (others.some((one) => one.peerUrls.some((url) => peerUrls?.includes(url))))
    throw new EtcdError('PeerURLExist');
  if (addsLearner && others.filter((one) => one.isLearner).length >= maxLearners)
    throw new EtcdError('TooManyLearners');
}
