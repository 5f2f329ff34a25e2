// A backup destination in kit.json.

export type KitDestination =
  | { readonly kind: 'volume'; readonly path: string }
  | ({ readonly kind: 's3' } & Bucket)
  | ({ readonly kind: 'azure' } & AzureContainer)
  | ({ readonly kind: 'gcs' } & GcsBucket);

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
