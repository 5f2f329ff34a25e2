// Decides from the time since the last contact with a quorum whether this member has a leader, or
// is still the leader.
import { NO_MEMBER, type Clock } from '../../base/index.ts';
import type { ServerConfig } from '../../server-flags/index.ts';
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
  /**
   * When the last confirmation was requested. The time of its responses proves nothing, because
   * they may have been buffered while the process was paused.
   */
  private confirmedMs = -Infinity;

  constructor(deps: QuorumContactDeps) {
    this.deps = deps;
  }

  /**
   * Whether calls that require a leader must fail. During an ordinary election, they wait instead.
   */
  get isLeaderless(): boolean {
    const { replica, config } = this.deps;
    return replica.leader === NO_MEMBER && this.silenceMs >= 2 * config.electionTimeoutMs;
  }

  /** Whether this member is known to be the leader without contacting a quorum. */
  get isConfirmedLeader(): boolean {
    const { replica, ticker, config } = this.deps;
    if (!replica.isLeader || ticker.wasPausedSince(this.confirmedMs)) return false;
    // Trust the last contact for only half an election timeout. A successor may already have been
    // elected, and it extends leases by only one election timeout.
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
