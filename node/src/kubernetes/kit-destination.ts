// A backup destination in kit.json.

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
