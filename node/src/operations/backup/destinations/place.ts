// Compares the names of destinations. Different names can still lead to one place; see
// same-place.ts.
import { resolve } from 'node:path';
import { parseS3Url } from './s3-url.ts';
import { parseAzureUrl, parseGcsUrl, serviceOf } from './urls.ts';

export function namesSamePlace(url: string, other: string): boolean {
  if (url === other) return true;
  try {
    return placeOf(url) === placeOf(other);
  } catch {
    // The command reports the invalid URL when it opens the destination.
    return false;
  }
}

/** Leaves out what does not change where backups are stored, such as a trailing slash or `sse`. */
function placeOf(url: string): string {
  const service = serviceOf(url);
  if (service === undefined) return resolve(url);
  const parse = { s3: parseS3Url, azure: parseAzureUrl, gcs: parseGcsUrl }[service];
  const place = parse(url);
  const root = 'bucket' in place ? place.bucket : `${place.account}/${place.container}`;
  return [service, place.endpoint.replace(/\/+$/, ''), root, place.prefix].join(' ');
}
