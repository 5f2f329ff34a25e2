// Applies a committed configuration change to the member list and the peer connections.
import { EtcdError, textFromUtf8 } from '../../../foundation/base/index.ts';
import { memberChangeFromBytes, memberFromJson, type Membership } from '../../apply/index.ts';
import { ConfChange, ConfChangeType } from '../../../foundation/wire/gen/raft.ts';
import { decode } from '../../../foundation/wire/index.ts';
import type { StateEvents } from './state-events.ts';

export function changeMembers(
  membership: Membership,
  change: ConfChange,
  events?: StateEvents,
): void {
  const isSelf = change.nodeId === membership.localId;
  switch (change.type) {
    case ConfChangeType.ConfChangeAddNode:
    case ConfChangeType.ConfChangeAddLearnerNode: {
      const { member, isPromote } = memberChangeFromBytes(change.context);
      if (isPromote) membership.promote(member.id);
      else {
        membership.add(member);
        if (!isSelf) events?.transport?.addPeer(member.id, member.peerUrls);
      }
      return;
    }
    case ConfChangeType.ConfChangeRemoveNode:
      membership.remove(change.nodeId);
      if (isSelf) events?.selfRemoved();
      else events?.transport?.removePeer(change.nodeId);
      return;
    default: {
      const { peerUrls } = memberFromJson(textFromUtf8(change.context) ?? '');
      membership.updatePeerUrls(change.nodeId, peerUrls);
      if (!isSelf) events?.transport?.updatePeer(change.nodeId, peerUrls);
    }
  }
}

/** For a change in the log, without a running member. Every member skips one that is invalid. */
export function replayChange(membership: Membership, data: Uint8Array): void {
  const change = decode(ConfChange, data);
  try {
    membership.validate(change);
  } catch (error) {
    if (error instanceof EtcdError) return;
    throw error;
  }
  changeMembers(membership, change);
}
