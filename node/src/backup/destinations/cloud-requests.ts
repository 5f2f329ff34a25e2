// Timeouts, retries and error messages for a cloud's requests. The SDKs' own retries are off: they
// differ in what they repeat, and do not notice a connection that has stalled.
import { setTimeout as sleep } from 'node:timers/promises';
import { waitAtMost, backoffDelayMs, messageOf } from '../../base/index.ts';
import { realClock } from '../../platform/real-clock.ts';
import {
  BackupError,
  DeniedError,
  ImmutableError,
  NoDestinationError,
  isBackupError,
} from '../errors.ts';
import { IdentityError, oneLine, type CloudClient, type CloudService } from './cloud-service.ts';
import { networkHint, proxyHint } from './network-hints.ts';

export interface Timing {
  /** For how long to repeat a request that fails with transient errors. */
  readonly outageMs: number;
  /** The timeout of a request without a body. */
  readonly silenceMs: number;
  readonly firstDelayMs: number;
}

export const DEFAULT_TIMING: Timing = { outageMs: 0, silenceMs: 60_000, firstDelayMs: 100 };

const MAX_ATTEMPTS = 6;
/**
 * The attempts take about half a minute. A service that throttles is scaling up, so waiting helps.
 */
const MAX_THROTTLED_ATTEMPTS = 12;
const LONGEST_DELAY_MS = 5_000;
const SLOWEST_BYTES_PER_MS = 64;
/**
 * Credentials that lack one permission are rejected all the time, and a reload requests a token.
 */
const RELOAD_INTERVAL_MS = 1_000;
const THROTTLED = [429, 503];
/** Not Implemented and Insufficient Storage. */
const PERMANENT = [501, 507];

class TimeoutError extends Error {}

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
  send<T>(
    what: string,
    request: (client: CloudClient, signal: AbortSignal) => Promise<T>,
    bodyBytes = 0,
  ): Promise<T> {
    return this.repeat(what, (client) =>
      this.timed((signal) => request(client, signal), bodyBytes),
    );
  }

  /** Like `send`, for work that has its own timeouts. */
  async repeat<T>(what: string, work: (client: CloudClient) => Promise<T>): Promise<T> {
    const { outageMs, firstDelayMs } = this.timing;
    let deadlineMs: number | undefined;
    let hasReloaded = false;
    for (let attempt = 1; ; attempt++) {
      const used = this.connected();
      try {
        const result = await work(await used);
        this.hasSucceeded = true;
        return result;
      } catch (error) {
        if (!hasReloaded && this.reloads(used, error)) {
          hasReloaded = true;
          continue;
        }
        deadlineMs ??= performance.now() + outageMs;
        if (!this.isWorthRepeating(error, attempt, deadlineMs)) throw this.explain(what, error);
      }
      const delayMs = backoffDelayMs(attempt - 1, firstDelayMs, LONGEST_DELAY_MS);
      await sleep(delayMs * (1 + Math.random() / 4));
    }
  }

  async timed<T>(work: (signal: AbortSignal) => Promise<T>, bodyBytes = 0): Promise<T> {
    const aborter = new AbortController();
    const limitMs = this.timing.silenceMs + bodyBytes / SLOWEST_BYTES_PER_MS;
    const finished = work(aborter.signal).then((result) => ({ result }));
    const outcome = await waitAtMost(realClock, limitMs, finished);
    if (outcome !== undefined) return outcome.result;
    aborter.abort();
    throw new TimeoutError('the request timed out');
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

  private isWorthRepeating(error: unknown, attempt: number, deadlineMs: number): boolean {
    if (isBackupError(error)) return false;
    const isInOutage = performance.now() < deadlineMs;
    // Until a request has succeeded, these errors more likely mean wrong settings than an outage.
    if (error instanceof IdentityError) return this.hasSucceeded && isInOutage;
    if (error instanceof TimeoutError && !this.hasSucceeded) return false;
    const { status, isTransient } = this.service.failureOf(error);
    if (status < 300) return attempt < MAX_ATTEMPTS || (this.hasSucceeded && isInOutage);
    const attempts = THROTTLED.includes(status) ? MAX_THROTTLED_ATTEMPTS : MAX_ATTEMPTS;
    const mayPass = status >= 500 ? !PERMANENT.includes(status) : [408, 429].includes(status);
    return (mayPass || isTransient === true) && (attempt < attempts || isInOutage);
  }
}
