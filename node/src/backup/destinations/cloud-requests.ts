// Timeouts, retries and error messages for a cloud's requests. The SDKs' own retries are off: they
// differ in what they repeat, and neither notices a connection that has stalled.
import { setTimeout as sleep } from 'node:timers/promises';
import { backoffDelayMs, messageOf } from '../../base/index.ts';
import type { ProxySetting } from '../../platform/proxy-settings.ts';
import { BackupError, ImmutableError, isBackupError } from '../errors.ts';
import { IdentityError, oneLine, type CloudClient, type CloudService } from './cloud-service.ts';
import { networkHint, proxyHint } from './network-hints.ts';
import { prepareProxy } from './sdk-proxy.ts';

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
const TRANSIENT = [408, 500, 502, 504, ...THROTTLED];

class TimeoutError extends Error {}

export class CloudRequests {
  private readonly service: CloudService;
  private readonly timing: Timing;
  private readonly proxy: ProxySetting | undefined;
  private client: Promise<CloudClient> | undefined;
  private connectedAtMs = 0;
  private hasSucceeded = false;

  /** @throws BackupError Destination */
  constructor(service: CloudService, timing: Timing) {
    this.service = service;
    this.timing = timing;
    this.proxy = prepareProxy(service.endpoint, service.loginUrls);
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
    const expired = Promise.withResolvers<never>();
    const expire = (): void => {
      expired.reject(new TimeoutError('the request timed out'));
      aborter.abort();
    };
    const timer = setTimeout(expire, this.timing.silenceMs + bodyBytes / SLOWEST_BYTES_PER_MS);
    try {
      return await Promise.race([expired.promise, work(aborter.signal)]);
    } finally {
      clearTimeout(timer);
    }
  }

  explain(what: string, error: unknown): BackupError {
    if (isBackupError(error)) return error;
    const { proxy, service } = this;
    const { where } = service;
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
    return new BackupError('Destination', `cannot ${what} ${where}${route}: ${text}`);
  }

  private connected(): Promise<CloudClient> {
    if (this.client === undefined) {
      this.connectedAtMs = performance.now();
      this.client = this.service.connect();
    }
    return this.client;
  }

  /**
   * A credentials file may have been replaced. Returns whether the next attempt has a new client.
   */
  private reloads(used: Promise<CloudClient>, error: unknown): boolean {
    const { status, isImmutable } = this.service.failureOf(error);
    const isRejected = error instanceof IdentityError || [401, 403].includes(status);
    if (!isRejected || isImmutable) return false;
    if (used !== this.client) return true;
    if (performance.now() - this.connectedAtMs < RELOAD_INTERVAL_MS) return false;
    this.client = undefined;
    return true;
  }

  private isWorthRepeating(error: unknown, attempt: number, deadlineMs: number): boolean {
    const isInOutage = performance.now() < deadlineMs;
    // Until a request has succeeded, these errors more likely mean wrong settings than an outage.
    if (error instanceof IdentityError) return this.hasSucceeded && isInOutage;
    if (error instanceof TimeoutError && !this.hasSucceeded) return false;
    const { status } = this.service.failureOf(error);
    if (status < 300) return attempt < MAX_ATTEMPTS || (this.hasSucceeded && isInOutage);
    const attempts = THROTTLED.includes(status) ? MAX_THROTTLED_ATTEMPTS : MAX_ATTEMPTS;
    return TRANSIENT.includes(status) && (attempt < attempts || isInOutage);
  }
}
