// Tracks which members cannot vote or are impaired, and since when, from the leader's point of
// view.
import type { World } from '../../base/index.ts';
import type { PeerClient } from '../peer-client.ts';
import type { Pods } from '../pods.ts';
import type { Member } from '../../server/index.ts';

/** A member that lags further behind cannot contribute to quorum until it catches up. */
const MAX_LAG_ENTRIES = 1_000;

export interface AvailabilityDeps {
  readonly world: Pick<World, 'clock'>;
  readonly pods: Pods;
  readonly client: Pick<PeerClient, 'appliedIndex'>;
}

type Leader = Pick<Member, 'membership' | 'progress' | 'raft' | 'replica'>;

export class UnavailableMembers {
  private readonly deps: AvailabilityDeps;
  private readonly sinceMs = new Map<number, number>();

  constructor(deps: AvailabilityDeps) {
    this.deps = deps;
  }

  get hasAny(): boolean {
    return this.sinceMs.size > 0;
  }

  get names(): string[] {
    return [...this.sinceMs.keys()].map((ordinal) => this.deps.pods.nameOf(ordinal));
  }

  /** How long the member has been unavailable, or undefined if it is available. */
  timeOf(ordinal: number): number | undefined {
    const sinceMs = this.sinceMs.get(ordinal);
    return sinceMs === undefined ? undefined : this.deps.world.clock.monotonicMs() - sinceMs;
  }

  /**
   * `leader` is undefined if this member is not the leader, in which case availability is unknown.
   */
  async update(leader: Leader | undefined, replicas: number): Promise<void> {
    if (leader === undefined) return this.sinceMs.clear();
    const nowMs = this.deps.world.clock.monotonicMs();
    for (const ordinal of this.sinceMs.keys())
      if (ordinal >= replicas) this.sinceMs.delete(ordinal);
    for (let ordinal = 0; ordinal < replicas; ordinal++) {
      if (!this.isVoting(leader, ordinal)) {
        if (!this.sinceMs.has(ordinal)) this.sinceMs.set(ordinal, nowMs);
      } else if (this.sinceMs.has(ordinal) && (await this.isCaughtUp(leader, ordinal))) {
        this.sinceMs.delete(ordinal);
      }
    }
  }

  private isVoting(leader: Leader, ordinal: number): boolean {
    return leader.membership
      .voters()
      .some(
        (voter) => this.deps.pods.ordinalOf(voter) === ordinal && leader.progress.isSound(voter.id),
      );
  }

  private async isCaughtUp(leader: Leader, ordinal: number): Promise<boolean> {
    const { pods, client } = this.deps;
    if (ordinal === pods.ordinal) return true;
    const id = leader.membership.voters().find((one) => pods.ordinalOf(one) === ordinal)?.id;
    const storedIndex = (id !== undefined && leader.replica.progressOf(id)?.match) || 0;
    // For etcd, what it has stored must do, and that is enough for it to count toward a quorum.
    const index = await client.appliedIndex(ordinal).then(
      (appliedIndex) => appliedIndex ?? storedIndex,
      () => -Infinity,
    );
    return index + MAX_LAG_ENTRIES >= leader.raft().commitIndex;
  }
}
