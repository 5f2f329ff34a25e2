// Keeps one member's copy current with the source's archive, and reports how far it is.
import { IDLE_TIMESTAMP_MS } from '../../store/apply/index.ts';
import {
  DESTINATION_SILENCE_MS,
  type StandbyProgress,
} from '../../foundation/wire/standby-progress.ts';
import { messageOf, type PromotionMark } from '../../foundation/base/index.ts';
import type { CopyPosition, Followed } from '../standby-state/index.ts';
import { loadArchive } from '../backup/archive/catalog.ts';
import { Promotions } from '../backup/archive/promotions.ts';
import { highestRevision, type ArchiveSource } from '../backup/archive/ranges.ts';
import type { Timeline } from '../backup/archive/timeline.ts';
import type { Destination } from '../backup/destinations/destination.ts';
import type { SealingKey } from '../backup/encryption.ts';
import { isBackupError } from '../backup/errors.ts';
import { BackendCorruptError } from '../../store/storage/index.ts';
import { buildCopy, catchUp } from './catch-up.ts';
import {
  chooseBase,
  foreignProblem,
  obstacleOf,
  type Rebuild,
  type Selection,
  type Situation,
} from './choose-base.ts';
import { Copy, copyDirectories, setAside, type Place } from './copy.ts';
import { Pace } from './pace.ts';
import { withSharedListing } from './shared-listing.ts';
import { SourceChanges } from './source-changes.ts';
import { heldIn, type Held } from './successor.ts';
import { WatchedSource } from './watched-source.ts';

/** How often the timelines are listed, unless the member waits for a base backup. */
const CHECK_INTERVAL_MS = 10_000;
/** A base backup that could not be restored is tried again after this long. */
const BASE_RETRY_MS = 5 * 60_000;
/** A destination may list a segment late, or fail a request. That is not worth a report. */
const PROBLEM_GRACE_MS = 10_000;
const DEFRAGMENTATION_RETRY_MS = 5 * 60_000;
const TRANSIENT_ERRORS = ['Destination', 'NotFound', 'Interrupted', 'Key'] as const;
/** An idle source archives a timestamp well within this time. */
const SOURCE_SILENCE_MS = 1.4 * IDLE_TIMESTAMP_MS;

export interface StandbySource extends Selection {
  readonly destination: Destination;
  /** Called for each step, so that a rotated key takes effect. */
  readonly key: () => Promise<SealingKey | undefined>;
}

export interface FollowerPlace extends Place {
  /** The --quota-backend-bytes with which the member would serve. */
  quotaBytes(): number;
}

export class Follower {
  readonly watched: WatchedSource;
  readonly pace: Pace;
  /** Why the last step did not reach the end of the source's archive; empty if it did. */
  problem = '';
  /** The promotions that the source's destination has announced. */
  announced: readonly PromotionMark[] = [];
  /** Describes the copy, also while it is closed. */
  held: Held | undefined;
  /** What the cluster has recorded as its source. */
  followed: Followed | undefined;
  private readonly place: FollowerPlace;
  private readonly source: StandbySource;
  private readonly promotions = new Promotions();
  private readonly changes: SourceChanges;
  private copy: Copy | undefined;
  private pendingSinceMs: number | undefined;
  private highestRevision = 0;
  private checkDueMs = -Infinity;
  /** What the last choice has found. It holds until the next one. */
  private obstacle: { readonly problem: string; readonly sinceMs?: number } | undefined;
  private foreign: Timeline | undefined;
  private failedBase = { name: '', untilMs: 0 };
  private reclaimDueMs = -Infinity;
  private restoring = '';
  /** When the copy last advanced or was current. */
  private workedAtMs = -Infinity;
  private reported = '';

  constructor(place: FollowerPlace, source: StandbySource) {
    this.place = place;
    this.source = source;
    this.watched = new WatchedSource(source.destination, place.world.clock);
    this.pace = new Pace(place.world.clock);
    this.changes = new SourceChanges(place.world.clock);
  }

