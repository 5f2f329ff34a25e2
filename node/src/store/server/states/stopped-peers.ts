// Keeps the reasons for which peers have exited, because `binnacle doctor` cannot ask those peers.
import { parseId, type MemberId } from '../../../foundation/base/index.ts';
import type { StoppedPeer } from '../../../foundation/wire/member-states.ts';

export interface KnownPeers {
  readonly membership: { get(id: MemberId): unknown };
  activeSinceMs(id: MemberId): number;
}

export class StoppedPeers {
  private readonly peers: KnownPeers;
  private readonly byId = new Map<MemberId, StoppedPeer>();

  constructor(peers: KnownPeers) {
    this.peers = peers;
  }

  add(stopped: StoppedPeer): void {
    const id = parseId(stopped.memberId);
    if (id === undefined || this.peers.membership.get(id) === undefined) return;
    // A second process on the data directory of a running member fails to start, too.
    if (stopped.code === 'start-failed' && this.peers.activeSinceMs(id) !== 0) return;
    this.byId.set(id, stopped);
  }

  started(id: MemberId): void {
    this.byId.delete(id);
  }

  list(): StoppedPeer[] {
    for (const id of this.byId.keys())
      if (this.peers.membership.get(id) === undefined) this.byId.delete(id);
    return [...this.byId.values()];
  }
}
