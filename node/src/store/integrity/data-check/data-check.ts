// Compares this member's database with its peers' after a start and periodically. This finds what
// checksums cannot: damage to a page without a checksum, faulty memory and bugs. A member that
// differs raises an alert and provides no copies, and one that a majority contradicts serves no
// clients. Only an operator can decide whose data is correct.
import {
  NO_MEMBER,
  durationText,
  messageOf,
  pause,
  type Timer,
} from '../../../foundation/base/index.ts';
import type { CheckedMember, PeerQueries } from '../deps.ts';
import { Comparer, type Comparison } from './comparer.ts';
import { isDamage } from './damage.ts';
import { Hasher } from './hasher.ts';
import { OutvotedParts } from './outvoted-parts.ts';
import { STATE_PARTS, partText, type Part } from './parts.ts';
import type { Scrubber } from './scrubber.ts';

const RETRY_MS = 1_000;
const MAX_RETRY_MS = 30_000;
/** An outvoted member serves nobody, so it looks sooner whether the others have been rebuilt. */
const MAX_OUTVOTED_RETRY_MS = 3_000;
/** Attempts at a part that keeps changing, such as the revision under load. */
const CHANGED_ATTEMPTS = 3;
/** How long a snapshot or a backup waits for enough members to respond. */
const URGENT_WAIT_MS = 3_000;
/** An urgent check stays valid for this multiple of its duration, which limits its CPU share. */
const URGENT_VALIDITY = 4;
const MAX_SUSPECTS = 8;

export interface ComparisonHooks {
  readonly onNoMajority?: ((reason: string) => void) | undefined;
  /** Called repeatedly while a majority contradicts this member. */
  readonly whileOutvoted?: () => void;
  readonly onFatal: (error: unknown) => void;
}

type Difference = 'outvoted' | 'disputed';
const isDifference = (verdict: string | undefined): verdict is Difference =>
  verdict === 'outvoted' || verdict === 'disputed';

/** `unverified`: too few members responded. `suspect`: the data differs from a peer's. */
export type Health = 'verified' | 'unverified' | 'suspect';

export class DataCheck {
  readonly hasher: Hasher;
  readonly outvoted: OutvotedParts;
  /** When a check last confirmed the whole database, in Unix milliseconds. */
  verifiedAtMs: number | undefined;
  private readonly member: CheckedMember;
  private readonly hooks: ComparisonHooks;
  private readonly background: Comparer;
  private readonly urgent: Comparer;
  /** The parts under investigation, with the latest verdict against each. */
  private readonly suspects = new Map<string, Difference | undefined>();
  /** The parts whose difference was confirmed and reported. */
  private readonly reported = new Set<string>();
  private recorded: readonly Part[] = [];
  private verification: Promise<Health> | undefined;
  private verificationEndMs = Infinity;
  private timer: Timer | undefined;
  private isStopped = false;

  constructor(
    member: CheckedMember,
    calls: PeerQueries,
    scrubber: Scrubber,
    hooks: ComparisonHooks,
  ) {
    this.member = member;
    this.hooks = hooks;
    this.hasher = new Hasher(member, scrubber);
    this.outvoted = new OutvotedParts(member);
    const deps = { member, calls, hasher: this.hasher };
    this.background = new Comparer(deps, false);
    this.urgent = new Comparer(deps, true);
  }

  get hasNoMajority(): boolean {
    return this.reported.size > 0 || !this.outvoted.isEmpty;
  }

  /** Call before the member serves. */
  async load(): Promise<void> {
    this.recorded = await this.outvoted.load();
  }

  start(): void {
    for (const part of this.recorded) this.investigate(part);
    void this.run();
  }

  stop(): void {
    this.isStopped = true;
    this.timer?.cancel();
  }

  /** Checks the whole database at full speed. */
  async verify(): Promise<Health> {
    if (this.isSuspect) return 'suspect';
    const { clock } = this.member.world;
    const startedMs = clock.monotonicMs();
    if (this.verification === undefined || startedMs > this.verificationEndMs) {
      this.verificationEndMs = Infinity;
      this.verification = this.pass(this.urgent).then((health) => {
        const nowMs = clock.monotonicMs();
        const validMs = health === 'verified' ? URGENT_VALIDITY * (nowMs - startedMs) : 0;
        this.verificationEndMs = nowMs + validMs;
        return health;
      });
    }
    const health = await this.verification;
    return this.isSuspect ? 'suspect' : health;
  }

  /** Compares the part until a majority has this member's data. */
  investigate(part: Part): void {
    const name = partText(part);
    if (this.suspects.has(name) || this.suspects.size >= MAX_SUSPECTS) return;
    this.suspects.set(name, undefined);
    this.settle(part, name).catch(this.hooks.onFatal);
  }

  get isSuspect(): boolean {
    return (
      this.isStopped || !this.outvoted.isEmpty || [...this.suspects.values()].some(isDifference)
    );
  }

