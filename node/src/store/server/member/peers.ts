// A member's connections to the other members. There are none until the member starts.
import { present, type MemberId } from '../../../foundation/base/index.ts';
import type { ClusterMember } from '../../apply/index.ts';
import type { MemberDeps } from './member-deps.ts';
import type { MemberTransport } from './member-transport.ts';
import { syncPeers } from './sync-peers.ts';

export class Peers {
  private readonly deps: Pick<MemberDeps, 'boot' | 'state'>;
  /** Undefined until the member starts. */
  transport: MemberTransport | undefined;

  constructor(deps: Pick<MemberDeps, 'boot' | 'state'>) {
    this.deps = deps;
  }

  sendSnapshot(...snapshot: Parameters<MemberTransport['sendSnapshot']>) {
    return present(this.transport, 'snapshots are sent only after start').sendSnapshot(...snapshot);
  }

  connect(transport: MemberTransport): void {
    this.transport = transport;
    for (const { id, peerUrls } of this.deps.boot.remotes) transport.addRemote(id, peerUrls);
    this.followMembers([]);
  }

  /** Call when the whole member list has been replaced. */
  followMembers(before: readonly ClusterMember[]): void {
    const { boot, state } = this.deps;
    const transport = present(this.transport, 'snapshots arrive only after start');
    syncPeers(transport, boot.localId, before, state.membership.list());
  }

  canReach(id: MemberId): boolean {
    return this.transport?.canSend(id) === true;
  }

  isPreferred(id: MemberId): boolean {
    return this.transport?.isPreferred(id) === true;
  }

  /** The monotonic time since which the peer has been reachable, or 0 if it is unreachable. */
  activeSinceMs(id: MemberId): number {
    return this.transport?.activeSince(id) ?? 0;
  }
}
