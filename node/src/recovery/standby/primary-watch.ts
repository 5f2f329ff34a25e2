// Runs alongside a serving cluster that uses the standby settings, and ends its role as the primary:
// when its source has replaced it, or when a forced promotion undoes its step-down.
import {
  backoffDelayMs,
  formatId,
  messageOf,
  pause,
  waitAtMost,
  type PromotionMark,
  type StandbyState,
} from '../../base/index.ts';
import { Promotions, announce, supersedingOf } from '../../backup/archive/promotions.ts';
import { ownerText } from '../../backup/owner.ts';
import {
  formerMembers,
  promotionIn,
  stepDownAsSuperseded,
  type Member,
} from '../../server/index.ts';
import { asStandby, isForcedDue, withRequestUsed } from './role.ts';
import type { Site } from './site.ts';

const POLL_MS = 2_000;
/** How long a replaced cluster waits for its archiver, so that its timeline has its last writes. */
const LAST_UPLOAD_MS = 10_000;
const LAST_UPLOAD_POLL_MS = 200;
/** A standby needs no permission to write to its source, so that write may never succeed. */
const LONGEST_ANNOUNCE_PAUSE_MS = 10 * 60_000;

export interface PrimaryFacts {
  readonly clusterId: string;
  readonly formerMembers: readonly string[];
  readonly promotion: PromotionMark | undefined;
  readonly hasSteppedDown: boolean;
  readonly isLeader: boolean;
}

/** The running member. */
export interface Primary {
  /** Undefined while no member responds. */
  facts(): Promise<PrimaryFacts | undefined>;
  /** Resolves once the member's database has the entry. */
  stepDown(successor: string): Promise<void>;
  isArchived(): Promise<boolean>;
}

/** For a member in this process. */
export function primaryOf(member: Member, isArchived: () => boolean): Primary {
  return {
    facts() {
      const meta = member.state.backend.bucket('meta');
      return Promise.resolve({
        clusterId: formatId(member.membership.clusterId),
        formerMembers: formerMembers(meta),
        promotion: promotionIn(meta),
        hasSteppedDown: member.state.stepDown.current !== undefined,
        isLeader: member.isLeader,
      });
    },
    stepDown: (successor) =>
      stepDownAsSuperseded(member, successor).then(() => member.commitBackend()),
    isArchived: () => Promise.resolve(isArchived()),
  };
}

export class PrimaryWatch {
  private readonly site: Omit<Site, 'dataDir' | 'name' | 'beforeInstall'>;
  private readonly primary: Primary;
  private readonly promotions = new Promotions();
  private checking: Promise<void> | undefined;
  private announcing = { failures: 0, dueMs: -Infinity };
  private readonly logged = new Map<string, string>();

  constructor(site: PrimaryWatch['site'], primary: Primary) {
    this.site = site;
    this.primary = primary;
  }

  /** Resolves with true when the member must stop because the role has changed. */
  async run(stopped: AbortSignal): Promise<boolean> {
    while (!stopped.aborted) {
      // Not awaited: the source's destination may be lost.
      void this.checkSource();
      if (await this.logging('read the role of the cluster', () => this.checkRole())) return true;
      await this.sleep(stopped);
    }
    return false;
  }

  private async sleep(stopped: AbortSignal): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<unknown>();
    stopped.addEventListener('abort', resolve);
    if (!stopped.aborted) await waitAtMost(this.site.world.clock, POLL_MS, promise);
    stopped.removeEventListener('abort', resolve);
  }

  /** Never rejects. */
  checkSource(): Promise<void> {
    const check = () =>
      this.logging('look for a promotion of standby.from', () => this.yieldIfReplaced());
    return (this.checking ??= check().then(() => void (this.checking = undefined)));
  }

  private async checkRole(): Promise<boolean> {
    const { site, primary } = this;
    const [state, settings] = await Promise.all([site.read(), site.settings()]);
    if (state.role === 'standby') return true;
    const { hasSteppedDown = false, isLeader = false } = (await primary.facts()) ?? {};
    if (hasSteppedDown && isForcedDue(state, settings)) {
      await primary.stepDown(site.cluster);
      const change = { epoch: state.epoch, isPromotingItself: true };
      const written = await site.update((newest) =>
        newest.role === 'primary' && isForcedDue(newest, settings)
          ? asStandby(newest, settings, change)
          : undefined,
      );
      return written !== undefined;
    }
    // A follower may not have applied the step-down yet.
    if ((isLeader || settings.promote !== 'forced') && withRequestUsed(state, settings))
      await site.update((newest) =>
        newest.role === 'primary' ? withRequestUsed(newest, settings) : undefined,
      );
    return false;
  }

  private async yieldIfReplaced(): Promise<void> {
    const { site, primary } = this;
    const { source, cluster } = site;
    if (source === undefined) return;
    const found = await this.promotions.list(source.destination);
    const facts = await primary.facts();
    if (facts === undefined) return;
    const own = facts.promotion;
    const lineal = { ...facts, name: cluster, epoch: own?.epoch ?? 0 };
    const newer = supersedingOf(found, lineal);
    const isSource = (name: string) =>
      source.owner === undefined || ownerText(source.owner) === name;
    if (newer !== undefined && isSource(newer.cluster)) return this.yieldTo(newer);
    const isDue = facts.isLeader && own?.clusterId === facts.clusterId && isSource(own.source);
    if (isDue && !found.some(({ id }) => id === own.id)) await this.tellSource(own);
  }

  private async yieldTo(newer: PromotionMark): Promise<void> {
    const { site, primary } = this;
    const { clock } = site.world;
    const isPast = ({ role, epoch }: StandbyState) => role === 'standby' || epoch >= newer.epoch;
    // The cluster stops even if its state cannot be read.
    if (await site.read().then(isPast, () => false)) return;
    const deadlineMs = clock.monotonicMs() + LAST_UPLOAD_MS;
    // Without a quorum it acknowledges nothing anyway.
    await waitAtMost(
      clock,
      LAST_UPLOAD_MS,
      primary.stepDown(newer.cluster).catch(() => {}),
    );
    do await pause(clock, LAST_UPLOAD_POLL_MS);
    while (clock.monotonicMs() < deadlineMs && !(await primary.isArchived().catch(() => false)));
    const settings = await site.settings();
    const change = { epoch: newer.epoch, isPromotingItself: false };
    const written = await site.update((state) =>
      isPast(state) ? undefined : asStandby(state, settings, change),
    );
    if (written !== undefined)
      site.announce(
        'BecameStandby',
        `${newer.cluster} has replaced this cluster, which sets its data aside and follows it`,
      );
  }

  /** The former primary's archiver reads this, and makes it stop. */
  private async tellSource(promotion: PromotionMark): Promise<void> {
    const { source, world } = this.site;
    const nowMs = world.clock.monotonicMs();
    if (source === undefined || nowMs < this.announcing.dueMs) return;
    const { failures } = this.announcing;
    const dueMs = nowMs + backoffDelayMs(failures, POLL_MS, LONGEST_ANNOUNCE_PAUSE_MS);
    this.announcing = { failures: failures + 1, dueMs };
    await this.logging("announce the promotion at the source's destination", () =>
      announce(source.destination, promotion),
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
