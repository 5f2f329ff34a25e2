import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import {
  CONFIG_MAPS,
  EventRecorder,
  KubernetesApi,
  KubernetesError,
  STATEFUL_SETS,
  podAccess,
} from './index.ts';
import { FakeApi } from './testing/fake-api.ts';

let fake: FakeApi;
let api: KubernetesApi;
const NAME = { namespace: 'shop', name: 'b-cluster' };

beforeEach(async () => {
  fake = new FakeApi();
  api = KubernetesApi.fromOptions({
    server: await fake.start(),
    token: 'secret',
    timeoutMs: 2_000,
  });
});

afterEach(async () => {
  api.close();
  await fake.stop();
});

const record = (text: string) => ({ metadata: NAME, data: { record: text } });

test('an object is created once, found, changed and deleted', async () => {
  const created = await api.create(CONFIG_MAPS, record('one'));
  expect(created).toMatchObject({ kind: 'ConfigMap', apiVersion: 'v1', data: { record: 'one' } });
  await expect(api.create(CONFIG_MAPS, record('two'))).rejects.toMatchObject({
    status: 409,
    reason: 'AlreadyExists',
    operation: 'post configmaps shop/b-cluster',
  });
  const patched = await api.patch(CONFIG_MAPS, NAME, 'merge', { data: { record: 'three' } });
  expect(patched.data).toEqual({ record: 'three' });
  expect((await api.get(CONFIG_MAPS, NAME)).data).toEqual({ record: 'three' });
  expect(await api.delete(CONFIG_MAPS, NAME)).toBe(true);
  expect(await api.delete(CONFIG_MAPS, NAME)).toBe(false);
  expect(await api.find(CONFIG_MAPS, NAME)).toBeUndefined();
  await expect(api.get(CONFIG_MAPS, NAME)).rejects.toMatchObject({ reason: 'NotFound' });
});

test('uses the API group’s path, and the content type of each patch', async () => {
  fake.put('/apis/apps/v1/namespaces/shop/statefulsets', { metadata: { name: 'b' } });
  await api.patch(STATEFUL_SETS, { namespace: 'shop', name: 'b' }, 'strategic', { spec: {} });
  expect(fake.seen).toEqual([
    {
      method: 'PATCH',
      path: '/apis/apps/v1/namespaces/shop/statefulsets/b',
      authorization: 'Bearer secret',
      contentType: 'application/strategic-merge-patch+json',
    },
  ]);
});

test('modify retries after a conflict', async () => {
  await api.create(CONFIG_MAPS, record('0'));
  let interfered = false;
  const changed = await api.modify(CONFIG_MAPS, NAME, (object) => {
    if (!interfered) {
      fake.put('/api/v1/namespaces/shop/configmaps', record('5'));
      interfered = true;
    }
    return { ...object, data: { record: `${Number(object.data?.['record']) + 1}` } };
  });
  expect(changed.data).toEqual({ record: '6' });
});

test('a list is read to its last page', async () => {
  for (let i = 0; i < 501; i++) {
    fake.put('/api/v1/namespaces/shop/configmaps', {
      metadata: { name: `m${i}`, labels: { even: `${i % 2 === 0}` } },
    });
  }
  expect(await api.list(CONFIG_MAPS, { namespace: 'shop' })).toHaveLength(501);
  const even = await api.list(CONFIG_MAPS, { namespace: 'shop', labelSelector: 'even=true' });
  expect(even).toHaveLength(251);
});

test('distinguishes a timeout from a refused connection', async () => {
  const slow = KubernetesApi.fromOptions({ server: fake.url, timeoutMs: 1 });
  fake.put('/api/v1/namespaces/shop/configmaps', record('x'.repeat(20_000_000)));
  await expect(slow.get(CONFIG_MAPS, NAME)).rejects.toMatchObject({ status: 0, reason: 'Timeout' });
  const nowhere = KubernetesApi.fromOptions({ server: 'http://127.0.0.1:1' });
  await expect(nowhere.get(CONFIG_MAPS, NAME)).rejects.toMatchObject({ reason: 'Unreachable' });
  slow.close();
  nowhere.close();
});

