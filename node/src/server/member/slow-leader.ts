// A leader with a slow disk needs one more follower for each commit, so it hands over to a faster one.
//
// The leader sends entries before it syncs them, and a follower acknowledges them only after its own
// sync. An acknowledgement that arrives long before the leader's sync finishes therefore proves a
// faster disk. When all disks are slow, or all are busy with the same load, there is none.
import { formatId, type Clock, type Logger, type MemberId, type Timer } from '../../base/index.ts';
import type { Replica } from '../../raft/index.ts';
import { SLOW_SYNC_MS, type DiskMonitor } from './disk-monitor.ts';

/**
 * How many times faster a follower must be, and in how many consecutive syncs. It need not be the
 * same follower, because deferred replication sends each batch to only some of them at once.
 */
const MIN_SPEEDUP = 3;
const MIN_WINS = 3;
/** Limits flapping if leadership itself is what slows a disk down. */
const COOLDOWN_MS = 60_000;

export interface SlowLeaderDeps {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly replica: Replica;
  readonly disk: DiskMonitor;
  /** Resolves when `target` is the leader. */
  readonly transferTo: (target: MemberId) => Promise<void>;
}

export class SlowLeader {
  transfers = 0;
  private readonly deps: SlowLeaderDeps;
  private lastSyncMs = 0;
  private timer: Timer | undefined;
  /** The follower that had acknowledged the current write when the timer fired. */
  private early: { readonly id: MemberId; readonly afterMs: number } | undefined;
  private wins = 0;
  private notBeforeMs = -Infinity;

  constructor(deps: SlowLeaderDeps) {
    this.deps = deps;
  }

  /** @param lastIndex of the entries being synced; 0 if there are none */
  syncStarted(lastIndex: number): void {
    const { disk, replica } = this.deps;
    disk.syncStarted();
    if (disk.isSuspect && lastIndex > 0 && replica.isLeader) this.startRace(lastIndex);
  }

  syncFinished(): void {
    const tookMs = this.deps.disk.syncFinished();
    if (tookMs >= SLOW_SYNC_MS) this.lastSyncMs = tookMs;
    if (this.timer === undefined) return;
    const { early } = this;
    this.timer.cancel();
    this.timer = this.early = undefined;
    if (early === undefined || tookMs < Math.max(SLOW_SYNC_MS, early.afterMs * MIN_SPEEDUP)) {
      this.wins = 0;
      return;
    }
    if (++this.wins >= MIN_WINS && this.mayTransfer()) void this.transfer(early.id);
  }

  private startRace(lastIndex: number): void {
    const { clock, replica } = this.deps;
    const startedMs = clock.monotonicMs();
    this.timer = clock.after(this.lastSyncMs / (MIN_SPEEDUP + 1), () => {
      const id = [...replica.status.voters].find((one) => replica.matchOf(one) >= lastIndex);
      // Measured, because a busy event loop delays this timer as much as it delays the sync.
      if (id !== undefined) this.early = { id, afterMs: clock.monotonicMs() - startedMs };
    });
  }

  private mayTransfer(): boolean {
    const { clock, disk, replica } = this.deps;
    // Sending a snapshot loads the disk, and each new leader would have to start it again.
    if (!disk.isSlow || !replica.isLeader || replica.isTransferring) return false;
    return clock.monotonicMs() >= this.notBeforeMs;
  }

  private async transfer(target: MemberId): Promise<void> {
    const { clock, logger, transferTo } = this.deps;
    const fields = { 'transferee-member-id': formatId(target) };
    logger.warn('transferring leadership to a member with a faster disk', fields);
    this.wins = 0;
    this.notBeforeMs = Infinity;
    try {
      await transferTo(target);
      this.transfers++;
      this.notBeforeMs = clock.monotonicMs() + COOLDOWN_MS;
    } catch (error) {
      logger.warn('leadership transfer failed', { ...fields, error: String(error) });
      this.notBeforeMs = -Infinity;
    }
  }
}
