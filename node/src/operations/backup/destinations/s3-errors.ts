// Turns S3 errors into actionable messages.
import { withoutAdvice } from '../../../foundation/base/index.ts';
import type { Failure } from './cloud-service.ts';
import { networkHint } from './network-hints.ts';
import type { S3Location } from './s3-url.ts';

/** S3 sends these error codes with status 400. */
const REJECTED_TOKEN = ['ExpiredToken', 'InvalidToken', 'TokenRefreshRequired'];
const TRANSIENT = [
  'IncompleteBody',
  'BadDigest',
  'RequestTimeout',
  'Throttling',
  'ThrottlingException',
  'SlowDown',
];
const TOO_LARGE =
  'the request is too large for the S3 server or a proxy in front of it: lower partSizeMiB, or raise the size limit';

/**
 * The errors for an immutable object in a bucket without versions, from versitygw, Cloudflare and
 * Google. Amazon adds a version or a delete marker instead.
 */
const IMMUTABLE = new RegExp(
  'protected by object lock|' +
    '^(ObjectLockedByBucketPolicy|RetentionPolicyNotMet|ObjectUnderActiveHold) ',
  'i',
);

export interface S3Failure {
  readonly name?: string;
  readonly message?: string;
  readonly code?: string;
  /** Set when a proxy rejected CONNECT. */
  readonly statusCode?: number;
  readonly $metadata?: { readonly httpStatusCode?: number; readonly clockSkewCorrected?: true };
}

/** A successful response that did not come from an S3 server. */
export class NotS3Error extends Error {
  override readonly name = 'NotS3Error';
}

/** The object does not exist, as opposed to the bucket. */
export function isMissing(error: unknown): boolean {
  const { name, $metadata } = error as S3Failure; // all fields are optional
  return name === 'NoSuchKey' || (name === 'NotFound' && $metadata?.httpStatusCode === 404);
}

export function s3FailureOf(error: unknown, place: S3Location): Failure {
  const failure = error as S3Failure; // all fields are optional, so any thrown value fits
  const { name = '', code = '', $metadata } = failure;
  const status = failure.statusCode ?? $metadata?.httpStatusCode ?? 0;
  // The same client then signs with the server's time.
  const wasSkewed = $metadata?.clockSkewCorrected === true;
  return {
    status,
    code,
    message: wordsOf(failure, error),
    isMissing: isMissing(error),
    isImmutable: IMMUTABLE.test(`${name} ${failure.message}`),
    isRejected: !wasSkewed && ([401, 403].includes(status) || REJECTED_TOKEN.includes(name)),
    isTransient: wasSkewed || TRANSIENT.includes(name),
    hint: hintOf(failure, place),
  };
}

/**
 * The server's message, if it adds to the code, for example by naming the missing permission or the
 * bucket policy.
 */
function wordsOf({ name = '', message }: S3Failure, error: unknown): string {
  if (message === undefined) return String(error);
  const words = withoutAdvice(message.trim());
  return words === '' || words === name || /^unknown/i.test(words) ? name : `${words} (${name})`;
}

function hintOf(failure: S3Failure, place: S3Location): string | undefined {
  const { name = '', code = '', message = '' } = failure;
  const status = failure.$metadata?.httpStatusCode;
  if (/\bkms:|KMS key/i.test(message) || name.startsWith('KMS.')) {
    return "the bucket's KMS key cannot be used: the credentials need kms:GenerateDataKey and kms:Decrypt on it";
  }
  return hintByName(name, place) ?? networkHint(code) ?? hintByStatus(status);
}

function hintByName(name: string, place: S3Location): string | undefined {
  switch (name) {
    case 'NoSuchBucket':
      return 'the bucket does not exist. Create it first; Binnacle does not create buckets';
    case 'InvalidAccessKeyId':
    case 'XAdminUserNotFound': // versitygw
    case 'SignatureDoesNotMatch':
      return `invalid credentials (${name}): check AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY`;
    case 'ExpiredToken':
      return 'the credentials have expired: update the credentials file, which is read again, or restart with a new AWS_SESSION_TOKEN';
    case 'AccessDenied':
      return 'access denied: the credentials need s3:ListBucket, GetObject, PutObject, DeleteObject, AbortMultipartUpload and ListBucketMultipartUploads';
    case 'PermanentRedirect':
    case 'AuthorizationHeaderMalformed':
      return `the bucket is not in ${place.region || 'the region from AWS_REGION, the AWS profile or the default'}: set region=… in the URL`;
    case 'NotS3Error':
      return 'the endpoint is not an S3 API. Check the URL and port; it may point to a web console';
    case 'QuotaExceeded':
    case 'XMinioStorageFull':
      return 'the storage is full. Free up space, or keep fewer backups (--keep, --keep-days)';
    case 'EntityTooLarge':
      return TOO_LARGE;
    case 'TimeoutError':
      return 'the request timed out';
    default:
      return undefined;
  }
}

function hintByStatus(status = 0): string | undefined {
  if (status >= 300 && status < 400) {
    return `the server responded with a redirect (HTTP ${status}), and redirects are not followed: set endpoint to the server's own URL, with the correct scheme (http or https)`;
  }
  if (status === 413) return TOO_LARGE;
  if (status === 507) return 'the storage is full (HTTP 507)';
  return status === 403 ? 'access denied (HTTP 403)' : undefined;
}
