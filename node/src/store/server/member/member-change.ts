// A requested membership change: its log entry, and whether the cluster could work after it.
import {
  bytesFromMemberChange,
  jsonFromMember,
  memberChangeFromBytes,
  quorumOf,
  type Membership,
} from '../../apply/index.ts';
import { utf8FromText, type MemberId } from '../../../foundation/base/index.ts';
import { ConfChange, ConfChangeType } from '../../../foundation/wire/gen/raft.ts';

export interface MemberChange {
  readonly verb: 'add' | 'promote' | 'update' | 'remove';
  readonly id: MemberId;
  readonly peerUrls?: readonly string[];
  readonly isLearner?: boolean;
}

/** 'down' includes stalled. 'recent' is connected, but not for long enough to be relied on. */
export type Connection = 'down' | 'recent' | 'stable';

export function confChangeOf({
  verb,
  id,
  peerUrls = [],
  isLearner = false,
}: MemberChange): ConfChange {
  const change = ConfChange.create({ type: ConfChangeType.ConfChangeRemoveNode, nodeId: id });
  const member = { id, peerUrls, isLearner, name: '', clientUrls: [] };
  if (verb === 'update') {
    change.type = ConfChangeType.ConfChangeUpdateNode;
    change.context = utf8FromText(jsonFromMember(member));
  } else if (verb !== 'remove') {
    change.type = isLearner
      ? ConfChangeType.ConfChangeAddLearnerNode
      : ConfChangeType.ConfChangeAddNode;
    change.context = bytesFromMemberChange({ member, isPromote: verb === 'promote' });
  }
  return change;
}

/** The inverse of `confChangeOf`, without the URLs. */
export function changeIn({ type, nodeId: id, context }: ConfChange): MemberChange {
  if (type === ConfChangeType.ConfChangeRemoveNode) return { verb: 'remove', id };
  if (type === ConfChangeType.ConfChangeUpdateNode) return { verb: 'update', id };
  const { member, isPromote } = memberChangeFromBytes(context);
  return { verb: isPromote ? 'promote' : 'add', id, isLearner: member.isLearner };
}

/** The error of --strict-reconfig-check, if the change would leave no working quorum. */
export function riskOf(
  { verb, id, isLearner }: MemberChange,
  membership: Membership,
  connectionTo: (id: MemberId) => Connection,
): 'MemberNotEnoughStarted' | 'Unhealthy' | undefined {
  if (verb === 'update' || (verb === 'remove' && membership.get(id)?.isLearner)) return undefined;
  const voters = membership.voters();
  const stable = voters.filter((voter) => connectionTo(voter.id) === 'stable').length;
  // A new member counts as down, so a single member could never get a second one.
  const { areStarted, areConnected } = {
    add: {
      areStarted: isLearner === true || membership.canAddVoter,
      areConnected: voters.length === 1 || stable >= quorumOf(voters.length + 1),
    },
    promote: { areStarted: membership.canPromote, areConnected: true },
    remove: {
      areStarted: membership.canRemoveVoter(id),
      areConnected: connectionTo(id) === 'down' || stable > quorumOf(voters.length - 1),
    },
  }[verb];
  if (!areStarted) return 'MemberNotEnoughStarted';
  return areConnected ? undefined : 'Unhealthy';
}
