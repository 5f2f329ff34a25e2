// Transfers leadership away from a leader whose disk is slow or stalled, because such a leader
// needs one more follower for each commit. The leader replicates an entry while it syncs it. If
// entries are repeatedly committed in a fraction of the time that its own syncs take, the other
// members form a faster quorum. If all disks are slow or busy, they do not, and leadership stays.
import { formatId, type Clock, type MemberId } from '../../../foundation/base/index.ts';
import type { Replica } from '../../raft/index.ts';
import { STALL_MS, type DiskMonitor } from './disk-monitor.ts';
import type { MemberDeps } from './member-deps.ts';
import type { ReplicaDriver } from './replica-driver.ts';

/** How many times faster than the leader's sync each of the last commits must have been. */
const MIN_SPEEDUP = 3;
const TIMED_COMMITS = 16;
/** A sync that has taken this many election timeouts shows a slow disk, even as the first one. */
const SLOW_ELECTIONS = 3;
/** Limits flapping if leadership itself is what slows a disk down. */
const COOLDOWN_MS = 60_000;

interface SlowLeaderDeps extends Pick<MemberDeps, 'config' | 'world' | 'logger' | 'state'> {
  readonly replica: Replica;
  readonly disk: DiskMonitor;
  readonly leadership: { successors(): MemberId[] };
  /** Resolves when `target` is the leader. */
  moveLeader(target: MemberId): Promise<void>;
}

export class SlowLeader {
  transfers = 0;
  private readonly deps: SlowLeaderDeps;
  private readonly driver: ReplicaDriver;
  private readonly clock: Clock;
  /** The durations of the last timed commits, oldest first. */
  private readonly commitsMs: number[] = [];
  private timed: { readonly index: number; readonly sinceMs: number } | undefined;
  private isTransferring = false;
  private lastTransferMs: number | undefined;

  constructor(deps: SlowLeaderDeps, driver: ReplicaDriver) {
    this.deps = deps;
    this.driver = driver;
    this.clock = deps.world.clock;
  }

  /** Call whenever the log or its commit index may have moved. It times one entry at a time. */
  observe(): void {
    const { replica } = this.deps;
    const { committed, lastIndex } = replica.log;
    const { clock, commitsMs, timed } = this;
    if (!replica.isLeader) {
      this.timed = undefined;
      return;
    }
    if (timed !== undefined && committed >= timed.index) {
      if (commitsMs.push(clock.monotonicMs() - timed.sinceMs) > TIMED_COMMITS) commitsMs.shift();
      this.timed = undefined;
    }
    if (committed < lastIndex) this.timed ??= { index: lastIndex, sinceMs: clock.monotonicMs() };
  }

  tick(): void {
    const { replica } = this.deps;
    if (!replica.isLeader || this.isTransferring) return;
    if (!this.isLogBehindQuorum && !this.isOnlyDatabaseStalled) return;
    const target = this.chooseTarget();
    if (target !== undefined) void this.transfer(target);
  }

  /** A transfer is pointless unless another voter has every committed entry. */
  private chooseTarget(): MemberId | undefined {
    const { replica, leadership } = this.deps;
    const successors = leadership.successors();
    const isCurrent = (id: MemberId): boolean => replica.matchOf(id) >= replica.log.committed;
    return successors.some(isCurrent) ? successors[0] : undefined;
  }

  private get isLogBehindQuorum(): boolean {
    const { committed, durable } = this.deps.replica.log;
    // Only a commit without this member's disk shows that the others can elect a leader.
    return committed > durable && this.isWorthTransferring && this.isQuorumFaster;
  }

  /**
   * With `--wal-dir`, the database's disk can stall while the log's works. Such a leader commits
   * entries, but soon stops applying them, and cannot send snapshots.
   */
  private get isOnlyDatabaseStalled(): boolean {
    const { disk, state, config } = this.deps;
    // A commit of the database takes two syncs.
    const isStalled = state.backend.commitAgeMs >= 2 * STALL_MS;
    return isStalled && disk.waitingMs < config.electionTimeoutMs && !this.isCoolingDown;
  }

  private get isCoolingDown(): boolean {
    const { lastTransferMs, clock } = this;
    return lastTransferMs !== undefined && clock.monotonicMs() - lastTransferMs < COOLDOWN_MS;
  }

  private get isWorthTransferring(): boolean {
    const { disk, replica, config } = this.deps;
    const isBlocked = replica.status.isBacklogFull || this.driver.isApplying;
    if (disk.isStalled || (isBlocked && disk.waitingMs >= config.electionTimeoutMs)) return true;
    // Sending a snapshot loads the disk, and each new leader would have to start it again.
    if (replica.isTransferring || this.isCoolingDown) return false;
    return disk.isSlow || disk.waitingMs >= SLOW_ELECTIONS * config.electionTimeoutMs;
  }

  private get isQuorumFaster(): boolean {
    const { clock } = this;
    const { disk } = this.deps;
    const pendingMs = this.timed === undefined ? [] : [clock.monotonicMs() - this.timed.sinceMs];
    const slowestMs = Math.max(...this.commitsMs, ...pendingMs);
    return MIN_SPEEDUP * slowestMs <= Math.max(disk.waitingMs, disk.lastSlowMs);
  }

  private async transfer(target: MemberId): Promise<void> {
    const { logger } = this.deps;
    const fields = { 'transferee-member-id': formatId(target) };
    logger.warn('transferring leadership to a member with a faster disk', fields);
    this.isTransferring = true;
    try {
      await this.deps.moveLeader(target);
      this.transfers++;
      this.lastTransferMs = this.clock.monotonicMs();
    } catch (error) {
      logger.warn('failed to transfer leadership', { ...fields, error: String(error) });
    } finally {
      this.isTransferring = false;
    }
  }
}
