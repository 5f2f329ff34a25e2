// An archive of a million objects, through each SDK. The emulators cannot hold that many, so a stub
// computes the names and speaks each service's listing protocol, with its page limits. The contract
// test checks the same requests against the emulators.
import { afterEach, expect, test, vi } from 'vitest';
import { loadArchive } from '../../../node/src/operations/backup/archive/catalog.ts';
import type { StoredObject } from '../../../node/src/operations/backup/destinations/destination.ts';
import { coverageOf, openDestination } from '../../../node/src/operations/backup/index.ts';
import {
  DAY_SECONDS,
  LongArchive,
} from '../../../node/src/operations/recovery/testing/long-archive.ts';
import { startStub } from './http-stub.ts';
import { AZURE, GCS, S3, STORE_ENVIRONMENT, type Store } from './stores.ts';

/** One segment per second. */
const DAYS = Math.ceil(1_000_000 / DAY_SECONDS);
const PREFIX = 'prod/shop/';

interface Protocol {
  readonly store: Store;
  readonly parameters: readonly [start: string, token: string, limit: string];
  readonly isInclusive: boolean;
  readonly maxObjects: number;
  page(objects: readonly StoredObject[], token: string): string;
}

const tag = (name: string, content: string | number) => `<${name}>${content}</${name}>`;

const s3: Protocol = {
  store: S3,
  parameters: ['start-after', 'continuation-token', 'max-keys'],
  isInclusive: false,
  maxObjects: 1_000,
  page(objects, token) {
    const contents = objects.map(({ name, bytes, modifiedAtMs }) =>
      tag(
        'Contents',
        tag('Key', name) +
          tag('Size', bytes) +
          tag('LastModified', new Date(modifiedAtMs).toISOString()),
      ),
    );
    const next = tag('IsTruncated', String(token !== '')) + tag('NextContinuationToken', token);
    return tag('ListBucketResult', contents.join('') + next);
  },
};

const azure: Protocol = {
  store: AZURE,
  parameters: ['startFrom', 'marker', 'maxresults'],
  isInclusive: true,
  maxObjects: 5_000,
  page(objects, token) {
    const blobs = objects.map(({ name, bytes, modifiedAtMs }) => {
      const properties =
        tag('Last-Modified', new Date(modifiedAtMs).toUTCString()) + tag('Content-Length', bytes);
      return tag('Blob', tag('Name', name) + tag('Properties', properties));
    });
    const content = tag('Blobs', blobs.join('')) + tag('NextMarker', token);
    return `<EnumerationResults ContainerName="backups">${content}</EnumerationResults>`;
  },
};

const gcs: Protocol = {
  store: GCS,
  parameters: ['startOffset', 'pageToken', 'maxResults'],
  isInclusive: true,
  maxObjects: 1_000,
  page(objects, token) {
    const items = objects.map(({ name, bytes, modifiedAtMs }) => ({
      name,
      size: String(bytes),
      timeCreated: new Date(modifiedAtMs),
    }));
    return JSON.stringify({ kind: 'storage#objects', items, nextPageToken: token || undefined });
  },
};

async function serve(protocol: Protocol) {
  for (const [name, value] of Object.entries(STORE_ENVIRONMENT)) vi.stubEnv(name, value);
  const archive = await LongArchive.create(DAYS);
  const respond = async ({ pathname, searchParams }: URL): Promise<string | Uint8Array> => {
    const [start = '', token, limit] = protocol.parameters.map(
      (name) => searchParams.get(name) ?? '',
    );
    if (limit === '') return archive.get(decodeURIComponent(pathname).split(PREFIX)[1]!);
    const key = token ? atob(token) : start;
    const name = key < PREFIX ? '' : key.startsWith(PREFIX) ? key.slice(PREFIX.length) : '~';
    // The last name that sorts before `name`.
    const before = `${name.slice(0, -1)}${String.fromCharCode(name.charCodeAt(name.length - 1) - 1)}\uffff`;
    const after = protocol.isInclusive && !token && name !== '' ? before : name;
    const size = Math.min(Number(limit), protocol.maxObjects);
    const found = await archive.openListing()(after, size + 1);
    const objects = found.slice(0, size).map((one) => ({ ...one, name: PREFIX + one.name }));
    return protocol.page(objects, found.length > size ? btoa(objects.at(-1)!.name) : '');
  };
  const stub = await startStub((request, response) => {
    void respond(new URL(request.url ?? '', 'http://stub')).then((body) => {
      const type = protocol === gcs ? 'application/json' : 'application/xml';
      response
        .writeHead(200, {
          'content-type': type,
          'content-length': Buffer.byteLength(body),
          etag: '"1"',
        })
        .end(body);
    });
  });
  return { ...stub, archive };
}

afterEach(() => void vi.unstubAllEnvs());

test.for([s3, azure, gcs])(
  '$store.name lists a small part of a million objects',
  async (protocol) => {
    using stub = await serve(protocol);
    const destination = await openDestination(protocol.store.urlOf(stub.port, PREFIX));
    const { timelines } = await loadArchive(destination).finally(() => destination.close());
    const direct = await LongArchive.create(DAYS);
    expect(coverageOf(timelines)).toEqual(coverageOf((await loadArchive(direct)).timelines));
    expect(coverageOf(timelines).at(-1)).toMatchObject({ state: 'recoverable' });
    expect(stub.archive.requests).toBe(direct.requests);
    expect(stub.archive.listedObjects).toBeLessThan(20_000);
  },
);

test('Azure skips the archive of a cluster under a longer prefix', async () => {
  using stub = await serve(azure);
  const destination = await openDestination(AZURE.urlOf(stub.port, 'prod'));
  expect(await destination.openListing()('', 1_000)).toEqual([]);
  expect(stub.archive.requests).toBe(2);
});
