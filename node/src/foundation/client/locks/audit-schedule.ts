// Decides when the sessions of one client and its namespaces are audited. A renewal starts a round.
// Other sessions join it early, so that their audits share requests although their renewals are
// spread over time. Either way, a session is audited at least three times per TTL.
import { MAX_TIMER_MS, onAbort } from '../abort.ts';
import type { KvClient } from '../kv.ts';
import type { Lease } from '../lease.ts';
import { warn } from './warn.ts';
import { AuditReader, type KeyCheck } from './audit-reads.ts';

/** What a round needs from a session. */
export interface Audited {
  /** The checks that need no request to plan. */
  checks(): KeyCheck[];
  /** The remaining checks. Never rejects. */
  furtherChecks(): Promise<KeyCheck[]>;
}

interface Member {
  readonly lease: Lease;
  readonly audited: Audited;
  renewedMs: number;
  auditedMs: number;
  /** Whether the session's latest round was started by something other than its own renewal. */
  isAhead: boolean;
  isRunning: boolean;
  timer: NodeJS.Timeout | undefined;
}

export const auditIntervalMs = (lease: Lease): number => (lease.ttl * 1000) / 3;

export class AuditSchedule {
  readonly #reader: AuditReader;
  readonly #members = new Set<Member>();
  #hasWarned = false;

  /** @param store has no namespace */
  constructor(store: Pick<KvClient, 'txn'>) {
    this.#reader = new AuditReader(store);
  }

  /** Audits a session for as long as its lease is renewed. */
  add(lease: Lease, audited: Audited): void {
    if (lease.signal.aborted) return;
    const nowMs = performance.now();
    const member: Member = {
      lease,
      audited,
      renewedMs: nowMs,
      auditedMs: nowMs,
      isAhead: false,
      isRunning: false,
      timer: undefined,
    };
    this.#members.add(member);
    lease.on('renewed', () => this.#renewed(member));
    onAbort(lease.signal, () => this.#remove(member));
  }

  /** One cause usually affects all sessions, so a client prints only its first warning. */
  warnOnce(message: string): void {
    if (!this.#hasWarned) warn(message);
    this.#hasWarned = true;
  }

  #remove(member: Member): void {
    clearTimeout(member.timer);
    this.#members.delete(member);
  }

  #renewed(member: Member): void {
    if (member.lease.signal.aborted) return;
    this.#members.add(member);
    member.renewedMs = performance.now();
    const waitMs = member.auditedMs + auditIntervalMs(member.lease) - member.renewedMs;
    if (!member.isAhead || waitMs <= 0) return void this.#runRound(member);
    member.isAhead = false;
    const run = (): void => void this.#runRound(member, true);
    member.timer = setTimeout(run, Math.min(waitMs, MAX_TIMER_MS)).unref();
  }

  /** @param isAhead false if the round follows a renewal of `first` */
  async #runRound(first: Member, isAhead = false): Promise<void> {
    if (first.isRunning) return;
    const nowMs = performance.now();
    const round: Member[] = [];
    for (const member of this.#members) {
      // A session with a long TTL must not be audited as often as one with a short TTL.
      const isDue =
        member === first || nowMs - member.auditedMs >= auditIntervalMs(member.lease) / 2;
      // `leases.release` stops the renewals without ending the session.
      if (nowMs - member.renewedMs > member.lease.ttl * 1000) this.#remove(member);
      else if (isDue && !member.isRunning) round.push(member);
    }
    for (const member of round) {
      clearTimeout(member.timer);
      member.auditedMs = nowMs;
      member.isAhead = isAhead || member !== first;
      member.isRunning = true;
    }
    await this.#reader.read(round.flatMap(({ audited }) => audited.checks()));
    const further = await Promise.all(round.map(({ audited }) => audited.furtherChecks()));
    await this.#reader.read(further.flat());
    for (const member of round) member.isRunning = false;
  }
}
