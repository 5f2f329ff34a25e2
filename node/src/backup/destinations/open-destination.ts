// Opens the destination that a URL or path names.
import { resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Destination } from './destination.ts';
import { BackupError } from '../errors.ts';
import { DirectoryDestination } from './directory.ts';
import { parseS3Url } from './s3-url.ts';
import { URL_FORMS, serviceOf } from './urls.ts';

/**
 * Accepts `/path`, `file:///path` or `s3://bucket/prefix?endpoint=…&region=…`.
 * @param outageMs how long an S3 request waits for a server that has become unavailable
 * @throws BackupError Destination for any other URL
 */
export async function openDestination(url: string, outageMs = 0): Promise<Destination> {
  if (serviceOf(url) === 's3') {
    // The S3 client is slow to load, and most commands do not need it.
    const { S3Destination } = await import('./s3.ts');
    return new S3Destination(parseS3Url(url), undefined, outageMs);
  }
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
      `${JSON.stringify(url)} is not a valid backup destination: use a directory (/path), ${URL_FORMS}`,
    );
  }
  return new DirectoryDestination(resolve(url));
}
