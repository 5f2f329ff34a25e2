// Applies a committed configuration change to the member list and the peer connections.
import { textFromUtf8 } from '../../base/index.ts';
import { memberChangeFromBytes, memberFromJson, type Membership } from '../../apply/index.ts';
import { ConfChangeType, type ConfChange } from '../../wire/gen/raft.ts';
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
