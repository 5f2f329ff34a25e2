// Retries API server requests. A busy server rejects requests unprocessed (429, API Priority and
// Fairness) with a Retry-After header, and a restarting one resets connections.
import { setTimeout as sleep } from 'node:timers/promises';
import { backoffDelayMs, codeOf } from '../../foundation/base/index.ts';
import { isKubernetesError } from './errors.ts';
import type { ApiResponse } from './http.ts';

const TOO_MANY_REQUESTS = 429;
const FIRST_PAUSE_MS = 250;
const LONGEST_PAUSE_MS = 5_000;
/** Errors that are expected while the API server or the network recovers. */
const TRANSIENT_CODES = [
  'ECONNRESET',
  'ECONNREFUSED',
  'EPIPE',
  'ETIMEDOUT',
  'EHOSTUNREACH',
  'EAI_AGAIN',
];

export type Pause = (ms: number) => Promise<void>;

/**
 * Retries for up to `retryForMs`. A write is retried only if it certainly had no effect.
 * @returns the last response, whatever its status
 */
export async function withRetry(
  method: string,
  exchange: () => Promise<ApiResponse>,
  retryForMs: number,
  pause: Pause = sleep,
): Promise<ApiResponse> {
  const isRead = method === 'GET';
  const deadlineMs = performance.now() + retryForMs;
  for (let attempt = 0; ; attempt++) {
    const outcome = await exchange().catch((error: unknown) => {
      if (isRead && isTransient(error)) return { error };
      throw error;
    });
    if (!('error' in outcome) && !isRetryable(outcome, isRead)) return outcome;
    const grownMs = backoffDelayMs(attempt, FIRST_PAUSE_MS, LONGEST_PAUSE_MS);
    // Add jitter, so that requests that were rejected together do not return together.
    const wantedMs = 'error' in outcome ? undefined : outcome.retryAfterMs;
    const pauseMs = (wantedMs ?? grownMs) * (1 + Math.random() / 4);
    if (performance.now() + pauseMs > deadlineMs) {
      if ('error' in outcome) throw outcome.error;
      return outcome;
    }
    await pause(pauseMs);
  }
}

function isRetryable({ status }: ApiResponse, isRead: boolean): boolean {
  return status === TOO_MANY_REQUESTS || (isRead && status >= 500);
}

function isTransient(error: unknown): boolean {
  if (!isKubernetesError(error)) return false;
  if (error.reason === 'Timeout') return true;
  const code = codeOf(error.cause);
  return error.reason === 'Unreachable' && TRANSIENT_CODES.includes(code ?? '');
}
