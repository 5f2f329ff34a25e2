// Detects that this member receives no entries although the cluster has committed more. Heartbeats
// do not show that, because they carry only a commit index that the follower is known to have. A
// read index does, from a leader of any version, so a follower requests one periodically.
import { NO_MEMBER } from '../../../foundation/base/index.ts';
import type { Replica } from '../../raft/index.ts';

/** Longer than the router takes to find another path. */
const STUCK_ELECTIONS = 2;
const POLL_ELECTIONS = 2;
const RETRY_TICKS = 3;
/** A leader without a quorum steps down sooner. */
const UNHEARD_ELECTIONS = 3;
/** One byte longer than the contexts of clients' reads, so that it matches none of them. */
const CONTEXT_BYTES = 9;

export class Lag {
  private readonly replica: Replica;
  private readonly electionTicks: number;
  private readonly nextId: () => bigint;
  /** The highest commit index that a leader has confirmed. */
  private clusterCommit = 0;
  private ownCommit = 0;
  private leader = NO_MEMBER;
  /** Since the leader last responded, or became the leader. */
  private ageTicks = 0;
  private stuckTicks = 0;
  /** A member that was stuck is behind until it has applied this index. */
  private target = 0;

  constructor(replica: Replica, electionTicks: number, nextId: () => bigint) {
    this.replica = replica;
    this.electionTicks = electionTicks;
    this.nextId = nextId;
  }

  /** Whether the cluster has committed entries that this member has not, however briefly. */
  get lacksCommits(): boolean {
    return this.replica.log.committed < this.clusterCommit;
  }

  get isBehind(): boolean {
    return this.replica.log.applied < this.target;
  }

  /** Whether the leader's heartbeats arrive, but it has not responded to any request. */
  get isUnheard(): boolean {
    return this.ageTicks >= (POLL_ELECTIONS + UNHEARD_ELECTIONS) * this.electionTicks;
  }

  onReadIndex(index: number): void {
    this.clusterCommit = Math.max(this.clusterCommit, index);
    this.ageTicks = 0;
  }

  /** Returns true if the replica has a request to send. */
  tick(delayTicks = 0): boolean {
    const { replica, electionTicks } = this;
    const hasMoved = replica.log.committed !== this.ownCommit;
    this.ownCommit = replica.log.committed;
    // One large entry can occupy a slow link for seconds.
    if (replica.isInTransit && !hasMoved) return false;
    this.stuckTicks = this.lacksCommits && !hasMoved ? this.stuckTicks + 1 : 0;
    if (this.stuckTicks - delayTicks >= STUCK_ELECTIONS * electionTicks)
      this.target = this.clusterCommit;
    const follows =
      replica.leader === this.leader && this.leader !== NO_MEMBER && !replica.isLeader;
    this.leader = replica.leader;
    this.ageTicks = follows ? this.ageTicks + 1 : 0;
    const overdueTicks = this.ageTicks - POLL_ELECTIONS * electionTicks;
    if (overdueTicks < 0 || overdueTicks % RETRY_TICKS !== 0) return false;
    const context = new Uint8Array(CONTEXT_BYTES);
    new DataView(context.buffer).setBigUint64(0, this.nextId());
    replica.read(context);
    return true;
  }
}
