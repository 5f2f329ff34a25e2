// Runs alongside a primary that uses the standby settings. It decides when a starting member may
// serve, and ends the role: after a replacement, an undone step-down, or a drill.
import {
  backoffDelayMs,
  messageOf,
  pause,
  waitAtMost,
  type PromotionMark,
  type StepDown,
} from '../../foundation/base/index.ts';
import { isDrill, type StandbyState } from '../standby-state/index.ts';
import { Promotions, announce, isOwn, supersedingOf } from '../backup/archive/promotions.ts';
import { ownerText } from '../backup/owner.ts';
import type { StandbySource } from './follower.ts';
import type { Primary, PrimaryFacts } from './primary.ts';
import { asStandby, isForcedDue, withRequestUsed, type StandbySettings } from './role.ts';
import type { ClusterSite } from './site.ts';
import { refusalOf, successorAt } from './successor.ts';

const POLL_MS = 2_000;
/** How often the source's destination is listed while nothing is written. */
const IDLE_CHECK_MS = 10_000;
/** A member that may start unchecked still waits this long for the check. */
const START_CHECK_MS = 1_000;
/** How long a replaced cluster waits for its archiver, so that its timeline has its last writes. */
const LAST_UPLOAD_MS = 10_000;
const LAST_UPLOAD_POLL_MS = 200;
/** A standby needs no permission to write to its source, so that write may never succeed. */
const LONGEST_ANNOUNCE_PAUSE_MS = 10 * 60_000;
const CHECKING = 'look for a promotion of standby.from';

export class PrimaryWatch {
  /** Why a request of the operator is refused, or ''. */
  refusal = '';
  private readonly site: ClusterSite;
  private readonly primary: Primary;
  private readonly promotions = new Promotions();
  /** What this member has read at the source's destination since it started. */
  private finding: 'nothing' | 'replaced' | 'cleared' = 'nothing';
  private readonly cleared = Promise.withResolvers<void>();
  private isWaived = false;
  private isChecking = false;
  private checked = { atMs: -Infinity, revision: 0 };
  private announcing = { failures: 0, dueMs: -Infinity };
  private readonly logged = new Map<string, string>();

  constructor(site: ClusterSite, primary: Primary) {
    this.site = site;
    this.primary = primary;
  }

  /** Resolves with true when the member must stop because the role has changed. */
  async run(stopped: AbortSignal): Promise<boolean> {
    while (!stopped.aborted) {
      // Not awaited: the source's destination may be lost.
      if (!this.isChecking) void this.checkSource();
      if (await this.logging('read the role of the cluster', () => this.checkRole())) return true;
      await this.sleep(stopped);
    }
    return false;
  }

  /**
   * The start check. Resolves when the member may serve, or on abort. It needs `run`.
   * @param onWaiting called repeatedly with the reason
   */
  async untilCleared(stopped: AbortSignal, onWaiting: (reason: string) => void): Promise<void> {
    while (!stopped.aborted) {
      await waitAtMost(this.site.world.clock, START_CHECK_MS, this.cleared.promise);
      if (this.finding === 'replaced') continue;
      if (this.finding === 'cleared' || this.isWaived || (await this.primary.isServing())) return;
      onWaiting(
        `it is unknown whether the cluster in standby.from has replaced this one: ${this.logged.get(CHECKING) ?? 'its destination has not responded'}. Restore access to that destination. If the other cluster was not promoted, set standby.promote: forced here to start without the check`,
      );
    }
  }

