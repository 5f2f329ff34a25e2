// Tracks whether this member's database is damaged. It records the damage that any reader finds,
// and periodically reads every page (a scrub) to find damage in pages that are otherwise never
// read.
import { messageOf, pause, type Timer } from '../../../foundation/base/index.ts';
import {
  SCRUB_START,
  type Backend,
  type BackendSnapshot,
  type ScrubPosition,
} from '../../storage/index.ts';
import type { CheckedMember } from '../deps.ts';
import { Budget, MAX_SLICE_MS } from './budget.ts';
import { isDamage, remedy } from './damage.ts';
import { Quarantine } from './quarantine.ts';

/** The database is pinned only for this many slices, so that its pages can be reused. */
const SLICES_PER_JOB = 16;
/** Delays the first scrub, so that it does not compete with startup for the CPU. */
const START_DELAY_MS = 1_000;
/**
 * How often the state is checked again: a write can replace a damaged page, and a defragmentation
 * adds checksums.
 */
const RECHECK_MS = 30_000;

type Spend = (durationMs: number) => void;

export class Scrubber {
  /** Shared with the comparison between members. */
  readonly budget: Budget;
  /** When a scrub last read the whole database without error, in Unix milliseconds. */
  scrubbedAtMs: number | undefined;
  /** The share of pages with a checksum, once it is known. */
  coverage: number | undefined;
  /** Called when the database turns out to be damaged. */
  onDamaged: ((reason: string) => void) | undefined;
  private readonly member: CheckedMember;
  private found: { readonly backend: Backend; readonly cause: string } | undefined;
  /** The database that is known to have a checksum for every page. */
  private covered: Backend | undefined;
  private dueAtMs = 0;
  private timer: Timer | undefined;
  private isStopped = false;

  constructor(member: CheckedMember) {
    this.member = member;
    this.budget = new Budget(member.world.clock);
  }

  /** What is damaged, if anything. */
  get damage(): string | undefined {
    return this.found?.backend === this.member.state.backend ? this.found.cause : undefined;
  }

  start(): void {
    this.timer = this.member.world.clock.after(START_DELAY_MS, () => void this.run(true));
  }

  stop(): void {
    this.isStopped = true;
    this.timer?.cancel();
  }

  /** Records damage in the current database. */
  report(error: unknown): void {
    const { config, world, logger, state, membership, snapshots } = this.member;
    if (this.isStopped || snapshots.isInstalling) return;
    const isNew = this.damage === undefined;
    this.found = { backend: state.backend, cause: messageOf(error) };
    if (!isNew) return;
    const advice = remedy(config, membership.list().length > 1);
    const reason = `the database of ${config.name} is damaged: ${this.found.cause}. ${advice}`;
    logger.error('data check found corruption', { reason });
    new Quarantine(world, config).mark('unreadable').catch((failure: unknown) => {
      logger.warn('failed to mark the database as damaged', { error: messageOf(failure) });
    });
    this.onDamaged?.(reason);
  }

  /**
   * Whether every page has a checksum.
   * @throws BackendCorruptError, EtcdError Stopped
   */
  async isCovered(): Promise<boolean> {
    const { backend } = this.member.state;
    if (this.covered === backend) return true;
    const file = await backend.lastCommit();
    this.coverage = await file.checksumCoverage().finally(() => file.close());
    if (this.coverage === 1) this.covered = backend;
    return this.coverage === 1;
  }

  private async run(isFirst: boolean): Promise<void> {
    const { config, world, logger } = this.member;
    const { clock } = world;
    try {
      // A marker means that the previous process found damage. Scrub at full speed, so that the
      // alert resumes quickly after the restart.
      const isUrgent = isFirst && (await new Quarantine(world, config).current()) !== undefined;
      await this.budget.run(async (spend) => {
        const startedMs = clock.monotonicMs();
        await this.isCovered();
        spend(clock.monotonicMs() - startedMs);
      });
      if (this.damage !== undefined || clock.monotonicMs() >= this.dueAtMs)
        await this.scrub(isUrgent);
    } catch (error) {
      if (!this.isStopped && !isDamage(error))
        logger.warn('failed to scrub the database; will retry', { error: messageOf(error) });
    }
    const delayMs = Math.min(config.dataCheckIntervalMs || RECHECK_MS, RECHECK_MS);
    if (!this.isStopped) this.timer = clock.after(delayMs, () => void this.run(false));
  }

  /**
   * Reads every page from the file.
   * @throws BackendCorruptError at the first damaged one
   */
  private async scrub(isUrgent: boolean): Promise<void> {
    const { config, world, logger } = this.member;
    const { clock } = world;
    const before = this.found;
    for (let next: ScrubPosition | undefined = SCRUB_START; next !== undefined;) {
      if (this.isStopped) return;
      const from: ScrubPosition = next;
      const job = (spend: Spend) => this.readFrom(from, spend);
      next = await (isUrgent ? job(() => {}) : this.budget.run(job));
    }
    if (this.found !== before) return;
    if (before !== undefined) logger.info('the database no longer uses a damaged page');
    this.found = undefined;
    this.scrubbedAtMs = clock.wallMs();
    this.dueAtMs = clock.monotonicMs() + (config.dataCheckIntervalMs || Infinity);
  }

  private async readFrom(start: ScrubPosition, spend: Spend): Promise<ScrubPosition | undefined> {
    const { clock } = this.member.world;
    while (this.member.snapshots.isInstalling) await pause(clock, START_DELAY_MS);
    const file: BackendSnapshot = await this.member.state.backend.lastCommit();
    try {
      let from: ScrubPosition | undefined = start;
      for (let slices = 0; from !== undefined && slices < SLICES_PER_JOB; slices++) {
        const startedMs = clock.monotonicMs();
        from = await file.scrub(from);
        spend(Math.min(clock.monotonicMs() - startedMs, MAX_SLICE_MS));
        await clock.yieldNow();
      }
      return from;
    } catch (error) {
      if (isDamage(error) && this.damage === undefined) this.report(error);
      throw error;
    } finally {
      file.close();
    }
  }
}
