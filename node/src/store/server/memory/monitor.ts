// Logs when a member starts and stops rejecting writes for lack of memory, and protects it from
// writes that other members accept.
import { atNextPeriod, type Timer } from '../../../foundation/base/index.ts';
import type { Member } from '../member/member.ts';
import { raiseNoSpace } from '../member/no-space.ts';

const INTERVAL_MS = 1000;
/**
 * This member rejects all puts at a usage of 1, so growth to this level comes from members with
 * more memory.
 */
const ALARM_USAGE = 1.05;
/** A full member still accepts a few writes so that compaction can proceed. */
const TOLERATED_ADDITIONS = 100;
/** Rejections start slightly below 1, because in-flight requests count too. */
const LOW_USAGE = 0.98;
const RECOVERED_USAGE = 0.95;

export class MemoryMonitor {
  private readonly member: Member;
  private timer: Timer | undefined;
  private isLow = false;
  /**
   * The count of puts and lease grants when the member last had enough memory. A snapshot from the
   * leader resets the count.
   */
  private additions: number;

  constructor(member: Member) {
    this.member = member;
    this.additions = this.countAdditions();
  }

  start(): void {
    // The simulation has no memory limits.
    if (this.member.world.memory !== undefined) this.check();
  }

  stop(): void {
    this.timer?.cancel();
  }

  private check(): void {
    this.report();
    this.stopGrowth();
    this.timer = atNextPeriod(this.member.world.clock, INTERVAL_MS, () => this.check());
  }

  private report(): void {
    const { logger, memory, store, leases } = this.member;
    const usage = memory.budget.newKeyUsage(0);
    const isLow = usage >= (this.isLow ? RECOVERED_USAGE : LOW_USAGE);
    if (isLow === this.isLow) return;
    this.isLow = isLow;
    const fields = {
      'usage-percent': Math.round(100 * usage),
      'heap-limit-bytes': memory.budget.limits.heapBytes,
      'memory-limit-bytes': memory.budget.limits.totalBytes,
      keys: store.indexCounts.size,
      revisions: store.indexCounts.revisions,
      leases: leases.leaseCount,
    };
    if (!isLow) logger.info('memory is no longer low; new keys are accepted', fields);
    else
      logger.warn(
        'memory is low; writes that add keys or leases are rejected at 100 percent. Delete keys and compact the history, or give the members more memory',
        fields,
      );
  }

  /** NOSPACE is the only signal that stops writes on all members, regardless of their version. */
  private stopGrowth(): void {
    const { member } = this;
    const additions = this.countAdditions();
    const isFull = member.memory.budget.writeUsage >= ALARM_USAGE;
    if (isFull && additions >= this.additions && additions <= this.additions + TOLERATED_ADDITIONS)
      return;
    const hasGrown = additions > this.additions;
    this.additions = additions;
    if (!isFull || !hasGrown) return;
    if (member.membership.isLocalLearner || member.membership.list().length === 1) return;
    void raiseNoSpace(member, member.state, 'memory');
  }

  private countAdditions(): number {
    const { store, timekeeper } = this.member;
    return store.totals.puts + timekeeper.totals.granted;
  }
}
