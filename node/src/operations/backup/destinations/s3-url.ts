// Parses and formats s3://bucket/prefix?endpoint=https://…&region=… URLs.
import { SERVER_SIDE_ENCRYPTIONS, type Bucket } from '../../kubernetes/index.ts';
import { BackupError } from '../errors.ts';

/** `prefix` has no leading or trailing slashes. */
export interface S3Location extends Bucket {
  /** Multipart upload part size. S3 allows up to 10,000 parts of at least 5 MiB. */
  readonly partBytes: number;
}

const MIB = 1 << 20;
const DEFAULT_PART_MIB = 16;
const SMALLEST_PART_MIB = 5;
const PARAMETERS = ['endpoint', 'region', 'pathStyle', 'sse', 'kmsKeyId', 'partSizeMiB'];

/** @throws BackupError Destination, naming the invalid part */
export function parseS3Url(text: string): S3Location {
  const match = /^s3:\/\/(?<bucket>[^/?]+)(?:\/(?<prefix>[^?]*))?(?:\?(?<query>.*))?$/.exec(text);
  const { bucket = '', prefix = '', query = '' } = match?.groups ?? {};
  if (bucket === '') {
    throw wrong(text, 'expected s3://bucket/prefix?endpoint=https://host&region=name');
  }
  const parameters = new URLSearchParams(query);
  for (const name of parameters.keys()) {
    if (!PARAMETERS.includes(name)) {
      throw wrong(text, `unknown parameter ${name}; valid parameters are ${PARAMETERS.join(', ')}`);
    }
  }
  const endpoint = parameters.get('endpoint') ?? '';
  if (endpoint !== '' && !/^https?:$/.test(URL.parse(endpoint)?.protocol ?? '')) {
    throw wrong(text, `endpoint=${endpoint} is not an http or https URL`);
  }
  const sse = parameters.get('sse') ?? 'none';
  const serverSideEncryption = SERVER_SIDE_ENCRYPTIONS.find((one) => one === sse);
  if (serverSideEncryption === undefined)
    throw wrong(text, `sse must be one of ${SERVER_SIDE_ENCRYPTIONS.join(', ')}`);
  const pathStyle = parameters.get('pathStyle') ?? String(endpoint !== '');
  if (!['true', 'false'].includes(pathStyle)) throw wrong(text, 'pathStyle must be true or false');
  const partMib = Number(parameters.get('partSizeMiB') ?? DEFAULT_PART_MIB);
  if (!(partMib >= SMALLEST_PART_MIB)) {
    throw wrong(text, `partSizeMiB must be at least ${SMALLEST_PART_MIB}`);
  }
  return {
    bucket,
    prefix: prefix.replace(/^\/+|\/+$/g, ''),
    endpoint,
    region: parameters.get('region') ?? '',
    forcePathStyle: pathStyle === 'true',
    serverSideEncryption,
    kmsKeyId: parameters.get('kmsKeyId') ?? '',
    partBytes: Math.floor(partMib * MIB),
  };
}

/** Formats the URL, omitting parameters that have their default value. */
export function s3UrlOf(place: Bucket): string {
  const parameters = new URLSearchParams();
  if (place.endpoint !== '') parameters.set('endpoint', place.endpoint);
  if (place.region !== '') parameters.set('region', place.region);
  if (place.forcePathStyle !== (place.endpoint !== '')) {
    parameters.set('pathStyle', String(place.forcePathStyle));
  }
  if (place.serverSideEncryption !== 'none') parameters.set('sse', place.serverSideEncryption);
  if (place.kmsKeyId !== '') parameters.set('kmsKeyId', place.kmsKeyId);
  const query = parameters.size === 0 ? '' : `?${parameters.toString()}`;
  return `s3://${place.bucket}${place.prefix === '' ? '' : `/${place.prefix}`}${query}`;
}

function wrong(url: string, what: string): BackupError {
  return new BackupError('Destination', `${url}: ${what}`);
}
