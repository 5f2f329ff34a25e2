import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { isBackupError } from '../errors.ts';
import { parseAzureUrl, parseGcsUrl, urlOf } from './urls.ts';

test('a configured destination survives its URL', async () => {
  const prefix = fc.array(fc.stringMatching(/^[a-z%?&#= ü]+$/)).map((parts) => parts.join('/'));
  const endpoint = fc.constantFrom('', 'http://127.0.0.1:10000/account');
  const property = fc.property(fc.record({ prefix, endpoint }), (place) => {
    const azure = { account: 'example', container: 'backups', ...place };
    expect(parseAzureUrl(urlOf({ kind: 'azure', ...azure }))).toEqual(azure);
    const gcs = { bucket: 'my_backups', ...place };
    expect(parseGcsUrl(urlOf({ kind: 'gcs', ...gcs, prefix: `/${place.prefix}/` }))).toEqual(gcs);
  });
  await fc.assert(property);
});

test.each([
  ['azure://example', 'expected azure://ACCOUNT/CONTAINER'],
  ['azure://example.blob.core.windows.net/backups', 'expected azure://ACCOUNT/CONTAINER'],
  ['azure://example/backups?sig=secret', 'unknown parameter sig'],
  ['azure://example/backups?endpoint=https://host?sig=secret', 'without credentials or a query'],
  ['azure://example/backups/a/../b', 'the prefix must not contain'],
  ['azure://example/backups/100%', 'write % as %25'],
])('%s is rejected', (url, advice) => {
  expect(() => parseAzureUrl(url)).toThrow(advice);
  expect(() => parseAzureUrl(url)).not.toThrow('secret');
});

test('any text is parsed or explained', async () => {
  const start = fc.constantFrom('gs://', 'gs://abc/', 'gs://abc?endpoint=', 'azure://abc/abc/');
  const property = fc.property(start, fc.string(), (scheme, rest) => {
    try {
      (scheme.startsWith('gs') ? parseGcsUrl : parseAzureUrl)(scheme + rest);
    } catch (error) {
      expect(isBackupError(error, 'Destination')).toBe(true);
    }
  });
  await fc.assert(property, { numRuns: 500 });
});
