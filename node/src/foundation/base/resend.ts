// The errors on which etcd's Go client retries a write (client/v3/retry.go, retry_interceptor.go).
// A call must not return one of them once its write may have been proposed.
import { EtcdError, GrpcStatus, StatusError, type ErrorCode } from './errors.ts';

/** With UNAVAILABLE, this exact text tells a client that its write was not executed. */
export const NOT_CONNECTED = 'there is no connection available';

const RESENT_CODES: ReadonlySet<ErrorCode> = new Set([
  'InvalidAuthToken',
  'AuthOldRevision',
  'UserEmpty',
  'NotSupportedForLearner',
]);

export function isNotConnected(error: unknown): boolean {
  if (!(error instanceof StatusError)) return false;
  return error.status === GrpcStatus.Unavailable && error.message === NOT_CONNECTED;
}

export function triggersClientRetry(error: unknown): error is EtcdError | StatusError {
  if (!(error instanceof EtcdError || error instanceof StatusError)) return false;
  if (error instanceof EtcdError && RESENT_CODES.has(error.code)) return true;
  if (isNotConnected(error)) return true;
  const { status } = error;
  return status === GrpcStatus.DeadlineExceeded || status === GrpcStatus.Canceled;
}
