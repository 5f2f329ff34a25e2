// A backup destination in kit.json.
import type { Fields } from './kit-fields.ts';

export type KitDestination =
  | KitVolume
  | KitS3
  | ({ readonly kind: 'azure' } & AzureContainer)
  | ({ readonly kind: 'gcs' } & GcsBucket);

interface KitVolume {
  readonly kind: 'volume';
  readonly path: string;
}

interface KitS3 extends Bucket {
  readonly kind: 's3';
}

export interface Bucket {
  readonly bucket: string;
  readonly prefix: string;
  /** '' for Amazon S3. */
  readonly endpoint: string;
  readonly region: string;
  /** Use path-style URLs, as most S3-compatible stores require. */
  readonly forcePathStyle: boolean;
  readonly serverSideEncryption: (typeof SERVER_SIDE_ENCRYPTIONS)[number];
  readonly kmsKeyId: string;
}

export const SERVER_SIDE_ENCRYPTIONS = ['none', 'AES256', 'aws:kms'] as const;

export interface AzureContainer {
  readonly account: string;
  readonly container: string;
  readonly prefix: string;
  /** '' for the public Azure cloud. */
  readonly endpoint: string;
}

export interface GcsBucket {
  readonly bucket: string;
  readonly prefix: string;
  /** '' for storage.googleapis.com. */
  readonly endpoint: string;
}

export function parseDestination(fields: Fields): KitDestination {
  const kind = fields.oneOf('kind', ['volume', 's3', 'azure', 'gcs']);
  if (kind === 'volume') return { kind, path: fields.text('path') };
  if (kind === 's3') return parseS3(fields);
  const common = { prefix: fields.text('prefix', true), endpoint: fields.text('endpoint', true) };
  return kind === 'gcs'
    ? { kind, bucket: fields.text('bucket'), ...common }
    : { kind, account: fields.text('account'), container: fields.text('container'), ...common };
}

function parseS3(s3: Fields): KitS3 {
  return {
    kind: 's3',
    bucket: s3.text('bucket'),
    prefix: s3.text('prefix', true),
    endpoint: s3.text('endpoint', true),
    region: s3.text('region', true),
    forcePathStyle: s3.flag('forcePathStyle'),
    serverSideEncryption: s3.oneOf('serverSideEncryption', SERVER_SIDE_ENCRYPTIONS),
    kmsKeyId: s3.text('kmsKeyId', true),
  };
}