  get progress(): StandbyProgress {
    const { origin, revision = 0, stepDown } = this.held ?? {};
    const nowMs = this.place.world.clock.wallMs();
    const isDestinationSilent = this.watched.silentMs > DESTINATION_SILENCE_MS;
    const completeUntilMs = origin?.point.timeMs ?? 0;
    const pendingSinceMs = this.pendingSinceMs ?? this.obstacle?.sinceMs;
    const isCurrent = origin !== undefined && pendingSinceMs === undefined && this.problem === '';
    // Once the source has archived after that timeline began, the other cluster is only a copy.
    const { foreign } = this;
    const isOvertaken = foreign !== undefined && foreign.start.timeMs > completeUntilMs;
    return {
      source: origin?.source ?? '',
      revision,
      completeUntilMs,
      lagMs: Math.max(0, nowMs - (pendingSinceMs ?? nowMs)),
      isSourceSilent: isCurrent && !stepDown && nowMs - completeUntilMs > SOURCE_SILENCE_MS,
      isDestinationSilent,
      steppedDownFor: stepDown?.successor ?? '',
      problem: this.restoring || this.reported || (isOvertaken ? foreignProblem(foreign) : ''),
      token: '',
    };
  }

  private async open(): Promise<void> {
    this.copy ??= await Copy.openCurrent(this.place);
    this.noteCopy();
  }

  /** Hands the open copy to the caller. */
  async release(): Promise<Copy | undefined> {
    await this.open();
    const { copy } = this;
    this.copy = undefined;
    return copy;
  }

  /** Makes the copy durable. Returns undefined if there is none. */
  async position(): Promise<CopyPosition | undefined> {
    await this.open();
    const { copy, held } = this;
    if (copy === undefined || held === undefined) return undefined;
    const { point, source, sourceId, installation, timeline, formerMembers } = held.origin;
    const { backend, index, revision } = copy.replay;
    await backend.commitNow();
    return {
      source,
      sourceId,
      sourceInstallation: installation?.id,
      timeline,
      formerMembers,
      epoch: held.epoch,
      index,
      contentId: copy.contentId,
      completeUntilMs: point.timeMs,
      revision,
      highestRevision: Math.max(revision, this.highestRevision),
      isAtEnd: this.problem === '',
    };
  }

  /**
   * Applies what is new. A failure becomes `problem`, and the next step tries again.
   * @param isFinal also checks that the source has not moved to another timeline
   */
  async step(isFinal = false, limitIndex = Infinity): Promise<void> {
    const { world, logger } = this.place;
    const before = this.held?.origin.point.id;
    try {
      await this.open();
      const source = {
        destination: withSharedListing(this.watched.destination),
        key: await this.source.key(),
        note: (line: string) => logger.info(line),
      };
      await this.advance(source, isFinal, limitIndex);
      await this.reclaimSpace();
      this.problem = this.obstacle?.problem ?? '';
    } catch (error) {
      this.problem = messageOf(error);
      this.pace.noteFailure();
      if (!isBackupError(error)) await this.reset(error).catch(() => {});
    }
    const nowMs = world.clock.monotonicMs();
    const hasAdvanced = this.held?.origin.point.id !== before && this.obstacle === undefined;
    if (this.problem === '' || hasAdvanced) this.workedAtMs = nowMs;
    this.report(nowMs - this.workedAtMs < PROBLEM_GRACE_MS ? '' : this.problem);
    this.pace.endStep(this.held?.revision, this.held?.stepDown?.id, this.problem);
  }

  /** A failure leaves the copy usable, or else fails the next step. */
  private async reclaimSpace(): Promise<void> {
    const { world, logger } = this.place;
    if (world.clock.monotonicMs() < this.reclaimDueMs) return;
    await this.copy?.replay.reclaimSpace(this.place.quotaBytes()).catch((error: unknown) => {
      this.reclaimDueMs = world.clock.monotonicMs() + DEFRAGMENTATION_RETRY_MS;
      logger.warn('failed to defragment the copy; retrying later', { error: messageOf(error) });
    });
  }

  private report(problem: string): void {
    if (problem === this.reported) return;
    this.reported = problem;
    if (problem === '') this.place.logger.info('the standby is current again');
    else this.place.logger.warn('the standby is not current', { reason: problem });
  }

  /** After a disk error, only the last commit is known to be intact. */
  private async reset(error: unknown): Promise<void> {
    const { copy, place } = this;
    this.copy = undefined;
    await copy?.replay.backend.abandon();
    if (error instanceof BackendCorruptError) await setAside(place, copyDirectories(place).current);
    this.checkDueMs = -Infinity;
    this.changes.forget();
  }

