// The archiver's part in a move to a standby. It makes its cluster step down when that is
// configured or when the cluster has been replaced, and announces its cluster's own promotion.
import { TIMESTAMP_INTERVAL_MS } from '../../apply/index.ts';
import { formatId } from '../../base/index.ts';
import { ownerText } from '../owner.ts';
import type { ArchiveContext } from './context.ts';
import { Job } from './job.ts';
import { Promotions, announce, parsePromotion, supersedingOf } from './promotions.ts';

/** The destination is checked this often while the cluster is written to, and while it is idle. */
const BUSY_INTERVAL_MS = 5_000;
const IDLE_INTERVAL_MS = 5 * 60_000;
/**
 * One deployment can replace the step-down with a promotion, and the previous archiver runs until
 * the new one is ready. If it meets the promoted cluster, it waits this long to be replaced.
 */
const REPLACEMENT_MS = 60_000;

export class Succession {
  /** As of the last check. */
  hasSteppedDown = false;
  private readonly context: ArchiveContext;
  private readonly wake: () => void;
  private readonly promotions = new Promotions();
  private readonly checking: Job;
  private readonly steppingDown: Job;
  private checked = { atMs: -Infinity, index: 0 };
  private isRequested = false;
  private readonly notBeforeMs: number;

  /**
   * @param wake makes the archiver upload at once
   * @param hasWaited the archiver was running before the cluster began its timeline
   */
  constructor(context: ArchiveContext, wake: () => void, hasWaited: boolean) {
    this.notBeforeMs = hasWaited ? context.clock.monotonicMs() + REPLACEMENT_MS : -Infinity;
    this.context = context;
    this.wake = wake;
    this.checking = new Job(context, 'looking for a promoted standby', BUSY_INTERVAL_MS);
    this.steppingDown = new Job(context, 'stepping down', BUSY_INTERVAL_MS);
  }

  get error(): string {
    return this.steppingDown.error;
  }

  /**
   * @param index how far the log is archived; undefined while uploads fail
   * @param isRestorable a standby can reach that index, so a step-down leads to a promotion
   */
  maintain(index: number | undefined, isRestorable: boolean): void {
    const { clock, settings } = this.context;
    const intervalMs = index === this.checked.index ? IDLE_INTERVAL_MS : BUSY_INTERVAL_MS;
    if (clock.monotonicMs() >= this.checked.atMs + intervalMs)
      this.checking.start(() => this.check(index ?? 0));
    const successor = settings.stepDownFor;
    const isDue = isRestorable && !this.isRequested && clock.monotonicMs() >= this.notBeforeMs;
    if (successor !== undefined && isDue)
      this.steppingDown.start(() => this.stepDownFor(successor));
  }

  private async stepDownFor(successor: string): Promise<void> {
    const { source } = this.context;
    const before = (await source.origin()).steppedDownFor;
    if (before === '') await this.stepDown(successor, false);
    else if (before !== successor)
      throw new Error(`the cluster has already stepped down for ${before}, which is final`);
    this.isRequested = true;
  }

  private async stepDown(successor: string, isSuperseded: boolean): Promise<void> {
    const { source, note, clock } = this.context;
    await source.stepDown({ successor, isSuperseded });
    this.hasSteppedDown = true;
    note(
      isSuperseded
        ? `the cluster has stopped serving, because ${successor} was promoted in its place`
        : `the cluster has stepped down for ${successor}`,
    );
    // By then, a timestamp follows the entry.
    clock.after(TIMESTAMP_INTERVAL_MS * 1.5, this.wake);
  }

  private async check(index: number): Promise<void> {
    const { destination, source, owner, clock } = this.context;
    const atMs = clock.monotonicMs();
    const found = await this.promotions.list(destination);
    const { header, formerMembers, steppedDownFor, promotion } = await source.origin();
    this.hasSteppedDown ||= steppedDownFor !== '';
    const own = promotion === '' ? undefined : parsePromotion(promotion);
    const name = ownerText(owner);
    if (own?.cluster === name && !found.some(({ id }) => id === own.id))
      await announce(destination, own);
    const clusterId = formatId(header?.clusterId ?? 0n);
    const newer = supersedingOf(found, { name, clusterId, formerMembers, epoch: own?.epoch ?? 0 });
    if (newer !== undefined && steppedDownFor === '') await this.stepDown(newer.cluster, true);
    this.checked = { atMs, index };
  }
}
