import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { clusterSchema, type ClusterConfigInput } from './index.ts';
import { jobSettingsOf } from './job-settings.ts';
import { parseKitFile, readKitFile } from './kit-reader.ts';

const INSTALLER = { name: 'b', namespace: 'shop', storageClass: 'fast' };
const written = (input: ClusterConfigInput) => jobSettingsOf(clusterSchema.parse(input), INSTALLER);
const cart = { permissions: [{ prefix: '/cart/' }] };
const KIT = written({ backup: { enabled: true }, clients: { cart } });

const parse = (value: unknown) => parseKitFile(JSON.stringify(value), 'kit.json');

test('names, paths and inherited settings are derived', () => {
  const secondary = { destination: { kind: 's3', s3: { bucket: 'far' } } } as const;
  const backup = { enabled: true, compression: 'zstd', encryption: { secret: 'k' } } as const;
  expect(parse(written({ backup: { ...backup, secondary }, clients: { cart } }))).toMatchObject({
    tls: { serverSecret: 'b-server-tls' },
    storage: { size: '8Gi', class: 'fast' },
    backup: { destination: { kind: 'volume', path: '/backup' }, pruneWhenFull: true },
    secondaryBackup: {
      destination: { bucket: 'far', prefix: 'shop/b/' },
      encryptionKeyFile: '/etc/binnacle/secondary-key/key',
      compression: 'zstd',
    },
    clients: [{ name: 'cart', secret: { name: 'b-cart' } }],
  });
});

test("a newer release's keys are ignored at any depth", () => {
  const newer = {
    ...KIT,
    shards: 2,
    installer: { ...INSTALLER, zone: 'a' },
    tls: { ...KIT.tls, curve: 'x', certManager: { ...KIT.tls.certManager, profile: 'x' } },
    clients: { cart: { ...KIT.clients['cart'], priority: 1 } },
  };
  expect(parse(newer)).toStrictEqual(parse(KIT));
});

test('settings that jobs do not read leave the file unchanged', () => {
  const other = written({
    extraEnv: [{ name: 'PASSWORD', value: 'secret' }],
    storage: { quota: '1GiB' },
    tls: { renewal: { schedule: '0 1 * * *' } },
    backup: { enabled: true, schedule: '0 1 * * *', destination: { volume: { size: '20Gi' } } },
    clients: { cart: { ...cart, podLabels: { app: 'cart' } }, gone: { enabled: false } },
  });
  expect(other).toEqual(KIT);
});

test.each([[{ enabled: true, kind: 'volume' }], [{ enabled: false, kind: 's3' }]] as const)(
  'an unused endpoint, which can hold a password, is not written: %j',
  ({ enabled, kind }) => {
    const config = clusterSchema.parse({ backup: { enabled } });
    config.backup.destination.kind = kind;
    config.backup.destination.s3.endpoint = 'https://user:hunter2@s3.example';
    expect(JSON.stringify(jobSettingsOf(config, INSTALLER))).not.toContain('hunter2');
  },
);

test('a file in another format is rejected, so that no default replaces a setting', () => {
  const { name, namespace } = INSTALLER;
  const old = { name, namespace, members: 3, tls: { mode: 'plain' }, storage: {}, backup: null };
  expect(() => parse(old)).toThrow('kit.json: installer: is missing, so another release wrote');
});

test.each([
  [{ ...KIT, members: 0 }, 'kit.json: members: must be the number of members'],
  [{ ...KIT, members: undefined }, 'kit.json: members: must be'],
  [{ ...KIT, tls: undefined }, 'kit.json: tls: must be'],
  [{ ...KIT, tls: { extraSans: [1] } }, 'kit.json: tls.extraSans.0: must be a DNS name'],
  [{ ...KIT, backup: { verify: 'yes' } }, 'kit.json: backup.verify: must be true or false'],
  [
    { ...KIT, backup: { destination: { kind: 'tape' } } },
    'backup.destination.kind: must be volume',
  ],
  [[], 'kit.json: must be an object'],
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