  private async sleep(stopped: AbortSignal): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<unknown>();
    stopped.addEventListener('abort', resolve);
    if (!stopped.aborted) await waitAtMost(this.site.world.clock, POLL_MS, promise);
    stopped.removeEventListener('abort', resolve);
  }

  private clear(): void {
    this.finding = 'cleared';
    this.cleared.resolve();
  }

  private async checkRole(): Promise<boolean> {
    const { site } = this;
    const [state, settings] = await Promise.all([site.read(), site.settings()]);
    if (state.role === 'standby') return true;
    if (isDrill(state)) return settings.promote !== 'detached' && this.endDrill();
    const isDue = isForcedDue(state, settings);
    this.isWaived = isDue || state.isStartCheckWaived === true;
    const { stepDown, isLeader = false } = (await this.primary.facts()) ?? {};
    if (stepDown === undefined || settings.promote !== 'forced') this.refusal = '';
    else if (this.mayUndo(stepDown, settings) && isDue) return this.undo(stepDown, settings);
    // A follower may not have applied the step-down yet.
    if (!isLeader && settings.promote === 'forced') return false;
    const change = (newest: StandbyState) => this.withStartCheckRecorded(newest, settings);
    if (change(state)) await site.update(change);
    return false;
  }

  /** Also marks a forced promotion as used, because on a primary it only waives the check. */
  private withStartCheckRecorded(state: StandbyState, settings: StandbySettings) {
    if (state.role !== 'primary') return undefined;
    const wasWaived = state.isStartCheckWaived === true;
    const hasRead = this.checked.atMs > -Infinity || this.site.source === undefined;
    const isWaived = !hasRead && (wasWaived || isForcedDue(state, settings));
    const used = withRequestUsed(state, settings);
    if (isWaived === wasWaived) return used;
    return { ...(used ?? state), isStartCheckWaived: isWaived || undefined };
  }

  private mayUndo(stepDown: StepDown, { discardSuccessor }: StandbySettings): boolean {
    const successor = successorAt(stepDown, 0);
    const refusal =
      successor.reference === discardSuccessor
        ? ''
        : `the cluster is not promoted: ${refusalOf(successor)}`;
    if (refusal !== '' && refusal !== this.refusal) this.site.announce('PromotionRefused', refusal);
    this.refusal = refusal;
    return refusal === '';
  }

  private async undo(stepDown: StepDown, settings: StandbySettings): Promise<boolean> {
    // The database must have the entry, because it becomes the copy.
    await this.primary.stepDown({ name: stepDown.successor, id: stepDown.successorId });
    const written = await this.site.update((newest) =>
      newest.role === 'primary' && isForcedDue(newest, settings)
        ? asStandby(newest, settings, { isPromotingItself: true })
        : undefined,
    );
    return written !== undefined;
  }

  /** A forced promotion that ends the drill stays due. */
  private async endDrill(): Promise<boolean> {
    const written = await this.site.update((newest) =>
      isDrill(newest) ? { ...newest, role: 'standby', promotion: undefined } : undefined,
    );
    if (written === undefined) return false;
    this.site.announce('BecameStandby', 'the drill has ended; its data is set aside');
    return true;
  }

  private async checkSource(): Promise<void> {
    this.isChecking = true;
    await this.logging(CHECKING, () => this.yieldIfReplaced());
    this.isChecking = false;
  }

  private async yieldIfReplaced(): Promise<void> {
    const { source, cluster, world } = this.site;
    if (source === undefined) return this.clear();
    const facts = await this.primary.facts();
    if (facts === undefined) return;
    const own = isOwn(facts.promotion, facts) ? facts.promotion : undefined;
    if (own?.kind === 'detached') return this.clear();
    // It serves no client, but must report its state.
    if (facts.stepDown !== undefined) this.clear();
    if (!this.isCheckDue(facts)) return;
    const atMs = world.clock.monotonicMs();
    const found = await this.promotions.list(source.destination);
    const newer = supersedingOf(found, { ...facts, name: cluster });
    if (newer !== undefined) await this.yieldTo(newer, source);
    else this.clear();
    this.checked = { atMs, revision: facts.revision };
    const isDue = facts.isLeader && own !== undefined && isSource(source, own.source);
    if (isDue && !found.some(({ id }) => id === own.id)) await this.tellSource(source, own);
  }

  /** Listings are billed, so the leader checks for all members, and less often while idle. */
  private isCheckDue({ isLeader, hasLeader, revision, stepDown }: PrimaryFacts): boolean {
    if (this.finding !== 'cleared') return true;
    if (hasLeader && !isLeader) return false;
    const isIdle = this.site.world.clock.monotonicMs() < this.checked.atMs + IDLE_CHECK_MS;
    return !isIdle || revision !== this.checked.revision || stepDown !== undefined;
  }

  private async yieldTo(newer: PromotionMark, source: StandbySource): Promise<void> {
    const { site, primary } = this;
    const { clock } = site.world;
    if (this.finding === 'nothing') this.finding = 'replaced';
    const deadlineMs = clock.monotonicMs() + LAST_UPLOAD_MS;
    const steppedDown = primary.stepDown({ name: newer.cluster, id: newer.installation }).then(
      () => this.clear(),
      () => {},
    );
    // Without a quorum it acknowledges nothing anyway.
    await waitAtMost(clock, LAST_UPLOAD_MS, steppedDown);
    if (!isSource(source, newer.cluster)) return;
    do await pause(clock, LAST_UPLOAD_POLL_MS);
    while (clock.monotonicMs() < deadlineMs && !(await primary.isArchived().catch(() => false)));
    const settings = await site.settings();
    const { epoch, installation: id, clusterId } = newer;
    const followed = id === undefined ? undefined : { installation: { id, epoch }, clusterId };
    const written = await site.update((state) =>
      state.role === 'standby' || state.epoch >= epoch
        ? undefined
        : asStandby(state, settings, { epoch, followed }),
    );
    if (written !== undefined)
      site.announce(
        'BecameStandby',
        `${newer.cluster} has replaced this cluster, which sets its data aside and follows it`,
      );
  }

  /** The former primary's archiver reads this, and makes it stop. */
  private async tellSource({ destination }: StandbySource, own: PromotionMark): Promise<void> {
    const nowMs = this.site.world.clock.monotonicMs();
    if (nowMs < this.announcing.dueMs) return;
    const { failures } = this.announcing;
    const dueMs = nowMs + backoffDelayMs(failures, POLL_MS, LONGEST_ANNOUNCE_PAUSE_MS);
    this.announcing = { failures: failures + 1, dueMs };
    await this.logging("announce the promotion at the source's destination", () =>
      announce(destination, own),
    );
  }

  /** Logs each failure once, because an outage can be long. */
  private async logging<T>(what: string, work: () => Promise<T>): Promise<T | undefined> {
    try {
      const result = await work();
      this.logged.delete(what);
      return result;
    } catch (error) {
      const reason = messageOf(error);
      if (this.logged.get(what) !== reason)
        this.site.logger.warn(`failed to ${what}; retrying`, { error: reason });
      this.logged.set(what, reason);
      return undefined;
    }
  }
}

const isSource = ({ owner }: StandbySource, name: string): boolean =>
  owner === undefined || ownerText(owner) === name;
