// Retry rules, the same as those of etcd's client. Reads and idempotent calls are retried on any
// Unavailable error. Writes are retried only if they provably never reached the server application.
import { backoffDelayMs } from '../base/pause.ts';
import { GrpcStatus, isEtcdError, StatusError } from '../base/errors.ts';
import { NOT_CONNECTED } from '../base/resend.ts';
import { onAbort } from './abort.ts';
import { statusOf } from './errors.ts';

/** `repeatable`: the call is idempotent. `once`: it must not be executed twice. */
export type RetryPolicy = 'repeatable' | 'once';

// grpc-js messages for calls that never left the process, or that the peer rejected before
// processing them (RFC 9113, section 8.7).
const NOT_SENT = [
  'No connection established',
  'Name resolution failed',
  'Channel closed before call started',
  'Stream refused by server',
  // Sent by a member for a write that it queued and never proposed.
  NOT_CONNECTED,
];

/** Node.js's ERR_HTTP2_OUT_OF_STREAMS, which grpc-js appends to the message of an Internal error. */
export const OUT_OF_STREAM_IDS =
  'No stream ID is available because maximum stream ID has been reached';

/** The call was never sent, and its channel has been replaced, so it can be resent. */
export function isOutOfStreamIds(error: unknown): boolean {
  if (!(error instanceof StatusError) || error.status !== GrpcStatus.Internal) return false;
  return error.message.endsWith(OUT_OF_STREAM_IDS);
}

/** True if the server cannot have executed the failed call. */
export function wasNotExecuted(error: unknown): boolean {
  if (isOutOfStreamIds(error)) return true;
  if (!(error instanceof StatusError) || error.status !== GrpcStatus.Unavailable) return false;
  return NOT_SENT.some((text) => error.message.startsWith(text));
}

/** @param endpoints the number of available endpoints */
export function mayRetry(error: unknown, policy: RetryPolicy, endpoints: number): boolean {
  // A learner rejects the call before executing it, and another endpoint may be a voting member.
  if (isEtcdError(error, 'NotSupportedForLearner')) return endpoints > 1;
  if (policy === 'once') return wasNotExecuted(error);
  return statusOf(error) === GrpcStatus.Unavailable || isOutOfStreamIds(error);
}

/** The call's token is no longer valid, and the call was not executed. */
export function isTokenError(error: unknown): boolean {
  return (
    isEtcdError(error, 'InvalidAuthToken') ||
    isEtcdError(error, 'AuthOldRevision') ||
    isEtcdError(error, 'UserEmpty')
  );
}

/**
 * True if a stream that failed with this error can be reopened, on the same or another endpoint.
 */
export function mayReopen(error: unknown, endpoints: number): boolean {
  if (isEtcdError(error, 'NotSupportedForLearner')) return endpoints > 1;
  switch (statusOf(error)) {
    case GrpcStatus.Unavailable:
    case GrpcStatus.Internal:
    case GrpcStatus.Canceled:
    case GrpcStatus.Unknown:
    case GrpcStatus.Aborted:
    case GrpcStatus.DeadlineExceeded:
    case GrpcStatus.ResourceExhausted:
      return true;
    default:
      return false;
  }
}

const FIRST_BACKOFF_MS = 25;
const LAST_BACKOFF_MS = 500;

/** The delay before retry number `attempt` (starting at 1), with 10% jitter. */
export function backoffMs(attempt: number): number {
  const delayMs = backoffDelayMs(attempt - 1, FIRST_BACKOFF_MS, LAST_BACKOFF_MS);
  return delayMs * (0.9 + 0.2 * Math.random());
}

/** Resolves after `delayMs`, or rejects with the signal's reason if it is aborted first. */
export function pause(delayMs: number, signal?: AbortSignal): Promise<void> {
  return new Promise((resolve, reject) => {
    signal?.throwIfAborted();
    const timer = setTimeout(() => {
      unsubscribe();
      resolve();
    }, delayMs);
    const unsubscribe = onAbort(signal, () => {
      clearTimeout(timer);
      reject(signal?.reason as Error);
    });
  });
}

/** Settles like `promise`, or rejects with the signal's reason if it is aborted first. */
export async function unlessAborted<T>(
  promise: Promise<T>,
  signal: AbortSignal | undefined,
): Promise<T> {
  if (!signal) return promise;
  let unsubscribe = (): void => {};
  const aborted = new Promise<never>((_, reject) => {
    const abort = () => reject(signal.reason as Error);
    if (signal.aborted) abort();
    else unsubscribe = onAbort(signal, abort);
  });
  try {
    return await Promise.race([aborted, promise]);
  } finally {
    unsubscribe();
  }
}
