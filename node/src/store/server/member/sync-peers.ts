// Updates the transport's peers when the whole member list is replaced: at startup, and after
// installing a snapshot.
import type { MemberId } from '../../../foundation/base/index.ts';
import type { ClusterMember } from '../../apply/index.ts';
import type { MemberTransport } from './member-transport.ts';

/**
 * Keeps connections to unchanged members open, because the leader may be waiting for this member's
 * next response.
 */
export function syncPeers(
  transport: Pick<MemberTransport, 'addPeer' | 'updatePeer' | 'removePeer'>,
  localId: MemberId,
  before: readonly ClusterMember[],
  now: readonly ClusterMember[],
): void {
  const former = new Map(before.map((member) => [member.id, member.peerUrls.join()]));
  former.delete(localId);
  for (const { id, peerUrls } of now) {
    if (id === localId) continue;
    const urls = former.get(id);
    former.delete(id);
    if (urls === undefined) transport.addPeer(id, peerUrls);
    else if (urls !== peerUrls.join()) transport.updatePeer(id, peerUrls);
  }
  for (const id of former.keys()) transport.removePeer(id);
}
