// An S3 bucket with Object Lock, which retains every object for a day.
import { S3 } from '@aws-sdk/client-s3';

export async function createLockedBucket(
  endpoint: string,
  bucket: string,
  credentials: { readonly accessKeyId: string; readonly secretAccessKey: string },
): Promise<void> {
  const client = new S3({ endpoint, region: 'us-east-1', credentials });
  await client.createBucket({ Bucket: bucket, ObjectLockEnabledForBucket: true });
  await client.putObjectLockConfiguration({
    Bucket: bucket,
    ObjectLockConfiguration: {
      ObjectLockEnabled: 'Enabled',
      Rule: { DefaultRetention: { Mode: 'COMPLIANCE', Days: 1 } },
    },
  });
  client.destroy();
}
