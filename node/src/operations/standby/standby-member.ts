// A member while its cluster is a standby. One loop follows the source. The other reads the
// cluster's state, and offers the copy for a promotion. Neither waits for the other's outages.
import { NO_PROGRESS, type StandbyProgress } from '../../foundation/wire/standby-progress.ts';
import { hexFromBytes, messageOf, waitAtMost } from '../../foundation/base/index.ts';
import { promotionSummary, type CopyPosition, type StandbyState } from '../standby-state/index.ts';
import { followedBy } from './choose-base.ts';
import { Copy, setAside } from './copy.ts';
import { Follower } from './follower.ts';
import { adoptOwnData, installCopy, positionOfOwnData } from './install.ts';
import { nextStep, requestOf, type Phase, type Propose } from './next-step.ts';
import { OwnDestination } from './own-destination.ts';
import {
  promoted,
  withCandidate,
  withRequestUsed,
  type Request,
  type StandbySettings,
} from './role.ts';
import type { Site } from './site.ts';
import { verdictOn, type Verdict } from './verdict.ts';

const POLL_MS = 1_000;
/** While a promotion is requested, and while members are agreeing on it. */
const ALERT_POLL_MS = 400;
const AGREEMENT_POLL_MS = 100;
/** A forced promotion waits this long for a destination that does not respond. */
const FORCED_SILENCE_MS = 3_000;

export class StandbyMember {
  private readonly site: Site;
  private readonly ownDestination: OwnDestination;
  private follower: Follower | undefined;
  /** The copy of a cluster that promotes itself. */
  private ownData: Copy | undefined;
  private phase: Phase = { kind: 'starting' };
  private following: Promise<void> | undefined;
  private wakeFollower = Promise.withResolvers<void>();
  private wakeControl = Promise.withResolvers<void>();
  private request: Request | undefined;
  private discardSuccessor = '';
  private promotedAt: string | undefined;
  /** What this member has last recorded as the cluster's source. */
  private recordedSource: string | undefined;
  /** Another member's position, which this one has tried to reach. */
  private chased: CopyPosition | undefined;
  private problem = '';

  constructor(site: Site) {
    this.site = site;
    this.ownDestination = new OwnDestination(site);
  }

  get progress(): StandbyProgress {
    const progress = this.follower?.progress ?? NO_PROGRESS;
    const { problem, token } = this.verdict;
    return { ...progress, token, problem: progress.problem || problem || this.problem };
  }

  private get verdict(): Verdict {
    const { site, follower, ownDestination, request, discardSuccessor, promotedAt } = this;
    return verdictOn({
      own: { name: site.cluster, id: site.installationId() },
      request,
      discardSuccessor,
      promotedAt,
      ownDestination,
      held: follower?.held,
      progress: follower?.progress ?? NO_PROGRESS,
      stepProblem: follower?.problem ?? '',
      promotions: [...(follower?.announced ?? []), ...(ownDestination.promotions ?? [])],
    });
  }

  /** Resolves when the cluster is a primary and this member's disk is ready for that, or on abort. */
  async run(stopped: AbortSignal): Promise<void> {
    const { world, logger } = this.site;
    const wake = (): void => this.wakeControl.resolve();
    stopped.addEventListener('abort', wake);
    while (!stopped.aborted) {
      this.wakeControl = Promise.withResolvers();
      try {
        const [state, settings] = await Promise.all([this.site.read(), this.site.settings()]);
        if (await this.control(state, settings)) break;
      } catch (error) {
        if (messageOf(error) !== this.problem)
          logger.warn('a step of the standby failed; retrying', { error: messageOf(error) });
        this.problem = messageOf(error);
      }
      await waitAtMost(
        world.clock,
        this.phase.kind === 'offering' ? AGREEMENT_POLL_MS : this.pollMs,
        this.wakeControl.promise,
      );
    }
    stopped.removeEventListener('abort', wake);
    await (await this.releaseCopy())?.replay.close();
  }

  private get pollMs(): number {
    return this.request === undefined || this.progress.problem !== '' ? POLL_MS : ALERT_POLL_MS;
  }

  /** Returns whether the member is done. */
  private async control(state: StandbyState, settings: StandbySettings): Promise<boolean> {
    if (state.role === 'standby' && this.phase.kind !== 'starting')
      await this.applySettings(state, settings);
    const { site, phase, request, chased } = this;
    const qualifies = this.qualifies();
    const step = nextStep({ name: site.name, phase, state, request, qualifies, chased });
    switch (step.kind) {
      case 'install':
        await this.install(state);
        return true;
      case 'prepare':
        await this.prepare(state);
        return this.control(state, settings);
      case 'withdraw':
        await this.withdraw(step.chase);
        return false;
      case 'propose':
        await this.propose(step, settings);
        return false;
      case 'wait':
        return false;
    }
  }

  /** Passes the request on to the follower, and records a request that promotes nothing. */
  private async applySettings(state: StandbyState, settings: StandbySettings): Promise<void> {
    const { site } = this;
    const before = this.request;
    this.request = requestOf(state, settings);
    const isForced = this.request === 'forced';
    this.discardSuccessor = settings.discardSuccessor;
    this.promotedAt = state.promotion?.position.contentId;
    this.problem = this.noteOn(settings);
    if (this.request !== before) {
      this.chased = undefined;
      this.wakeFollower.resolve();
    }
    if (isForced && this.qualifies() && (this.follower?.watched.silentMs ?? 0) > FORCED_SILENCE_MS)
      this.follower?.watched.interrupt();
    if (this.follower) {
      this.follower.followed = state.followed;
      this.following ??= this.follow(this.follower);
      this.ownDestination.poll(this.request !== undefined, () => this.wakeFollower.resolve());
      await this.recordSource(this.follower, state);
    }
    // A refused request must not take effect later, when this standby follows the successor.
    const { isRefused, problem } = this.verdict;
    if ((!isForced || isRefused) && withRequestUsed(state, settings)) {
      const written = await site.update((newest) => withRequestUsed(newest, settings));
      if (written && isForced)
        site.announce('PromotionRefused', `the standby is not promoted: ${problem}`);
    }
  }