test('a response that is not a Status becomes an error with its HTTP status', async () => {
  fake.fail({ status: 403, reason: '' });
  await expect(api.get(CONFIG_MAPS, NAME)).rejects.toMatchObject({
    status: 403,
    reason: 'Forbidden',
  });
});

test('rereads the service account token for each request', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'a-account-'));
  const environment = { KUBERNETES_SERVICE_HOST: 'fd00::1', KUBERNETES_SERVICE_PORT: '6443' };
  try {
    const access = podAccess({ environment, directory: directory });
    expect(access.server).toBe('https://[fd00::1]:6443');
    await expect(access.credentials()).rejects.toThrow('automountServiceAccountToken');
    await writeFile(join(directory, 'ca.crt'), 'CA');
    await writeFile(join(directory, 'token'), 'first\n');
    expect(await access.credentials()).toEqual({ ca: 'CA', token: 'first' });
    await writeFile(join(directory, 'token'), 'second');
    expect(await access.credentials()).toEqual({ ca: 'CA', token: 'second' });
  } finally {
    await rm(directory, { recursive: true });
  }
});

test('outside a pod there is no access', () => {
  expect(() => podAccess({ environment: {} })).toThrow(KubernetesError);
});

test('a repeated Event increments the count of one object', async () => {
  const about = { apiVersion: 'v1', kind: 'Pod', namespace: 'shop', name: 'b-0' };
  const events = new EventRecorder(api, about, 'binnacle');
  const text = { reason: 'AllVolumesEmpty', message: 'no data anywhere' } as const;
  await events.record(text);
  await events.record(text);
  await events.record({ ...text, message: 'another' });
  const written = fake.all('events', 'shop');
  expect(written).toHaveLength(2);
  expect(written[0]).toMatchObject({
    count: 2,
    type: 'Warning',
    reason: 'AllVolumesEmpty',
    involvedObject: about,
  });
});

test('a rejected Event is not an error', async () => {
  const errors: unknown[] = [];
  const about = { apiVersion: 'v1', kind: 'Pod', namespace: 'shop', name: 'b-0' };
  const events = new EventRecorder(api, about, 'binnacle', (error) => errors.push(error));
  fake.fail({ status: 403, reason: 'Forbidden' });
  await events.record({ reason: 'CaCreated', message: 'thing' });
  expect(errors).toEqual([expect.objectContaining({ reason: 'Forbidden' })]);
});

test('retries after a 429, at the time that the server requests', async () => {
  const pausesMs: number[] = [];
  const pause = async (ms: number) => void pausesMs.push(ms);
  const retrying = KubernetesApi.fromOptions({ server: fake.url, retryForMs: 60_000, pause });
  fake.fail({ status: 429, reason: 'TooManyRequests', retryAfter: '1', times: 1 });
  await retrying.create(CONFIG_MAPS, record('one'));
  // Up to a quarter is added as jitter.
  expect(pausesMs).toEqual([expect.toSatisfy((ms: number) => ms >= 1_000 && ms <= 1_250)]);
  for (const status of [500, 503, 0]) {
    fake.fail({ status, reason: 'InternalError', times: 2 });
    expect((await retrying.get(CONFIG_MAPS, NAME)).data).toEqual({ record: 'one' });
  }
  retrying.close();
});

test('does not retry a write that may have succeeded, and limits its retries', async () => {
  const retrying = KubernetesApi.fromOptions({ server: fake.url, retryForMs: 1_000 });
  const patch = () => retrying.patch(CONFIG_MAPS, NAME, 'merge', {});
  for (const [status, reason] of [
    [500, 'InternalError'],
    [0, 'Unreachable'],
  ] as const) {
    fake.seen.length = 0;
    fake.fail({ status, reason });
    await expect(patch()).rejects.toMatchObject({ status, reason });
    expect(fake.seen).toHaveLength(1);
  }
  fake.fail({ status: 429, reason: 'TooManyRequests', retryAfter: '3600' });
  await expect(patch()).rejects.toMatchObject({ status: 429 });
  retrying.close();
});
