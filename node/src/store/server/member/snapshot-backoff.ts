// Spaces out snapshots to a follower that does not store them, as when its disk is full. Raft would
// send the next one after a heartbeat.
import type { Clock, MemberId } from '../../../foundation/base/index.ts';

const FIRST_DELAY_MS = 1000;
const MAX_DELAY_MS = 30_000;

export class SnapshotBackoff {
  private readonly clock: Pick<Clock, 'monotonicMs'>;
  private readonly failed = new Map<MemberId, { delayMs: number; untilMs: number }>();

  constructor(clock: Pick<Clock, 'monotonicMs'>) {
    this.clock = clock;
  }

  allows(to: MemberId): boolean {
    const nowMs = this.clock.monotonicMs();
    const last = this.failed.get(to);
    if (last === undefined) return true;
    // Raft has not asked for a while, so the follower was down, or needed no snapshot.
    if (nowMs - last.untilMs > MAX_DELAY_MS) this.failed.delete(to);
    return nowMs >= last.untilMs;
  }

  /** One failure is often a broken connection, so only the second causes a delay. */
  record(to: MemberId, isSent: boolean): void {
    if (isSent) return void this.failed.delete(to);
    const last = this.failed.get(to);
    const delayMs = last ? Math.min(Math.max(2 * last.delayMs, FIRST_DELAY_MS), MAX_DELAY_MS) : 0;
    this.failed.set(to, { delayMs, untilMs: this.clock.monotonicMs() + delayMs });
  }
}