  /** A member that lags must not undo what another has recorded, so each records only changes. */
  private async recordSource({ held }: Follower, state: StandbyState): Promise<void> {
    const followed = held && followedBy(held.origin);
    if (followed === undefined) return;
    const text = JSON.stringify(followed);
    if (text !== this.recordedSource && text !== JSON.stringify(state.followed))
      await this.site.update((newest) =>
        newest.role === 'standby' ? { ...newest, followed } : undefined,
      );
    this.recordedSource = text;
  }

  private noteOn({ promote }: StandbySettings): string {
    if (promote === 'forced' && this.request === undefined)
      return 'standby.promote: forced was used before, and is ignored. To promote this standby, remove the setting, deploy, and set it again';
    if (this.follower === undefined && this.ownData === undefined)
      return 'the cluster is a standby, but standby.from is not set. Set it again';
    return '';
  }

  private async prepare(state: StandbyState): Promise<void> {
    const { site } = this;
    if (state.isPromotingItself === true) await adoptOwnData(site);
    const path = await setAside(site, site.dataDir);
    if (path !== undefined)
      site.logger.warn('renamed the data directory, because the cluster is a standby', { path });
    if (state.isPromotingItself === true) {
      this.ownData ??= await Copy.openCurrent(site);
      this.offer(this.ownData && positionOfOwnData(this.ownData));
    } else if (site.source !== undefined) {
      this.follower ??= new Follower(site, site.source);
      // The volume may have been replaced since.
      const position = site.name in state.candidates ? await this.follower.position() : undefined;
      const listed = state.candidates[site.name];
      this.offer(listed?.contentId === position?.contentId ? listed : undefined);
    } else this.phase = { kind: 'following' };
  }

  private offer(position: CopyPosition | undefined): void {
    // The follower's last step may finish after the copy was released.
    if (this.phase.kind === 'ending') return;
    const sinceMs = this.site.world.clock.monotonicMs();
    this.phase = position ? { kind: 'offering', position, sinceMs } : { kind: 'following' };
    this.wakeControl.resolve();
  }

  private async follow(follower: Follower): Promise<void> {
    const { clock } = this.site.world;
    while (this.phase.kind !== 'ending') {
      this.wakeFollower = Promise.withResolvers();
      const startedMs = clock.monotonicMs();
      if (this.phase.kind === 'following') await this.step(follower);
      const pollMs = this.request === undefined ? follower.pace.pollMs : this.pollMs;
      const leftMs = pollMs - (clock.monotonicMs() - startedMs);
      await waitAtMost(clock, Math.max(leftMs, 1), this.wakeFollower.promise);
    }
  }

  private async step(follower: Follower): Promise<void> {
    follower.watched.resume();
    const isFinal = this.request === 'planned' ? !!follower.held?.stepDown : !!this.request;
    // A source that is only cut off keeps archiving, so members would never stop at the same entry.
    await follower.step(isFinal, this.chased?.isAtEnd ? this.chased.index : undefined);
    if (!this.qualifies()) return;
    if (isFinal || follower.problem !== '')
      this.offer(await follower.position().catch(() => undefined));
    else this.wakeFollower.resolve();
  }

  private qualifies(): boolean {
    return this.ownData === undefined ? this.verdict.qualifies : this.request === 'forced';
  }

  /** @returns undefined if the cluster has been promoted meanwhile */
  private list(position: CopyPosition | undefined): Promise<StandbyState | undefined> {
    return this.site.update((newest) =>
      newest.role === 'standby' ? withCandidate(newest, this.site.name, position) : undefined,
    );
  }

  private async withdraw(chase: CopyPosition | undefined): Promise<void> {
    // The follower may make an offer during the write, and that one stays.
    const wasOffering = this.phase.kind === 'offering';
    // Without that write, a promotion may have been decided on this copy.
    if ((await this.list(undefined)) === undefined || !wasOffering) return;
    this.chased = chase;
    this.phase = { kind: 'following' };
    this.wakeFollower.resolve();
  }

  private async propose(step: Propose, settings: StandbySettings): Promise<void> {
    const { site } = this;
    const { name, cluster, world } = site;
    const { request, offer } = step;
    if (!step.isListed) await this.list(offer.position);
    const id = hexFromBytes(world.random.bytes(8));
    const waitedMs = world.clock.monotonicMs() - offer.sinceMs;
    const installation = site.installationId();
    const { discarded } = this.verdict;
    const proposal = { id, kind: request, cluster, installation, discarded, name, waitedMs };
    const written = await site.update((newest) => promoted(newest, settings, proposal));
    if (written?.promotion === undefined) return;
    site.announce('Promoted', promotionSummary(written.promotion));
    this.wakeControl.resolve();
  }

  private async install({ promotion }: StandbyState): Promise<void> {
    const { site } = this;
    const copy = (await this.releaseCopy()) ?? (await Copy.openCurrent(site));
    if (copy !== undefined)
      await installCopy(site, copy, promotion, (one) => site.beforeInstall(one));
  }

  private async releaseCopy(): Promise<Copy | undefined> {
    const { follower, ownData } = this;
    this.phase = { kind: 'ending' };
    this.wakeFollower.resolve();
    follower?.watched.interrupt();
    await this.following;
    this.follower = this.ownData = undefined;
    return ownData ?? (await follower?.release());
  }
}
