// Timeouts, retries and error messages for a cloud's requests. The SDKs' own retries are off: they
// differ in what they repeat, and do not notice a connection that has stalled.
import { setTimeout as sleep } from 'node:timers/promises';
import { backoffDelayMs, messageOf } from '../../../foundation/base/index.ts';
import {
  BackupError,
  DeniedError,
  ImmutableError,
  NoDestinationError,
  isBackupError,
} from '../errors.ts';
import { IdentityError, oneLine, type CloudClient, type CloudService } from './cloud-service.ts';
import { networkHint, proxyHint } from './network-hints.ts';
import { StallError, unlessStalled } from './stall-limit.ts';

export interface Timing {
  /** For how long to repeat a request that fails with transient errors. */
  readonly outageMs: number;
  /** For how long the first attempt of a request may make no progress. */
  readonly silenceMs: number;
  /** The speed that is assumed for content whose progress cannot be seen. */
  readonly slowestBytesPerMs: number;
  readonly firstDelayMs: number;
}

export const DEFAULT_TIMING: Timing = {
  outageMs: 0,
  silenceMs: 10_000,
  slowestBytesPerMs: 64,
  firstDelayMs: 100,
};

/** What allows a request to be silent for longer. */
interface Effort {
  readonly bodyBytes?: number;
  /** How long the server may work before it responds. */
  readonly processingMs?: number | undefined;
}

const MAX_ATTEMPTS = 6;
const MAX_STALLS = 3;
/**
 * The attempts take about half a minute. A service that throttles is scaling up, so waiting helps.
 */
const MAX_THROTTLED_ATTEMPTS = 12;
const LONGEST_DELAY_MS = 5_000;
/** The kernel and a proxy can take this much of a body long before the server has it. */
const BUFFERED_BYTES = 8 << 20;
/**
 * Credentials that lack one permission are rejected all the time, and a reload requests a token.
 */
const RELOAD_INTERVAL_MS = 1_000;
const THROTTLED = [429, 503];
/** Not Implemented and Insufficient Storage. */
const PERMANENT = [501, 507];

export class CloudRequests {
  private readonly service: CloudService;
  private readonly timing: Timing;
  private client: Promise<CloudClient> | undefined;
  private reloadedAtMs = -Infinity;
  private hasSucceeded = false;

  constructor(service: CloudService, timing: Timing) {
    this.service = service;
    this.timing = timing;
  }

  /**
   * @param what completes "cannot … the bucket"
   * @throws BackupError
   */
  async send<T>(
    what: string,
    request: (client: CloudClient, signal: AbortSignal) => Promise<T>,
    { bodyBytes = 0, processingMs = 0 }: Effort = {},
  ): Promise<T> {
    const { outageMs, firstDelayMs, silenceMs, slowestBytesPerMs } = this.timing;
    const firstLimitMs = silenceMs + Math.min(bodyBytes, BUFFERED_BYTES) / slowestBytesPerMs;
    let deadlineMs: number | undefined;
    let hasReloaded = false;
    for (let attempt = 1, stalls = 0; ; attempt++) {
      const used = this.connected();
      // A server that is only slow gets more time with each attempt.
      const limitMs = firstLimitMs * 2 ** Math.min(stalls, MAX_STALLS - 1) + processingMs;
      try {
        const client = await used;
        const result = await unlessStalled(limitMs, (signal) => request(client, signal));
        this.hasSucceeded = true;
        return result;
      } catch (error) {
        if (!hasReloaded && this.reloads(used, error)) {
          hasReloaded = true;
          continue;
        }
        if (error instanceof StallError) stalls++;
        deadlineMs ??= performance.now() + outageMs;
        if (!this.isWorthRepeating(error, attempt, stalls, deadlineMs))
          throw this.explain(what, error);
      }
      const delayMs = backoffDelayMs(attempt - 1, firstDelayMs, LONGEST_DELAY_MS);
      await sleep(delayMs * (1 + Math.random() / 4));
    }
  }

  /**
   * Waits for the next piece of a download.
   * @throws StallError
   */
  receive<T>(piece: Promise<T>): Promise<T> {
    return unlessStalled(this.timing.silenceMs, () => piece);
  }

  explain(what: string, error: unknown): BackupError {
    if (isBackupError(error)) return error;
    const { service } = this;
    const { where, proxy } = service;
    if (error instanceof IdentityError)
      return new BackupError('Destination', `cannot ${what} ${where}: ${error.message}`);
    const { status, code, message, isMissing, isImmutable, hint } = service.failureOf(error);
    if (isImmutable) return new ImmutableError(what, where, oneLine(message));
    // In any other request, the same status can only mean the bucket.
    if (isMissing && what === 'read')
      return new BackupError('NotFound', `the object does not exist in ${where}`);
    if (status === 416)
      return new BackupError('Damaged', `the object in ${where} is shorter than what was saved`);
    const advice = (proxy && proxyHint(code, status, proxy)) ?? hint ?? networkHint(code);
    const details = oneLine(message || messageOf(error));
    const route = proxy === undefined ? '' : ` through the proxy ${proxy.url.origin}`;
    const text = advice === undefined ? details : `${advice}. Details: ${details}`;
    // The error gets no `cause`, because the SDKs attach the request, which has the credentials.
    const problem = `cannot ${what} ${where}${route}: ${text}`;
    if (status === 404) return new NoDestinationError(problem);
    return status === 403 ? new DeniedError(problem) : new BackupError('Destination', problem);
  }

  private connected(): Promise<CloudClient> {
    return (this.client ??= this.service.connect());
  }

  /**
   * A credentials file may have been replaced. Returns whether the next attempt has a new client.
   */
  private reloads(used: Promise<CloudClient>, error: unknown): boolean {
    const failure = this.service.failureOf(error);
    const { isRejected = [401, 403].includes(failure.status) } = failure;
    if (!(isRejected || error instanceof IdentityError) || failure.isImmutable) return false;
    if (used !== this.client) return true;
    if (performance.now() - this.reloadedAtMs < RELOAD_INTERVAL_MS) return false;
    this.reloadedAtMs = performance.now();
    this.client = undefined;
    return true;
  }

  private isWorthRepeating(
    error: unknown,
    attempt: number,
    stalls: number,
    deadlineMs: number,
  ): boolean {
    if (isBackupError(error)) return false;
    const isInOutage = performance.now() < deadlineMs;
    // Until a request has succeeded, these errors more likely mean wrong settings than an outage.
    if (error instanceof IdentityError) return this.hasSucceeded && isInOutage;
    if (stalls >= MAX_STALLS && !(this.hasSucceeded && isInOutage)) return false;
    const { status, isTransient } = this.service.failureOf(error);
    if (status < 300) return attempt < MAX_ATTEMPTS || (this.hasSucceeded && isInOutage);
    const attempts = THROTTLED.includes(status) ? MAX_THROTTLED_ATTEMPTS : MAX_ATTEMPTS;
    const mayPass = status >= 500 ? !PERMANENT.includes(status) : [408, 429].includes(status);
    return (mayPass || isTransient === true) && (attempt < attempts || isInOutage);
  }
}
