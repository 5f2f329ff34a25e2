// Moves leadership to a preferred member, once the cluster has been calm for a while. Elections
// ignore the preference, so any member can lead during a failure. See
// docs/design/raft.md#preferred-leaders.
import { NO_MEMBER, formatId, type MemberId } from '../../../foundation/base/index.ts';
import type { Replica } from '../../raft/index.ts';
import type { MemberDeps } from './member-deps.ts';

/** Longer than the pause between two restarts of a rolling update. */
const CALM_MS = 60_000;
/** Each leader change extends all leases, so a target that keeps failing must not cause many. */
const COOLDOWN_MS = 15 * 60_000;

export interface PreferredLeaderDeps extends Pick<MemberDeps, 'config' | 'world' | 'logger'> {
  readonly replica: Replica;
  readonly disk: { readonly isSlow: boolean };
  readonly proposer: { readonly isSuspended: boolean };
  readonly progress: { isSound(id: MemberId): boolean; isDamaged(id: MemberId): boolean };
  readonly timekeeper: { hasUnrenewedLease(minTtlMs: number, maxTtlMs: number): boolean };
  readonly peers: { isPreferred(id: MemberId): boolean };
  /** Resolves when `target` is the leader. */
  moveLeader(target: MemberId): Promise<void>;
}

export class PreferredLeader {
  transfers = 0;
  /** Whether the member's pod runs in one of `placement.leaderZones`. */
  isInLeaderZone = false;
  private readonly deps: PreferredLeaderDeps;
  /**
   * For each preferred voter: how long this member has led, with all voters healthy. It is counted
   * in ticks, because a process that was paused has observed nothing.
   */
  private readonly calmMs = new Map<MemberId, number>();
  private firstAttemptMs: number | undefined;
  private nextAttemptMs = -Infinity;
  /** The current term, and for how long this member has seen a leader in it. */
  private tenure = { term: 0, durationMs: 0 };
  /** The longest finished tenure of any leader since the last attempt. */
  private longestTenureMs = 0;

  constructor(deps: PreferredLeaderDeps) {
    this.deps = deps;
  }

  /** Whether this member tells its peers that it is preferred. */
  get isAnnounced(): boolean {
    const { disk, progress, replica } = this.deps;
    return this.isPreferred && !disk.isSlow && !progress.isDamaged(replica.status.id);
  }

  /** Whether a peer is preferred, and can take over without first catching up. */
  isSuccessor(id: MemberId): boolean {
    const { peers, replica } = this.deps;
    return peers.isPreferred(id) && replica.matchOf(id) >= replica.log.committed;
  }

  /** Call once per heartbeat interval. */
  tick(): void {
    const { replica, proposer, world } = this.deps;
    this.countCalmTime();
    this.countTenure();
    if (this.calmMs.size === 0) return;
    // A snapshot or a restore would have to start again under a new leader.
    if (replica.isTransferring || proposer.isSuspended) return;
    const nowMs = world.clock.monotonicMs();
    if (nowMs < this.nextAttemptMs) return;
    for (const [id, calmMs] of this.calmMs) {
      if (calmMs < CALM_MS || !this.isSuccessor(id)) continue;
      if (this.keepsLeaseAlive(nowMs)) this.nextAttemptMs = nowMs + CALM_MS;
      else void this.transfer(id);
      return;
    }
  }

  /**
   * Whether repeated transfers keep a lease from expiring: they have gone on for its whole TTL, and
   * no leader has lasted that long since the last one. The next transfer then waits until the lease
   * is renewed or expires. No cooldown does that, because a target can fail at any interval.
   */
  private keepsLeaseAlive(nowMs: number): boolean {
    if (this.firstAttemptMs === undefined) return false;
    // A lease expires a little later than its TTL after a leader change.
    const minTtlMs = this.longestTenureMs - CALM_MS;
    return this.deps.timekeeper.hasUnrenewedLease(minTtlMs, nowMs - this.firstAttemptMs);
  }

  private countTenure(): void {
    const { replica, config } = this.deps;
    const { term } = replica.status;
    if (term !== this.tenure.term) {
      this.longestTenureMs = Math.max(this.longestTenureMs, this.tenure.durationMs);
      this.tenure = { term, durationMs: 0 };
    }
    if (replica.leader !== NO_MEMBER) this.tenure.durationMs += config.heartbeatIntervalMs;
  }

  private get isPreferred(): boolean {
    return this.deps.config.preferredLeader || this.isInLeaderZone;
  }

  private countCalmTime(): void {
    const { replica, peers, progress, config } = this.deps;
    const { calmMs } = this;
    // A preferred leader stays, so no combination of settings can pass leadership in a circle.
    const voters = replica.isLeader && !this.isPreferred ? [...replica.status.voters] : [];
    const preferred = voters.filter((id) => peers.isPreferred(id));
    const isCalm = preferred.length > 0 && voters.every((id) => progress.isSound(id));
    const targets = isCalm ? preferred : [];
    for (const id of calmMs.keys()) if (!targets.includes(id)) calmMs.delete(id);
    for (const id of targets) calmMs.set(id, (calmMs.get(id) ?? 0) + config.heartbeatIntervalMs);
  }

  private async transfer(target: MemberId): Promise<void> {
    const { logger, world } = this.deps;
    const fields = { 'transferee-member-id': formatId(target) };
    logger.info('transferring leadership to a preferred member', fields);
    const nowMs = world.clock.monotonicMs();
    this.firstAttemptMs ??= nowMs;
    this.nextAttemptMs = nowMs + COOLDOWN_MS;
    this.longestTenureMs = this.tenure.durationMs = 0;
    try {
      await this.deps.moveLeader(target);
      this.transfers++;
    } catch (error) {
      logger.warn('failed to transfer leadership', { ...fields, error: String(error) });
    }
  }
}
