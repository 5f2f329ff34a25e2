// The client's errors: EtcdError with etcd's codes, or StatusError with gRPC's.
import type { ServiceError } from '@grpc/grpc-js';
import { EtcdError, errorCodeFromText, GrpcStatus, StatusError } from '../base/errors.ts';

/**
 * The watch's start revision has been compacted. Read the range again, then watch from the read's
 * revision + 1.
 */
export class WatchCompactedError extends EtcdError {
  /** The compaction revision. A watch can start at this revision + 1. */
  readonly compactRevision: number;

  constructor(compactRevision: number) {
    super('Compacted');
    this.name = 'WatchCompactedError';
    this.compactRevision = compactRevision;
  }
}

/**
 * A lease kept alive by a Lease or Session has expired, or may have because no renewal was
 * confirmed for a full TTL.
 */
export class LeaseLostError extends Error {
  readonly leaseId: bigint;

  constructor(leaseId: bigint, reason: string) {
    super(`lease ${leaseId.toString(16)} is lost: ${reason}`);
    this.name = 'LeaseLostError';
    this.leaseId = leaseId;
  }
}

/**
 * The key of a lock or a candidacy was deleted, a restore changed its queue, or permission to read
 * the key was denied for a whole TTL. The session continues.
 */
export class LockLostError extends Error {
  readonly key: string;

  constructor(key: string, reason = 'it was deleted or the data was restored') {
    super(`${JSON.stringify(key)} has lost its place in the queue, because ${reason}`);
    this.name = 'LockLostError';
    this.key = key;
  }
}

/**
 * Maps a gRPC status to an EtcdError if its text is in base/errors.ts, otherwise to a StatusError.
 */
export function errorFromStatus(status: number, text: string): EtcdError | StatusError {
  const code = errorCodeFromText(text);
  if (code !== undefined) return new EtcdError(code);
  // The set of gRPC codes is fixed, so any other value is treated as Unknown.
  const known = Object.values(GrpcStatus).find((value) => value === status);
  return new StatusError(known ?? GrpcStatus.Unknown, text);
}

export function isServiceError(error: unknown): error is ServiceError {
  return error instanceof Error && 'code' in error && 'details' in error;
}

/** Converts a grpc-js error, and returns any other value unchanged. */
export function toClientError(error: unknown): unknown {
  if (!isServiceError(error)) return error;
  // grpc-js describes its internal state here. Scripts look for Go's text.
  const isLocalTimeout = error.details.startsWith('Deadline exceeded');
  return errorFromStatus(error.code, isLocalTimeout ? 'context deadline exceeded' : error.details);
}

/** Returns undefined for anything but an EtcdError or StatusError. */
export function statusOf(error: unknown): GrpcStatus | undefined {
  return error instanceof EtcdError || error instanceof StatusError ? error.status : undefined;
}

/**
 * Parses a watch's cancel reason, which servers send either bare or as a formatted Go status: `rpc
 * error: code = PermissionDenied desc = etcdserver: permission denied`.
 */
export function errorFromCancelReason(reason: string): EtcdError | StatusError {
  const text = reason.replace(/^rpc error: code = \w+ desc = /, '');
  return errorFromStatus(GrpcStatus.FailedPrecondition, text);
}
