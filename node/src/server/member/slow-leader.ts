// A leader with a slow disk needs one more follower for each commit, so it hands over to a faster one.
//
// A follower acknowledges a new entry only after its own sync. Doing so in a fraction of the time that
// the leader's syncs take proves a faster disk. When all disks are slow or busy, none does.
import { formatId, type Clock, type Logger, type MemberId } from '../../base/index.ts';
import type { Replica } from '../../raft/index.ts';
import type { DiskMonitor } from './disk-monitor.ts';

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
  private seenIndex = 0;
  private racedSync = 0;
  private wins = 0;
  private notBeforeMs = -Infinity;

  constructor(deps: SlowLeaderDeps) {
    this.deps = deps;
  }

  /** Call whenever the log may have grown. It times one new entry for each slow sync. */
  observe(): void {
    const { clock, disk, replica } = this.deps;
    const index = replica.log.lastIndex;
    if (index === this.seenIndex) return;
    this.seenIndex = index;
    if (!disk.isSuspect || !replica.isLeader || this.racedSync === disk.slowSyncs) return;
    this.racedSync = disk.slowSyncs;
    // Checked, because a busy event loop delays this timer as much as it delays the sync.
    const deadlineMs = clock.monotonicMs() + disk.lastSlowMs / MIN_SPEEDUP;
    clock.after(disk.lastSlowMs / (MIN_SPEEDUP + 1), () => {
      const winner = [...replica.status.voters].find((id) => replica.matchOf(id) >= index);
      const isLate = replica.log.durable >= index || clock.monotonicMs() > deadlineMs;
      if (winner === undefined || isLate) this.wins = 0;
      else if (++this.wins >= MIN_WINS && this.mayTransfer()) void this.transfer(winner);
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
      logger.warn('failed to transfer leadership', { ...fields, error: String(error) });
      this.notBeforeMs = -Infinity;
    }
  }
}
