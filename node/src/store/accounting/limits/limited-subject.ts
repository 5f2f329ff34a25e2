// A user, certificate or prefix that has limits, and its current usage on this member.
import {
  GrpcStatus,
  StatusError,
  bytesFromLatin1,
  textFromUtf8,
} from '../../../foundation/base/index.ts';
import { prefixOf, type Prefix } from '../requests/key-range.ts';
import { retryAdvice, type LimitName, type Limits, type Subject } from './limit.ts';
import { PrefixQuota, type QuotaStore } from './quota.ts';
import { TokenBucket } from './token-bucket.ts';

const SHOWN: Readonly<Record<LimitName, string>> = {
  requestsPerSecond: 'requests-per-second',
  bytesPerSecond: 'bytes-per-second',
  watchers: 'watchers',
  keys: 'keys',
  storedBytes: 'stored-bytes',
};

export class LimitedSubject {
  /** The name is latin1, one character per byte. */
  readonly subject: Subject;
  limits: Limits = {};
  /** Undefined for a user or a certificate. */
  readonly prefix: Prefix | undefined;
  /** Number of open watchers. Counted only while they are limited. */
  watchers = 0;
  private readonly prefixQuota: PrefixQuota | undefined;
  private requests: TokenBucket | undefined;
  private bytes: TokenBucket | undefined;

  constructor(subject: Subject, store: QuotaStore) {
    this.subject = subject;
    this.prefix = subject.kind === 'prefix' ? prefixOf(subject.name) : undefined;
    this.prefixQuota = this.prefix && new PrefixQuota(this, this.prefix, store);
  }

  /** Undefined without a limit on keys or stored bytes. */
  get quota(): PrefixQuota | undefined {
    const { keys, storedBytes } = this.limits;
    return keys === undefined && storedBytes === undefined ? undefined : this.prefixQuota;
  }

  /** Changing a limit does not reset what has already been used. */
  change(limits: Limits, nowMs: number): void {
    this.limits = limits;
    this.requests = changed(this.requests, limits.requestsPerSecond, nowMs);
    this.bytes = changed(this.bytes, limits.bytesPerSecond, nowMs);
  }

  /** @throws StatusError ResourceExhausted */
  checkRates(nowMs: number): void {
    const requestsMs = this.requests?.waitMs(nowMs) ?? 0;
    if (requestsMs > 0) throw this.exceededError('requestsPerSecond', retryAdvice(requestsMs));
    const bytesMs = this.bytes?.waitMs(nowMs) ?? 0;
    if (bytesMs > 0) throw this.exceededError('bytesPerSecond', retryAdvice(bytesMs));
  }

  countRequest(): void {
    this.requests?.spend(1);
  }

  get countsBytes(): boolean {
    return this.bytes !== undefined;
  }

  countBytes(bytes: number): void {
    this.bytes?.spend(bytes);
  }

  exceededError(name: LimitName, advice: string): StatusError {
    const { kind } = this.subject;
    const shown = textFromUtf8(bytesFromLatin1(this.subject.name)) ?? this.subject.name;
    return new StatusError(
      GrpcStatus.ResourceExhausted,
      `etcdserver: limit ${SHOWN[name]}=${this.limits[name]} of ${kind} ${JSON.stringify(shown)} is reached: ${advice}`,
    );
  }
}

function changed(
  rate: TokenBucket | undefined,
  perSecond: number | undefined,
  nowMs: number,
): TokenBucket | undefined {
  if (perSecond === undefined) return undefined;
  if (rate === undefined) return new TokenBucket(perSecond, nowMs);
  rate.perSecond = perSecond;
  return rate;
}
