// The running reconciler, and the Job that waits for it, against a fake API server.
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import type { KitFile } from '../../cluster-config/index.ts';
import {
  KubernetesApi,
  KubernetesError,
  LEASES,
  RecordStore,
  configurationId,
  placeholderRecord,
  parseReconcilerStatus,
  type ConfigMap,
} from '../../kubernetes/index.ts';
import { FakeApi } from '../../kubernetes/testing/fake-api.ts';
import { reconcile, type ReconcileOptions } from '../reconcile.ts';
import { kitJson, testKit } from '../../cluster-config/testing/kit.ts';

const CORE = '/api/v1/namespaces/c';
const SETS = '/apis/apps/v1/namespaces/c/statefulsets';

let server: FakeApi;
let api: KubernetesApi;
let stops: (() => Promise<void>)[];

beforeEach(async () => {
  server = new FakeApi();
  api = KubernetesApi.fromOptions({ server: await server.start() });
  stops = [];
  configure(testKit());
});
afterEach(async () => {
  for (const stop of stops) await stop();
  api.close();
  await server.stop();
});

const run = (identity: string, more: Partial<ReconcileOptions> = {}) =>
  reconcile(api, testKit(), {
    gateTimeoutMs: 500,
    clientGraceMs: 0,
    print() {},
    identity,
    ...more,
  });

function start(identity: string, print = (_: string): unknown => undefined) {
  const stopped = new AbortController();
  const running = run(identity, { watch: true, signal: stopped.signal, print });
  stops.push(() => (stopped.abort(), running));
  return stops.at(-1)!;
}

function configure(kit: KitFile) {
  const data = { 'kit.json': kitJson(kit) };
  server.put(`${CORE}/configmaps`, { metadata: { name: 'binnacle-config' }, data });
  return configurationId(data['kit.json']);
}

const read = (plural: string, name: string, key: string) =>
  (server.peek(plural, 'c', `binnacle-${name}`) as ConfigMap | undefined)?.data?.[key];
const status = () => parseReconcilerStatus(read('configmaps', 'status', 'status.json'));
const reasonOf = (type: string) => status()?.conditions.find((one) => one.type === type)?.reason;
/** Sooner than the periodic check. */
const soon = (holds: () => unknown) => vi.waitUntil(holds, { timeout: 30_000 });

it('applies a change and its revert, and repairs a deletion', async () => {
  start('first');
  for (const mode of ['mutual', 'server', 'mutual'] as const) {
    const id = configure(testKit({ mode }));
    await soon(
      () => status()?.observedConfiguration === id && reasonOf('Certificates') === 'UpToDate',
    );
    expect(read('configmaps', 'tls', 'policy.json')).toContain(mode);
  }
  server.remove(`${CORE}/secrets`, 'binnacle-peer-tls');
  server.remove(`${CORE}/configmaps`, 'binnacle-status');
  await soon(() => read('secrets', 'peer-tls', 'tls.crt') && status());
});

it('keeps a conflict out of the status', async () => {
  const printed: string[] = [];
  start('first', (line) => printed.push(line));
  await soon(() => status()?.observedRequest);
  const replace = vi.spyOn(api, 'replace');
  server.fail({ status: 409, reason: 'Conflict', method: 'POST', times: 1 });
  server.remove(`${CORE}/secrets`, 'binnacle-peer-tls');
  await soon(() => read('secrets', 'peer-tls', 'tls.crt'));
  expect(printed).toContainEqual(expect.stringMatching(/^certificates: retrying.*Conflict/));
  expect(JSON.stringify(replace.mock.calls)).not.toContain('retrying');
});

it('does not return to the configuration that it started with', async () => {
  configure(testKit({ mode: 'server' }));
  start('first');
  await soon(() => reasonOf('Certificates') === 'UpToDate');
  server.remove(`${CORE}/configmaps`, 'binnacle-config');
  await soon(() => reasonOf('Certificates') === 'Failed');
  expect(read('configmaps', 'tls', 'policy.json')).toContain('server');
});

it('serves a Job, which fails with a blocked task while the others finish', async () => {
  server.put(SETS, { metadata: { name: 'binnacle' } });
  start('first');
  await soon(() => reasonOf('Certificates') === 'UpToDate');
  const before = read('secrets', 'peer-tls', 'tls.crt');
  await run('job', { reissue: true });
  expect(read('secrets', 'peer-tls', 'tls.crt')).not.toBe(before);
  server.put(`${CORE}/persistentvolumeclaims`, {
    metadata: { name: 'data-binnacle-0' },
    spec: { resources: { requests: { storage: '1Gi' } } },
    status: { phase: 'Bound' },
  });
  configure(testKit({ trustBundle: { kind: 'ConfigMap', name: 'missing', key: 'ca.crt' } }));
  await expect(run('job')).rejects.toThrow('certificates: tls.trustBundle: ConfigMap missing');
  const reasons = server.all('events', 'c').map((event) => event['reason']);
  expect(reasons).toEqual(expect.arrayContaining(['VolumesGrown', 'ReconcileFailed']));
  expect(status()?.reconciler).toBe('first');
});

