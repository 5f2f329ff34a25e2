// Turns S3 errors into actionable messages.
import { withoutAdvice } from '../../base/index.ts';
import { BackupError, ImmutableError } from '../errors.ts';
import type { ProxySetting } from '../../platform/proxy-settings.ts';
import { IdentityError } from './cloud-service.ts';
import { networkHint, proxyHint } from './network-hints.ts';
import type { S3Location } from './s3-url.ts';

const MIB = 1 << 20;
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
  readonly $metadata?: { readonly httpStatusCode?: number };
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

/** Returns a BackupError unchanged. */
export function explainS3(
  what: string,
  error: unknown,
  place: S3Location,
  proxy?: ProxySetting,
): BackupError {
  if (error instanceof BackupError) return error;
  const failure = error as S3Failure; // all fields are optional, so any thrown value fits
  const where = `bucket ${place.bucket}${place.endpoint === '' ? '' : ` at ${place.endpoint}`}`;
  const { name = '', code = '', statusCode = failure.$metadata?.httpStatusCode } = failure;
  const cause = { cause: error };
  if (error instanceof IdentityError) {
    return new BackupError('Destination', `cannot ${what} ${where}: ${error.message}`, cause);
  }
  if (isMissing(error)) {
    return new BackupError('NotFound', `the object does not exist in ${where}`, cause);
  }
  if (IMMUTABLE.test(`${name} ${failure.message}`))
    return new ImmutableError(what, where, wordsOf(failure, error));
  if (name === 'InvalidRange') {
    return new BackupError(
      'Damaged',
      `the object in ${where} is shorter than what was saved`,
      cause,
    );
  }
  const hint = (proxy && proxyHint(code, statusCode, proxy)) ?? hintOf(failure, place);
  const said = wordsOf(failure, error);
  const text = hint === undefined ? said : said === '' ? hint : `${hint}. Details: ${said}`;
  const route = proxy === undefined ? '' : ` through the proxy ${proxy.url.origin}`;
  return new BackupError('Destination', `cannot ${what} ${where}${route}: ${text}`, cause);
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
  if (/^Exceeded \d+ parts/.test(message)) {
    return `the backup exceeds the S3 limit on the number of parts: set partSizeMiB higher than ${place.partBytes / MIB}`;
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
    case 'CredentialsProviderError':
      return 'no credentials were found: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or on Kubernetes bind the ServiceAccount NAME-backup to an IAM role and restart the pod';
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
