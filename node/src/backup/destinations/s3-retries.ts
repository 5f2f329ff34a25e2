// Repeats S3 requests that the SDK has given up on. Its own retries last about two seconds, cover
// only some errors, and draw on a quota that a long restore can exhaust. It also reads a
// credentials file only once.
import { setTimeout as sleep } from 'node:timers/promises';
import type { S3Client } from '@aws-sdk/client-s3';
import type { S3Failure } from './s3-errors.ts';

const FIRST_DELAY_MS = 100;
const LONGEST_DELAY_MS = 3_000;
/** Credentials that lack one permission are rejected all the time, and a reload may query STS. */
const RELOAD_INTERVAL_MS = 1_000;
/** S3 sends these error codes with status 400. */
const REJECTED_TOKEN = ['ExpiredToken', 'InvalidToken', 'TokenRefreshRequired'];
const DAMAGED_IN_TRANSIT = ['IncompleteBody', 'BadDigest', 'RequestTimeout'];
/** Not Implemented and Insufficient Storage. */
const PERMANENT_SERVER_ERRORS = [501, 507];

export function retryDelayMs(failures: number): number {
  return Math.min(FIRST_DELAY_MS * 2 ** (failures - 1), LONGEST_DELAY_MS);
}

/** @param outageMs for how long to repeat a request that fails with transient errors */
export function addRetries(client: S3Client, outageMs: number): void {
  const credentials = new Credentials(client);
  let hasSucceeded = false;
  client.middlewareStack.add(
    (next) => async (call) => {
      let deadlineMs: number | undefined;
      let hasReloaded = false;
      for (let failures = 1; ; failures++) {
        const used = await credentials.current();
        try {
          const result = await next(call);
          hasSucceeded = true;
          return result;
        } catch (error) {
          const failure = error as S3Failure; // all fields are optional
          if (isRejection(failure) && !hasReloaded && (await credentials.reload()) !== used) {
            hasReloaded = true;
            continue;
          }
          deadlineMs ??= performance.now() + outageMs;
          if (!isTransient(failure, hasSucceeded) || performance.now() >= deadlineMs) throw error;
        }
        await sleep(retryDelayMs(failures));
      }
    },
    { step: 'initialize', name: 'binnacleRetries' },
  );
}

function isRejection({ name = '', $metadata }: S3Failure): boolean {
  return [401, 403].includes($metadata?.httpStatusCode ?? 0) || REJECTED_TOKEN.includes(name);
}

/**
 * Until a request has succeeded, a network error or an unreadable response more likely means a
 * wrong endpoint.
 */
function isTransient({ name = '', $metadata }: S3Failure, hasSucceeded: boolean): boolean {
  const status = $metadata?.httpStatusCode ?? 0;
  if (status < 300) return hasSucceeded;
  if (status >= 500) return !PERMANENT_SERVER_ERRORS.includes(status);
  return status === 408 || status === 429 || DAMAGED_IN_TRANSIT.includes(name);
}

/** Both methods return a text that changes with the credentials. */
class Credentials {
  private readonly client: S3Client;
  private reloading: Promise<unknown> | undefined;
  private reloadedAtMs = -Infinity;

  constructor(client: S3Client) {
    this.client = client;
  }

  async current(): Promise<string> {
    const { accessKeyId, secretAccessKey, sessionToken } = await this.client.config.credentials();
    return [accessKeyId, secretAccessKey, sessionToken].join();
  }

  async reload(): Promise<string> {
    if (performance.now() - this.reloadedAtMs >= RELOAD_INTERVAL_MS) {
      this.reloadedAtMs = performance.now();
      // If the file is being rewritten, the server's rejection is reported, and the next one
      // reloads again.
      this.reloading = this.client.config.credentials({ forceRefresh: true }).catch(() => {});
    }
    await this.reloading;
    return this.current();
  }
}