  private async run(): Promise<void> {
    const { member } = this;
    const { clock } = member.world;
    while (!this.isStopped && member.leader === NO_MEMBER) await pause(clock, RETRY_MS / 4);
    const startedMs = clock.monotonicMs();
    if ((await this.pass(this.background)) === 'verified') {
      const took = durationText(clock.monotonicMs() - startedMs);
      member.logger.info('data check passed; a majority has the same data', { took });
    }
    const { dataCheckIntervalMs } = member.config;
    if (!this.isStopped && dataCheckIntervalMs > 0)
      this.timer = clock.after(dataCheckIntervalMs, () => void this.run());
  }

  private async pass(comparer: Comparer): Promise<Health> {
    const { store, world } = this.member;
    const isUrgent = comparer === this.urgent;
    const parts: Part[] = [...STATE_PARTS.map((name) => ({ name })), { name: 'keys', from: 0 }];
    let health: Health = 'verified';
    let lastRevision: number | undefined;
    for (let next = parts.shift(); next !== undefined; next = parts.shift()) {
      if (next.name === 'keys') lastRevision ??= store.revision;
      const { verdict, part } = await this.compareWithRetries(comparer, next);
      if (isDifference(verdict)) {
        this.investigate(part);
        if (isUrgent) return 'suspect';
        health = 'suspect';
      } else if (verdict === 'unknown' || (verdict === 'changed' && part.name === 'keys')) {
        return 'unverified';
      }
      if (part.name === 'keys' && part.to !== undefined && part.to <= (lastRevision ?? 0))
        parts.push({ name: 'keys', from: part.to });
    }
    if (health === 'verified') this.verifiedAtMs = world.clock.wallMs();
    return health;
  }

  /** A background check waits for missing members indefinitely. */
  private async compareWithRetries(comparer: Comparer, part: Part): Promise<Comparison> {
    const { clock } = this.member.world;
    const isUrgent = comparer === this.urgent;
    const deadlineMs = isUrgent ? clock.monotonicMs() + URGENT_WAIT_MS : Infinity;
    for (let attempt = 1; ; attempt++) {
      const result = await this.compare(comparer, part, true);
      const { verdict } = result;
      if (verdict !== 'unknown' && verdict !== 'changed') return result;
      if (this.isStopped || clock.monotonicMs() >= deadlineMs) return result;
      if (verdict === 'changed' && attempt < CHANGED_ATTEMPTS) continue;
      if (verdict === 'changed' && part.name !== 'keys') return result;
      await pause(clock, isUrgent ? RETRY_MS / 2 : backoffMs(attempt));
    }
  }

  private async compare(comparer: Comparer, part: Part, alerts: boolean): Promise<Comparison> {
    try {
      if (!this.isStopped) return await comparer.compare(part, alerts);
    } catch (error) {
      if (!this.isStopped && !isDamage(error))
        this.member.logger.warn('data check failed; will retry', { error: messageOf(error) });
    }
    return { verdict: 'unknown', part, hashes: '' };
  }

  /** Reports only a difference that it has seen twice. */
  private async settle(part: Part, name: string): Promise<void> {
    const { logger, world } = this.member;
    for (let attempt = 1; !this.isStopped; attempt++) {
      const before = this.suspects.get(name);
      // Wrong data may be served meanwhile, so the first attempts do not wait for the CPU budget.
      const comparer = attempt <= 2 ? this.urgent : this.background;
      const { verdict, hashes } = await this.compare(comparer, part, false);
      if (verdict === 'agrees' || this.isStopped) break;
      if (isDifference(verdict)) {
        const isNews = verdict === 'outvoted' && !this.outvoted.has(part);
        if (before !== undefined && isNews) await this.outvoted.add(part);
        if (before !== undefined && (isNews || !this.reported.has(name)))
          this.report(verdict, name, hashes);
        this.suspects.set(name, verdict);
      }
      if (this.outvoted.has(part)) this.hooks.whileOutvoted?.();
      const limitMs = this.outvoted.has(part) ? MAX_OUTVOTED_RETRY_MS : MAX_RETRY_MS;
      await pause(world.clock, Math.min(backoffMs(attempt), limitMs));
    }
    this.suspects.delete(name);
    if (this.isStopped) return;
    const wasKnown = this.reported.delete(name) || this.outvoted.has(part);
    await this.outvoted.delete(part);
    if (wasKnown)
      logger.info("data check resolved; a majority has this member's data", { part: name });
  }

  private report(difference: Difference, name: string, hashes: string): void {
    const why =
      difference === 'outvoted'
        ? 'the other members have different data, but theirs may be copies of one damaged file'
        : 'no majority has the same data';
    const withheld =
      difference === 'outvoted' ? 'serves no clients' : 'provides no snapshot or backup';
    const reason = `${this.member.config.name} cannot confirm ${name}: ${why} (hashes: ${hashes}). No checksum shows who is right, so nothing is rebuilt, and this member ${withheld}. Follow the runbook for BinnacleDataNoMajority to compare the members and choose`;
    this.reported.add(name);
    this.member.logger.error('data check found no majority', { reason });
    this.hooks.onNoMajority?.(reason);
  }
}

const backoffMs = (attempt: number): number => Math.min(attempt * RETRY_MS, MAX_RETRY_MS);
