// Automatic compaction. Every member tracks which revision has left the retention window, so a new
// leader can continue at once. The leader compacts up to that revision.
import { EtcdError, type Timer } from '../../../foundation/base/index.ts';
import { CompactionRequest } from '../../../foundation/wire/gen/rpc.ts';
import type { Member } from '../member/member.ts';

interface CompactingMember extends Pick<Member, 'isLeader' | 'logger'> {
  readonly config: Pick<Member['config'], 'autoCompactionMode' | 'autoCompactionRetention'>;
  readonly store: Pick<Member['store'], 'revision' | 'compactRevision'>;
  readonly state: { readonly stepDown: Pick<Member['state']['stepDown'], 'current'> };
  readonly world: Pick<Member['world'], 'clock'>;
  propose(
    request: Parameters<Member['propose']>[0],
  ): Promise<{ readonly error?: Error | undefined }>;
}

const REVISION_TICK_MS = 5 * 60_000;
const HOUR_MS = 3_600_000;

export class AutoCompactor {
  private readonly member: CompactingMember;
  private readonly isPeriodic: boolean;
  /** Milliseconds in periodic mode, otherwise revisions. */
  private readonly retention: number;
  /** The minimum time between successful compactions. */
  private readonly pauseMs: number;
  private readonly tickMs: number;
  /** Revisions that are still retained, oldest first. */
  private readonly expiries: { readonly revision: number; readonly atMs: number }[] = [];
  private expiredRevision = 0;
  private pausedUntilMs = 0;
  /** Undefined unless running. */
  private timer: Timer | undefined;

  constructor(member: CompactingMember) {
    this.member = member;
    this.isPeriodic = member.config.autoCompactionMode === 'periodic';
    this.retention = member.config.autoCompactionRetention;
    this.pauseMs = this.isPeriodic ? Math.min(this.retention, HOUR_MS) : 0;
    this.tickMs = this.isPeriodic ? this.pauseMs / 10 : REVISION_TICK_MS;
  }

  start(): void {
    if (this.retention === 0) return;
    const { store, world } = this.member;
    const atMs = world.clock.monotonicMs() + this.retention;
    if (this.isPeriodic) this.expiries.push({ revision: store.revision, atMs });
    this.timer = world.clock.after(this.tickMs, () => void this.tick());
  }

  stop(): void {
    this.timer?.cancel();
    this.timer = undefined;
  }

  private async tick(): Promise<void> {
    const { isLeader, logger, store, world } = this.member;
    const nowMs = world.clock.monotonicMs();
    const revision = this.isPeriodic ? this.expire(nowMs) : store.revision - this.retention;
    if (isLeader && nowMs >= this.pausedUntilMs && revision > Math.max(store.compactRevision, 0)) {
      try {
        await this.compact(revision);
        this.pausedUntilMs = nowMs + this.pauseMs;
      } catch (error) {
        if (this.timer !== undefined)
          logger.warn('could not compact expired history; will retry', { error: String(error) });
      }
    }
    this.timer &&= world.clock.after(this.tickMs, () => void this.tick());
  }

  /** Schedules the current revision's expiry. Returns the newest expired revision, or 0. */
  private expire(nowMs: number): number {
    const { expiries } = this;
    // Halfway between two ticks, so that timer jitter does not decide how much is retained.
    const atMs = nowMs + this.retention + this.tickMs / 2;
    expiries.push({ revision: this.member.store.revision, atMs });
    while (expiries[0]!.atMs <= nowMs) this.expiredRevision = expiries.shift()!.revision;
    return this.expiredRevision;
  }

  private async compact(revision: number): Promise<void> {
    const { member } = this;
    if (member.state.stepDown.current !== undefined) return;
    const { error } = await member.propose({ compaction: CompactionRequest.create({ revision }) });
    if (error === undefined) member.logger.info('compacted expired history', { revision });
    // A client may have compacted further in the meantime.
    else if (!(error instanceof EtcdError && error.code === 'Compacted')) throw error;
  }
}
