// What a backup job writes through the API server and reads from its mounts.
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import type { KitFile } from '../cluster-config/index.ts';
import { defaultKitFile } from '../cluster-config/kit-file.ts';
import { KubernetesApi } from '../kubernetes/index.ts';
import { FakeApi } from '../kubernetes/testing/fake-api.ts';
import { kitCluster } from '../cluster-access/kit-cluster.ts';
import { kitDestination } from './destinations/urls.ts';
import { kubernetesStatus, statusAfter } from './status.ts';
import { VERIFIED, manifestAt } from './testing/manifests.ts';

const KIT: KitFile = {
  ...defaultKitFile('shop', 'prod'),
  members: 2,
  backup: {
    destination: {
      kind: 's3',
      bucket: 'b',
      prefix: 'shop/',
      endpoint: 'http://s3:9000',
      region: '',
      forcePathStyle: true,
      serverSideEncryption: 'AES256',
      kmsKeyId: '',
    },
    retention: { count: 1, days: 2 },
    encryptionKeyFile: '',
    compression: 'none' as const,
    verify: true,
  },
};

let fake: FakeApi;
let api: KubernetesApi;
let directory = '';

beforeEach(async () => {
  fake = new FakeApi();
  api = KubernetesApi.fromOptions({ server: await fake.start() });
  directory = mkdtempSync(join(tmpdir(), 'binnacle-kit-'));
});
afterEach(async () => {
  api.close();
  await fake.stop();
  rmSync(directory, { recursive: true, force: true });
});

test('the status is created and updated, and Events refer to the StatefulSet', async () => {
  fake.put('/apis/apps/v1/namespaces/prod/statefulsets', {
    metadata: { name: 'shop', namespace: 'prod' },
  });
  const sink = kubernetesStatus(KIT, () => {}, api);
  expect(await sink.read()).toBeUndefined();
  const backups = [manifestAt('2026-11-21T00:00:00Z', { verified: VERIFIED })];
  const now = new Date('2026-11-21T01:00:00Z');
  const status = statusAfter(undefined, { backups, destination: 'd', error: '' }, now);
  await sink.write(status);
  await sink.write({ ...status, lastError: 'full' });
  expect(await sink.read()).toEqual({ ...status, lastError: 'full' });
  expect(fake.peek('configmaps', 'prod', 'shop-backup-status')).toMatchObject({
    metadata: {
      labels: { 'app.kubernetes.io/instance': 'shop' },
      annotations: { 'argocd.argoproj.io/sync-options': 'Prune=false,Delete=false' },
    },
  });
  await sink.emitEvent('BackupFailed', 'the disk is full');
  expect(fake.all('events', 'prod')).toMatchObject([
    {
      reason: 'BackupFailed',
      message: 'the disk is full',
      involvedObject: { kind: 'StatefulSet', name: 'shop', uid: expect.stringMatching(/^uid-/) },
    },
  ]);
});

const STATUS = statusAfter(undefined, { backups: [], destination: 'd' }, new Date(0));
const BOTH = { ...KIT, secondaryBackup: { ...KIT.backup!, maxAgeHours: 50 } };
const first = (kit: KitFile) => kubernetesStatus(kit, () => {}, api);
const second = () => kubernetesStatus({ ...BOTH, isSecondary: true }, () => {}, api);

test('the Jobs of both destinations can create the ConfigMap at once', async () => {
  await first(BOTH).write(STATUS);
  fake.fail({ method: 'PATCH', status: 404, reason: 'NotFound', times: 1 });
  await second().write({ ...STATUS, lastError: 'denied' });
  expect(await first(BOTH).read()).toEqual(STATUS);
  expect(await second().read()).toMatchObject({ lastError: 'denied' });
});

test('the status of a removed secondary is deleted, but not that of a new one', async () => {
  await second().write({ ...STATUS, lastRunAt: new Date().toISOString() });
  await first(KIT).write(STATUS);
  expect(await second().read()).toBeDefined();
  await second().write(STATUS);
  await first(BOTH).write(STATUS);
  expect(await second().read()).toBeDefined();
  await first(KIT).write(STATUS);
  expect(await second().read()).toBeUndefined();
});

test('a failure to write an Event is only logged', async () => {
  const notes: string[] = [];
  const sink = kubernetesStatus(KIT, (line) => notes.push(line), api);
  fake.fail({ status: 403, reason: 'Forbidden' });
  await sink.emitEvent('BackupVerified', 'well');
  expect(notes.join()).toContain('an Event could not be written');
});

test('the job reads its cluster and destination from its mounts', () => {
  expect(kitDestination(KIT.backup!)).toBe(
    's3://b/shop/?endpoint=http%3A%2F%2Fs3%3A9000&sse=AES256',
  );
  writeFileSync(join(directory, 'policy.json'), '{"accept":"plain","advertise":"http"}');
  expect(kitCluster(KIT, { clientDir: directory, tlsDir: directory })).toMatchObject({
    name: 'shop',
    tls: undefined,
    endpoints: [
      'http://shop.prod.svc.cluster.local:2379',
      'http://shop-0.shop-headless.prod.svc.cluster.local:2379',
      'http://shop-1.shop-headless.prod.svc.cluster.local:2379',
    ],
  });
  writeFileSync(join(directory, 'policy.json'), '{"accept":"mutual","advertise":"https"}');
  expect(() => kitCluster(KIT, { clientDir: directory, tlsDir: directory })).toThrow(
    'check that the client Secret is mounted',
  );
  for (const name of ['ca.crt', 'tls.crt', 'tls.key']) writeFileSync(join(directory, name), '');
  mkdirSync(join(directory, 'peer'));
  const { tls, peerName, endpoints } = kitCluster(KIT, { clientDir: directory, tlsDir: directory });
  expect(endpoints[0]).toBe('https://shop.prod.svc.cluster.local:2379');
  expect(tls).toMatchObject({ client: { keyFile: join(directory, 'tls.key') }, peer: undefined });
  expect(peerName).toBe('shop-peer');
  mkdirSync(join(directory, 'login'));
  for (const name of ['username', 'password'])
    writeFileSync(join(directory, 'login', name), 'root');
  const { login } = kitCluster(KIT, { clientDir: directory, tlsDir: directory });
  expect(login).toEqual({ user: 'root', password: 'root' });
});
