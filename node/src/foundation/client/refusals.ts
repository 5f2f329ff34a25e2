// Distinguishes a write that certainly was not applied from one whose outcome is unknown.
import { GrpcStatus, isEtcdError } from '../base/errors.ts';
import { messageOf } from '../base/index.ts';
import { statusOf } from './errors.ts';
import { wasNotExecuted } from './retry.ts';
import type { Attempts } from './transport.ts';

/** A commit failed in a way that leaves open whether it was applied. Read the keys to find out. */
export class UnknownOutcomeError extends Error {
  constructor(cause: unknown) {
    super(`the transaction may or may not have been applied: ${messageOf(cause)}`, { cause });
    this.name = 'UnknownOutcomeError';
  }
}

const REJECTED: readonly unknown[] = [
  GrpcStatus.InvalidArgument,
  GrpcStatus.NotFound,
  GrpcStatus.PermissionDenied,
  GrpcStatus.Unauthenticated,
];

/**
 * The ResourceExhausted errors that precede a proposal. Others can follow an applied write:
 * NoSpace, and a response that is too large for the server to send or for the client to receive.
 */
const EXHAUSTED_BEFORE_PROPOSAL = [
  'etcdserver: limit ',
  'write rejected: ',
  'request rejected: ',
  'grpc: received message larger than max',
  'Attempted to send message with a size larger than',
];

/** A record for the transport to fill in during a call. */
export const newAttempts = (): Attempts => ({ count: 0, sentMs: 0, mayHaveRun: false });

/** @param options those of the failed call */
export function wasRefused(
  error: unknown,
  { attempts, signal }: { readonly attempts: Attempts; readonly signal?: AbortSignal },
): boolean {
  if (attempts.count === 0) return true;
  // The reason of a cancellation can be any value, including the refusal of another call.
  if (signal?.aborted === true && error === signal.reason) return false;
  if (wasNotExecuted(error) || REJECTED.includes(statusOf(error))) return true;
  if (isEtcdError(error, 'RequestTooManyRequests')) return true;
  return (
    statusOf(error) === GrpcStatus.ResourceExhausted &&
    EXHAUSTED_BEFORE_PROPOSAL.some((text) => messageOf(error).startsWith(text))
  );
}
