// What a member may conclude from the time since it last heard from a quorum.
import { NO_MEMBER, type Clock } from '../../base/index.ts';
import type { ServerConfig } from '../../config/index.ts';
import type { Replica } from '../../raft/index.ts';
import type { LinearizableReads } from './linearizable-read.ts';
import type { Ticker } from './ticker.ts';

export interface QuorumContactDeps {
  readonly config: ServerConfig;
  readonly clock: Clock;
  readonly replica: Replica;
  readonly ticker: Pick<Ticker, 'wasPausedSince'>;
  readonly reads: Pick<LinearizableReads, 'notify'>;
}

export class QuorumContact {
  private readonly deps: QuorumContactDeps;
  /** When the last confirmation was requested. Its responses may have waited through a pause. */
  private confirmedMs = -Infinity;

  constructor(deps: QuorumContactDeps) {
    this.deps = deps;
  }

  /** Whether calls that require a leader fail. They wait through an ordinary election. */
  get isLeaderless(): boolean {
    const { replica, config } = this.deps;
    return replica.leader === NO_MEMBER && this.silenceMs >= 2 * config.electionTimeoutMs;
  }

  /** Whether this member is known to be the leader without contacting a quorum. */
  get isConfirmedLeader(): boolean {
    const { replica, ticker, config } = this.deps;
    if (!replica.isLeader || ticker.wasPausedSince(this.confirmedMs)) return false;
    // A successor can be elected at any time, and extends leases by only one election timeout.
    return 2 * this.silenceMs < config.electionTimeoutMs;
  }

  /**
   * Whether this member is the leader. After a pause it may have been replaced without noticing, so
   * it checks with a quorum.
   */
  async confirmLeadership(): Promise<boolean> {
    const { replica, clock, reads } = this.deps;
    if (this.isConfirmedLeader) return true;
    if (!replica.isLeader) return false;
    const requestedMs = clock.monotonicMs();
    await reads.notify();
    this.confirmedMs = Math.max(this.confirmedMs, requestedMs);
    return replica.isLeader;
  }

  /** The time since a follower last heard from its leader, or a leader from a quorum. */
  private get silenceMs(): number {
    return this.deps.replica.silentTicks * this.deps.config.heartbeatIntervalMs;
  }
}