  private async advance(source: ArchiveSource, isFinal: boolean, limitIndex: number) {
    const isThorough = this.pace.startStep() || isFinal;
    const isCheckDue = isFinal || this.place.world.clock.monotonicMs() >= this.checkDueMs;
    const onPending = (timeMs: number | undefined): void => {
      this.pendingSinceMs = timeMs;
      this.noteCopy();
    };
    try {
      if (this.copy?.origin)
        await catchUp(source, this.copy, { isThorough, limitIndex, onPending });
    } catch (error) {
      const isHole = isBackupError(error, 'NotFound');
      if (!isCheckDue || !(isHole || isBackupError(error, 'Damaged'))) throw error;
      if (await this.check(source, isHole ? 'hole' : 'damage')) return;
      throw error;
    }
    if (isCheckDue) await this.check(source, undefined);
  }

  /** Returns whether the copy was replaced. */
  private async check(source: ArchiveSource, failure: Situation['failure']): Promise<boolean> {
    const { clock } = this.place.world;
    const { destination } = source;
    this.announced = await this.promotions.list(destination);
    const stuck = failure && `${failure} ${this.copy?.replay.index}`;
    const followed = this.copy === undefined ? this.followed?.installation.id : '';
    const facts = [stuck, followed, this.announced.length].join();
    const isDue = await this.changes.isChoiceDue(source, facts);
    try {
      const choice = isDue ? await this.choose(source, failure) : undefined;
      const isWaiting = this.copy === undefined || this.obstacle?.sinceMs !== undefined;
      this.checkDueMs = isWaiting ? -Infinity : clock.monotonicMs() + CHECK_INTERVAL_MS;
      if (choice?.kind === 'continue' && failure === undefined) this.changes.settle();
      return choice?.kind === 'restore' && (await this.restore(source, choice));
    } catch (error) {
      if (isBackupError(error, 'Destination') || isBackupError(error, 'Interrupted'))
        this.changes.forget();
      throw error;
    }
  }

  private async choose(source: ArchiveSource, failure: Situation['failure']) {
    const { destination, key } = source;
    const catalog = await loadArchive(destination, { budget: 0, savesRequests: true });
    this.highestRevision = highestRevision(catalog);
    const copy = this.copy?.origin && { origin: this.copy.origin, index: this.copy.replay.index };
    const nowMs = this.place.world.clock.wallMs();
    const { followed, announced } = this;
    const known = { label: destination.label, key, nowMs, copy, failure, followed, announced };
    try {
      const choice = chooseBase(catalog, { ...this.source, ...known });
      this.foreign = choice.kind === 'continue' ? choice.foreign : undefined;
      this.obstacle = obstacleOf(choice, copy?.origin);
      return choice;
    } catch (error) {
      if (!isBackupError(error)) throw error;
      this.obstacle = { problem: error.message.replace('--timeline', 'standby.from.timeline') };
      return undefined;
    }
  }

  private async restore(source: ArchiveSource, choice: Rebuild) {
    const { clock } = this.place.world;
    const { name } = choice.base;
    if (name === this.failedBase.name && clock.monotonicMs() < this.failedBase.untilMs)
      return false;
    // Two open copies would need the memory of two members.
    await (await this.release())?.replay.close();
    this.restoring = `restoring base backup ${name} of timeline ${choice.timeline.id}`;
    try {
      await buildCopy(this.place, source, choice);
    } catch (error) {
      const isTransient = TRANSIENT_ERRORS.some((code) => isBackupError(error, code));
      if (!isTransient) this.failedBase = { name, untilMs: clock.monotonicMs() + BASE_RETRY_MS };
      if (isTransient) this.obstacle = { ...this.obstacle, problem: messageOf(error) };
      throw error;
    } finally {
      this.restoring = '';
      await this.open();
    }
    this.obstacle = this.pendingSinceMs = undefined;
    // The source may have moved on meanwhile.
    this.checkDueMs = -Infinity;
    this.changes.forget();
    return true;
  }

  private noteCopy(): void {
    this.held = this.copy && heldIn(this.copy);
  }
}
