// Parses and formats the URLs of destinations. No SDK is loaded for that.
import type { KitBackup } from '../../cluster-config/index.ts';
import type { AzureContainer, GcsBucket, KitDestination } from '../../kubernetes/index.ts';
import { BackupError } from '../errors.ts';
import { s3UrlOf } from './s3-url.ts';

export const URL_FORMS =
  's3://BUCKET/PREFIX, azure://ACCOUNT/CONTAINER/PREFIX or gs://BUCKET/PREFIX';

const SERVICES = { s3: 's3://', azure: 'azure://', gcs: 'gs://' } as const;
export type Service = keyof typeof SERVICES;

/** Undefined for a directory. */
export function serviceOf(url: string): Service | undefined {
  return (Object.keys(SERVICES) as Service[]).find((one) => url.startsWith(SERVICES[one]));
}

/** A URL, or the path of a directory. */
export function urlOf(place: KitDestination): string {
  if (place.kind === 'volume') return place.path;
  if (place.kind === 's3') return s3UrlOf(place);
  const root = place.kind === 'gcs' ? place.bucket : `${place.account}/${place.container}`;
  const prefix = trimmed(place.prefix).replaceAll(/[%?]/g, encodeURIComponent);
  const { endpoint } = place;
  const query = endpoint === '' ? '' : `?${new URLSearchParams({ endpoint }).toString()}`;
  return `${SERVICES[place.kind]}${root}${prefix === '' ? '' : `/${prefix}`}${query}`;
}

/** Returns the URL of the destination configured in kit.json. */
export function kitDestination({ destination }: Pick<KitBackup, 'destination'>): string {
  return urlOf(destination);
}

/**
 * The prefix has no leading or trailing slashes.
 * @throws BackupError Destination
 */
export function parseAzureUrl(url: string): AzureContainer {
  const form = /^azure:\/\/([a-z0-9]{3,24})\/([a-z0-9][a-z0-9-]{2,62})(?=[/?]|$)/;
  const [root, account = '', container = ''] = form.exec(url) ?? [];
  if (root === undefined)
    throw wrong(
      url,
      'expected azure://ACCOUNT/CONTAINER/PREFIX, with the lowercase names of the storage account and the container',
    );
  return { account, container, ...parseRest(url, root.length) };
}

/**
 * The prefix has no leading or trailing slashes.
 * @throws BackupError Destination
 */
export function parseGcsUrl(url: string): GcsBucket {
  const [root, bucket = ''] = /^gs:\/\/([a-z0-9][a-z0-9._-]{2,221})(?=[/?]|$)/.exec(url) ?? [];
  if (root === undefined)
    throw wrong(url, 'expected gs://BUCKET/PREFIX, with the lowercase name of the bucket');
  return { bucket, ...parseRest(url, root.length) };
}

function parseRest(url: string, from: number): { prefix: string; endpoint: string } {
  const [path = '', ...query] = url.slice(from).split('?');
  const parameters = new URLSearchParams(query.join('?'));
  const unknown = [...parameters.keys()].find((name) => name !== 'endpoint');
  if (unknown !== undefined)
    throw wrong(
      url,
      `unknown parameter ${unknown}; the only parameter is endpoint, and credentials are read from the environment`,
    );
  const endpoint = parameters.get('endpoint') ?? '';
  if (
    endpoint !== '' &&
    !(/^https?:\/\/[^/?@]+(\/[^?]*)?$/.test(endpoint) && URL.canParse(endpoint))
  )
    throw wrong(url, 'endpoint must be an http or https URL without credentials or a query');
  let prefix: string;
  try {
    prefix = trimmed(decodeURIComponent(path));
  } catch {
    throw wrong(url, 'the prefix has an invalid escape; write % as %25');
  }
  // A URL resolves empty and dot segments, so objects would be written outside the listed prefix.
  if (prefix !== '' && (/(^|\/)\.{0,2}(\/|$)/.test(prefix) || prefix.includes('\\')))
    throw wrong(url, 'the prefix must not contain a backslash, //, or . or .. between slashes');
  return { prefix, endpoint: endpoint.replace(/\/+$/, '') };
}

const trimmed = (prefix: string): string => prefix.replace(/^\/+|\/+$/g, '');

/** Omits the query, which may contain a SAS token. */
function wrong(url: string, what: string): BackupError {
  return new BackupError('Destination', `${url.replace(/\?.*/s, '')}: ${what}`);
}
