// A member while its cluster is a standby. One loop follows the source. The other reads the
// cluster's state, and offers the copy for a promotion. Neither waits for the other's outages.
import {
  NO_PROGRESS,
  hexFromBytes,
  messageOf,
  promotionSummary,
  waitAtMost,
  type CopyPosition,
  type StandbyProgress,
  type StandbyState,
} from '../../base/index.ts';
import { followedBy } from './choose-base.ts';
import { Copy, setAside } from './copy.ts';
import { Follower } from './follower.ts';
import { adoptOwnData, installCopy, positionOfOwnData } from './install.ts';
import { OwnDestination } from './own-destination.ts';
import {
  comparePositions,
  furthestOf,
  isForcedDue,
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
  private isPrepared = false;
  private following: Promise<void> | undefined;
  private isEnding = false;
  private wakeFollower = Promise.withResolvers<void>();
  private wakeControl = Promise.withResolvers<void>();
  private request: Request | undefined;
  private discardSuccessor = '';
  private promotedAt: string | undefined;
  /** What this member has last recorded as the cluster's source. */
  private recordedSource: string | undefined;
  /** While this is set, the state may list it, so the copy must not change. */
  private offered: CopyPosition | undefined;
  private offeredAtMs = 0;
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
        if (await this.control()) break;
      } catch (error) {
        if (messageOf(error) !== this.problem)
          logger.warn('a step of the standby failed; retrying', { error: messageOf(error) });
        this.problem = messageOf(error);
      }
      await waitAtMost(
        world.clock,
        this.offered ? AGREEMENT_POLL_MS : this.pollMs,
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
  private async control(): Promise<boolean> {
    const { site } = this;
    const [state, settings] = await Promise.all([site.read(), site.settings()]);
    if (state.role === 'primary') return this.install(state);
    if (!this.isPrepared) await this.prepare(state);
    const before = this.request;
    const isForced = state.isPromotingItself === true || isForcedDue(state, settings);
    const { promote } = settings;
    const wanted = promote === 'planned' || promote === 'detached' ? promote : undefined;
    this.request = isForced ? 'forced' : wanted;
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
    if (this.offered !== undefined || site.name in state.candidates)
      await this.agree(state, settings);
    return false;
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
    }
    this.isPrepared = true;
  }

  private offer(position: CopyPosition | undefined): void {
    this.offered = position;
    this.offeredAtMs = this.site.world.clock.monotonicMs();
    this.wakeControl.resolve();
  }

  private async follow(follower: Follower): Promise<void> {
    const { clock } = this.site.world;
    while (!this.isEnding) {
      this.wakeFollower = Promise.withResolvers();
      const startedMs = clock.monotonicMs();
      if (this.offered === undefined) await this.step(follower);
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

  private async agree(state: StandbyState, settings: StandbySettings): Promise<void> {
    const { site, offered, request } = this;
    const { name, cluster, world } = site;
    const list = (position: CopyPosition | undefined) =>
      site.update((newest) =>
        newest.role === 'standby' ? withCandidate(newest, name, position) : undefined,
      );
    const furthest = furthestOf(state);
    const isBehind =
      offered !== undefined &&
      furthest?.timeline === offered.timeline &&
      furthest.contentId !== this.chased?.contentId &&
      comparePositions(furthest, offered) > 0;
    if (offered === undefined || request === undefined || !this.qualifies() || isBehind) {
      // Without that write, a promotion may have been decided on this copy.
      if ((await list(undefined)) === undefined || offered === undefined) return;
      this.chased = isBehind ? furthest : undefined;
      this.offered = undefined;
      return this.wakeFollower.resolve();
    }
    if (state.candidates[name]?.contentId !== offered.contentId) await list(offered);
    const id = hexFromBytes(world.random.bytes(8));
    const waitedMs = world.clock.monotonicMs() - this.offeredAtMs;
    const installation = site.installationId();
    const { discarded } = this.verdict;
    const proposal = { id, kind: request, cluster, installation, discarded, name, waitedMs };
    const written = await site.update((newest) => promoted(newest, settings, proposal));
    if (written?.promotion === undefined) return;
    site.announce('Promoted', promotionSummary(written.promotion));
    this.wakeControl.resolve();
  }

  private async install({ promotion }: StandbyState): Promise<true> {
    const { site } = this;
    const copy = (await this.releaseCopy()) ?? (await Copy.openCurrent(site));
    if (copy !== undefined)
      await installCopy(site, copy, promotion, (one) => site.beforeInstall(one));
    return true;
  }

  private async releaseCopy(): Promise<Copy | undefined> {
    const { follower, ownData } = this;
    this.isEnding = true;
    this.wakeFollower.resolve();
    follower?.watched.interrupt();
    await this.following;
    this.follower = this.ownData = undefined;
    return ownData ?? (await follower?.release());
  }
}
