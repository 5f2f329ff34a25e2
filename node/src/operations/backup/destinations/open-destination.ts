// Opens the destination that a URL or path names.
import { resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { CloudDestination } from './cloud-destination.ts';
import type { CloudService } from './cloud-service.ts';
import type { Destination } from './destination.ts';
import { BackupError } from '../errors.ts';
import { DirectoryDestination } from './directory.ts';
import { parseS3Url } from './s3-url.ts';
import { URL_FORMS, parseAzureUrl, parseGcsUrl, serviceOf } from './urls.ts';

/**
 * Accepts a path, a `file://` URL or the URL of a bucket. Only then is its SDK loaded, which is
 * slow.
 * @param outageMs how long a request waits for a service that has become unavailable
 * @throws BackupError Destination for any other URL
 */
export async function openDestination(url: string, outageMs = 0): Promise<Destination> {
  const service = await openService(url);
  if (service !== undefined) return new CloudDestination(service, { outageMs });
  if (url.startsWith('file://')) {
    try {
      return new DirectoryDestination(fileURLToPath(url));
    } catch (error) {
      throw new BackupError(
        'Destination',
        `invalid backup destination ${url}: ${String(error)}; use file:///path`,
      );
    }
  }
  if (url === '' || /^[a-z][a-z0-9+.-]*:\/\//i.test(url)) {
    throw new BackupError(
      'Destination',
      `${JSON.stringify(url.replace(/\?.*/s, ''))} is not a valid backup destination: use a directory (/path), ${URL_FORMS}`,
    );
  }
  return new DirectoryDestination(resolve(url));
}

/** Undefined unless the URL names a bucket. */
export async function openService(url: string): Promise<CloudService | undefined> {
  const service = serviceOf(url);
  if (service === 's3') return (await import('./s3.ts')).s3Service(parseS3Url(url));
  if (service === 'azure') return (await import('./azure.ts')).azureService(parseAzureUrl(url));
  return service && (await import('./gcs.ts')).gcsService(parseGcsUrl(url));
}
