// Decides from the time since the last contact with a quorum whether this member has a leader, or
// is still the leader.
import { NO_MEMBER, type Clock } from '../../../foundation/base/index.ts';
import type { ServerConfig } from '../../server-flags/index.ts';
import type { Replica } from '../../raft/index.ts';
import type { LinearizableReads } from './linearizable-read.ts';

export interface QuorumContactDeps {
  readonly config: ServerConfig;
  readonly clock: Clock;
  readonly replica: Replica;
  readonly reads: Pick<LinearizableReads, 'confirmLeader'>;
}

export class QuorumContact {
  private readonly deps: QuorumContactDeps;
  /**
   * When the last confirmation was requested. The time of its responses proves nothing, because
   * they may have been delayed by the network, or buffered while the process was paused.
   */
  private confirmedMs = -Infinity;
  private isRefreshing = false;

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

  /**
   * Whether this member is known to be the leader without contacting a quorum. While it is being
   * asked, it renews the confirmation early, so that a steady stream of renewals never waits.
   */
  get isConfirmedLeader(): boolean {
    const { replica, clock, config } = this.deps;
    if (!replica.isLeader) return false;
    if (replica.isSoleLeader) return true;
    const ageMs = clock.monotonicMs() - this.confirmedMs;
    // A successor may have been elected just after the request, and it extends leases by only one
    // election timeout.
    if (2 * ageMs >= config.electionTimeoutMs) return false;
    if (4 * ageMs >= config.electionTimeoutMs) this.refresh();
    return true;
  }

  /** Whether this member is the leader. It may have been replaced without noticing. */
  async confirmLeadership(): Promise<boolean> {
    const { replica } = this.deps;
    if (this.isConfirmedLeader) return true;
    if (replica.isLeader) await this.requestConfirmation();
    return replica.isLeader;
  }

  private refresh(): void {
    if (this.isRefreshing) return;
    this.isRefreshing = true;
    const finish = (): void => void (this.isRefreshing = false);
    // After a failure, the confirmation expires, and the next caller sees the error.
    this.requestConfirmation().then(finish, finish);
  }

  private async requestConfirmation(): Promise<void> {
    const { clock, reads } = this.deps;
    const requestedMs = clock.monotonicMs();
    await reads.confirmLeader();
    this.confirmedMs = Math.max(this.confirmedMs, requestedMs);
  }

  /** The time since a follower last heard from its leader, or a leader from a quorum. */
  private get silenceMs(): number {
    return this.deps.replica.silentTicks * this.deps.config.heartbeatIntervalMs;
  }
}
