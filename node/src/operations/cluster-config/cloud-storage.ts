// The object storage services that backups can be written to.
import { choice, flag, objectName, section, text, optionalText } from './fields.ts';

/** Legacy S3 buckets and other object stores allow more characters than new S3 buckets do. */
const BUCKET = /^[A-Za-z0-9][A-Za-z0-9._-]{1,253}[A-Za-z0-9]$/;
const GCS_BUCKET = /^[a-z0-9][a-z0-9._-]{1,220}[a-z0-9]$/;
const AZURE_ACCOUNT = /^[a-z0-9]{3,24}$/;
const AZURE_CONTAINER = /^[a-z0-9][a-z0-9-]{1,61}[a-z0-9]$/;
const WEB_ADDRESS = /^https?:\/\/[^/]+/;
/** A query could hold a SAS token, which must not be stored in a ConfigMap. */
const PLAIN_ADDRESS = /^https?:\/\/[^/?@]+(\/[^?]*)?$/;

const prefix = text('an object key prefix, such as binnacle/')
  .default('')
  .describe(
    'Object key prefix. Defaults to <namespace>/<name>/. It must be unique per cluster, so set it if two Kubernetes clusters share a bucket.',
  );

const secret = objectName('the name of a Secret').default('');

export const s3 = section({
  bucket: optionalText(
    'a bucket name',
    BUCKET,
    'a bucket name without s3:// or slashes: letters, digits, dots, dashes and underscores',
  ).describe('Bucket name.'),
  prefix,
  endpoint: optionalText('a URL, such as https://s3.example.com', WEB_ADDRESS).describe(
    'URL of an S3-compatible store. Empty uses Amazon S3.',
  ),
  region: text('a region, such as eu-central-1').default('us-east-1').describe('Bucket region.'),
  forcePathStyle: flag()
    .default(true)
    .describe('Use path-style URLs instead of virtual-hosted-style URLs.'),
  credentialsSecret: secret.describe(
    'Secret with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. Empty uses the credentials that the platform provides to the pod.',
  ),
  serverSideEncryption: choice('ServerSideEncryption', ['none', 'AES256', 'aws:kms'], {
    names: { 'aws:kms': 'kms' },
  })
    .default('none')
    .describe('Server-side encryption.'),
  kmsKeyId: text('a KMS key ID')
    .default('')
    .describe(
      'KMS key ID for aws:kms. Empty uses the default key of the bucket or the AWS managed key.',
    ),
});

export const azure = section({
  account: optionalText(
    'a storage account name',
    AZURE_ACCOUNT,
    'a storage account name: 3 to 24 lowercase letters and digits',
  ).describe('Storage account name.'),
  container: optionalText(
    'a container name',
    AZURE_CONTAINER,
    'a container name: 3 to 63 lowercase letters, digits and dashes',
  ).describe('Container name.'),
  prefix,
  endpoint: optionalText(
    'a URL without a query, such as https://example.blob.core.usgovcloudapi.net',
    PLAIN_ADDRESS,
  ).describe("URL of the account's Blob service. Empty uses the public Azure cloud."),
  credentialsSecret: secret.describe(
    'Secret with AZURE_STORAGE_KEY, or AZURE_STORAGE_SAS_TOKEN, or AZURE_TENANT_ID, AZURE_CLIENT_ID and AZURE_CLIENT_SECRET. Empty uses workload identity.',
  ),
});

export const gcs = section({
  bucket: optionalText(
    'a bucket name',
    GCS_BUCKET,
    'a bucket name without gs:// or slashes: lowercase letters, digits, dots, dashes and underscores',
  ).describe('Bucket name.'),
  prefix,
  endpoint: optionalText(
    'a URL without a query, such as https://storage-example.p.googleapis.com',
    PLAIN_ADDRESS,
  ).describe('URL of a private or regional endpoint. Empty uses storage.googleapis.com.'),
  credentialsSecret: secret.describe(
    'Secret whose "key.json" entry holds a service account key. Empty uses workload identity.',
  ),
});
