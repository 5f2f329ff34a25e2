import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { parseKitFile, readKitFile } from './kit-reader.ts';

const TLS = {
  mode: 'mutual',
  issuer: 'self',
  caGeneration: 1,
  caLifetimeDays: 3650,
  certificateLifetimeDays: 365,
  extraSans: ['store.example'],
  serverSecret: 'b-server-tls',
  peerSecret: 'b-peer-tls',
  clientSecret: 'b-client-tls',
};
const KIT = {
  name: 'b',
  namespace: 'shop',
  clusterDomain: 'cluster.local',
  members: 3,
  tls: TLS,
  storage: { size: '8Gi' },
  backup: {
    destination: { kind: 'volume', path: '/backup' },
    retention: { count: 28, days: 30 },
    encryptionKeyFile: '',
    verify: true,
  },
};

const parse = (value: unknown) => parseKitFile(JSON.stringify(value), 'kit.json');

test('a whole file is read as it is', () => {
  expect(parse(KIT)).toEqual(KIT);
  expect(parse({ ...KIT, backup: null }).backup).toBeNull();
});

test("a newer release's fields are ignored, and a null section is not set", () => {
  const newer = { ...KIT, shards: 2, bootstrap: null, tls: { ...TLS, curve: 'x', provided: null } };
  expect(parse(newer)).toStrictEqual(KIT);
});

test('an S3 destination is read', () => {
  const destination = {
    kind: 's3',
    bucket: 'store',
    prefix: '',
    endpoint: 'http://127.0.0.1:9000',
    region: 'us-east-1',
    forcePathStyle: true,
    serverSideEncryption: 'AES256',
    kmsKeyId: '',
  };
  const { backup } = parse({ ...KIT, backup: { ...KIT.backup, destination } });
  expect(backup?.destination).toEqual(destination);
});

test.each([
  [{ ...KIT, members: 0 }, 'kit.json: members is 0, but must be an integer of at least 1'],
  [{ ...KIT, name: '' }, 'kit.json: name is "", but must be a non-empty string'],
  [{ ...KIT, tls: undefined }, 'kit.json: tls is missing, but must be an object'],
  [
    { ...KIT, tls: { ...TLS, mode: 'off' } },
    'kit.json: tls.mode is "off", but must be one of plain, server, mutual',
  ],
  [
    { ...KIT, tls: { ...TLS, extraSans: [1] } },
    'kit.json: tls.extraSans.0 is 1, but must be a string',
  ],
  [
    { ...KIT, backup: { ...KIT.backup, verify: 'yes' } },
    'kit.json: backup.verify is "yes", but must be true or false',
  ],
  [
    { ...KIT, backup: { ...KIT.backup, destination: { kind: 'tape' } } },
    'kit.json: backup.destination.kind is "tape", but must be one of volume, s3',
  ],
  [[], 'kit.json: the file is a list, but must be an object'],
])('a wrong field is named: %#', (value, message) => {
  expect(() => parse(value)).toThrow(message);
});

test('reports invalid JSON', () => {
  expect(() => parseKitFile('name: b', 'kit.json')).toThrow('kit.json: is not valid JSON');
});

test("a job in a copied namespace acts on its own namespace, not on the original's", async (context) => {
  const directory = mkdtempSync(join(tmpdir(), 'binnacle-kit-'));
  context.onTestFinished(() => rmSync(directory, { recursive: true }));
  const path = join(directory, 'kit.json');
  writeFileSync(path, JSON.stringify(KIT));
  expect((await readKitFile(path, 'staging')).namespace).toBe('staging');
  expect((await readKitFile(path, '')).namespace).toBe('shop');
});