it('withdraws its status when it stops, unlike a Job', async () => {
  const stop = start('first');
  await soon(() => reasonOf('Certificates') === 'UpToDate');
  await stop();
  expect(status()?.conditions.filter((one) => one.status !== 'Unknown')).toEqual([]);
  await run('job');
  expect(reasonOf('Certificates')).toBe('UpToDate');
});

it('does no work as a Job that may not read the Lease', async () => {
  const find = api.find.bind(api);
  vi.spyOn(api, 'find').mockImplementation((resource, name) =>
    resource.plural === LEASES.plural
      ? Promise.reject(new KubernetesError(403, 'Forbidden', 'the Lease is forbidden', 'get'))
      : find(resource, name),
  );
  await expect(run('job')).rejects.toThrow('the Lease is forbidden');
  expect([status(), server.all('secrets', 'c')]).toEqual([undefined, []]);
});

it('takes a Lease only when it has expired or was released', async () => {
  const renewTime = new Date(Date.now() - 31_000).toISOString();
  server.put('/apis/coordination.k8s.io/v1/namespaces/c/leases', {
    metadata: { name: 'binnacle-reconciler' },
    spec: { holderIdentity: 'dead', leaseDurationSeconds: 30, renewTime },
  });
  const stopFirst = start('first');
  await soon(status);
  start('second');
  await run('job');
  expect(status()?.reconciler).toBe('first');
  await stopFirst();
  await soon(() => status()?.reconciler === 'second');
});

it('takes the Lease from the previous pod of its Deployment, which does not take it back', async () => {
  const printed: string[] = [];
  start('binnacle-reconciler-old', (line) => printed.push(line));
  await soon(status);
  start('binnacle-reconciler-new');
  await soon(() => printed.includes('waiting for another pod to release the Lease'));
  await soon(() => status()?.reconciler === 'binnacle-reconciler-new');
  expect(server.peek('leases', 'c', 'binnacle-reconciler')).toMatchObject({
    spec: { holderIdentity: 'binnacle-reconciler-new' },
  });
});

it('replaces a pod with a corrected image although its sidecar runs', async () => {
  server.put(SETS, {
    metadata: { name: 'binnacle' },
    spec: { replicas: 1, updateStrategy: { rollingUpdate: { partition: 1000 } } },
    status: { currentRevision: 'mistyped', updateRevision: 'corrected' },
  });
  server.put(`${CORE}/pods`, {
    metadata: { name: 'binnacle-0', labels: { 'controller-revision-hash': 'mistyped' } },
    status: {
      containerStatuses: [{ name: 'agent', state: { running: {} } }, { name: 'binnacle' }],
    },
  });
  start('first');
  await soon(() => server.all('pods', 'c').length === 0);
  expect(reasonOf('Rollout')).not.toBe('UpToDate');
});

it('gives new and existing objects the common labels and annotations', async () => {
  const objects = () =>
    ['secrets', 'configmaps', 'leases']
      .flatMap((plural) => server.all(plural, 'c'))
      .map(({ metadata }) => metadata)
      .filter(({ name }) => name !== 'binnacle-config');
  const set = (team: string) => {
    const labels = { team, 'app.kubernetes.io/instance': 'other' };
    configure({ ...testKit(), common: { labels, annotations: { owner: team } } });
  };
  const without = (team: string) =>
    objects().filter((one) => one.labels?.['team'] !== team || one.annotations?.['owner'] !== team);
  set('a');
  start('first');
  await soon(() => reasonOf('Certificates') === 'UpToDate');
  expect(without('a')).toEqual([]);
  set('b');
  await soon(() => without('b').length === 0);
  const instances = objects().map(({ labels }) => labels?.['app.kubernetes.io/instance']);
  expect(instances).toEqual(Array(9).fill('binnacle'));
});

it("labels the cluster state from the StatefulSet's annotation", async () => {
  const records = new RecordStore(api, { namespace: 'c', statefulSet: 'binnacle' });
  const record = placeholderRecord(undefined, 'binnacle-0', new Date());
  const writes = { a: () => records.create(record), b: () => records.update(() => record) };
  for (const [team, write] of Object.entries(writes)) {
    const annotations = { 'binnacle.dev/common-metadata': JSON.stringify({ labels: { team } }) };
    server.put(SETS, { metadata: { name: 'binnacle', annotations } });
    await write();
    expect(server.peek('configmaps', 'c', 'binnacle-cluster')?.metadata.labels).toMatchObject({
      team,
    });
  }
});
