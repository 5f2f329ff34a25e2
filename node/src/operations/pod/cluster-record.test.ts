import { afterEach, beforeEach, expect, test } from 'vitest';
import { CONFIG_MAPS, KubernetesApi } from '../kubernetes/index.ts';
import { FakeApi } from '../kubernetes/testing/fake-api.ts';
import { recordBootstrapped } from './join.ts';
import { podsOf } from './pods.ts';
import {
  RecordStore,
  isAbandoned,
  newestGeneration,
  parseRecord,
  withRequest,
  withoutRequest,
  type RestoreRequest,
} from '../kubernetes/cluster-record.ts';
import { record } from './testing/situations.ts';

const NAME = { namespace: 'shop', name: 'b-cluster' };
const BOOTSTRAPPING = record({ state: 'founding' });

let fake: FakeApi;
let api: KubernetesApi;
let records: RecordStore;

beforeEach(async () => {
  fake = new FakeApi();
  api = KubernetesApi.fromOptions({ server: await fake.start() });
  const kubernetes = { statefulSet: 'b', service: 'b-headless', clusterDomain: 'cluster.local' };
  records = new RecordStore(api, podsOf(kubernetes, { POD_NAME: 'b-0', POD_NAMESPACE: 'shop' }));
});
afterEach(async () => {
  api.close();
  await fake.stop();
});

test('only one of two concurrent creators succeeds', async () => {
  expect(await records.read()).toBeUndefined();
  const made = await Promise.all([
    records.create(BOOTSTRAPPING),
    records.create({ ...BOOTSTRAPPING, token: 'other' }),
  ]);
  expect(made.filter(Boolean)).toHaveLength(1);
  expect((await records.read())?.token).toBe(made[0] === true ? 't' : 'other');
});

test('it survives a round trip, has the cluster’s labels, and is protected from pruning', async () => {
  await records.create(BOOTSTRAPPING);
  expect(await records.read()).toEqual(BOOTSTRAPPING);
  expect(fake.peek('configmaps', 'shop', 'b-cluster')?.metadata).toMatchObject({
    labels: { 'app.kubernetes.io/instance': 'b', 'app.kubernetes.io/managed-by': 'binnacle' },
    annotations: { 'argocd.argoproj.io/sync-options': 'Prune=false,Delete=false' },
  });
});

test('only a member with the recorded data can confirm it', async () => {
  await records.create(BOOTSTRAPPING);
  await recordBootstrapped(records, { clusterId: 0xc2n, generation: 1 });
  await recordBootstrapped(records, { clusterId: 0xc1n, generation: 2 });
  expect((await records.read())?.state).toBe('founding');
  await recordBootstrapped(records, { clusterId: 0xc1n, generation: 1 });
  expect((await records.read())?.state).toBe('founded');
});

test('a completed request makes its data current, and a failed one is abandoned', async () => {
  const recovery: RestoreRequest = {
    kind: 'recover',
    survivor: 'b-0',
    from: 1,
    force: true,
    at: 'now',
    clusterId: 0xc1n,
    generation: 2,
  };
  const restore: RestoreRequest = { kind: 'restore', backup: 'b', clusterId: 0xc2n, generation: 3 };
  await records.create({ ...BOOTSTRAPPING, state: 'founded' });
  await records.update((record) => withRequest(record, recovery));
  expect(await records.read()).toMatchObject({ generation: 1, order: recovery });
  // Another one takes its place.
  await records.update((record) => withRequest(record, restore));
  await records.update(withoutRequest);
  const record = (await records.read())!;
  expect(record).toMatchObject({ clusterId: 0xc1n, generation: 1, order: null });
  for (const data of [recovery, restore]) expect(isAbandoned(record, data)).toBe(true);
  for (const generation of [1, 2, 3])
    expect(isAbandoned(record, { clusterId: 0xc3n, generation })).toBe(false);
  expect(newestGeneration(record)).toBe(3);
  const next = { ...restore, clusterId: 0xc3n, generation: 4 };
  await records.update((newest) => withRequest(newest, next));
  await recordBootstrapped(records, recovery);
  expect(await records.read()).toMatchObject({ generation: 1, order: next });
  await recordBootstrapped(records, next);
  expect(await records.read()).toMatchObject({ clusterId: 0xc3n, generation: 4, order: null });
});

test('an update keeps other entries of the ConfigMap', async () => {
  await records.create(BOOTSTRAPPING);
  await api.patch(CONFIG_MAPS, NAME, 'merge', { data: { note: 'mine' } });
  await records.update((record) => ({ ...record, generation: 2 }));
  expect((await api.get(CONFIG_MAPS, NAME)).data).toMatchObject({ note: 'mine' });
  expect((await records.read())?.generation).toBe(2);
});

test.each([
  ['', 'is not JSON'],
  ['{', 'is not JSON'],
  ['null', 'is not a JSON object'],
  ['{"version":1,"state":"founded","clusterId":{"toString":1}}', 'clusterId is not a valid ID'],
  ['{"version":2}', 'version is 2, not 1'],
  ['{"version":1}', 'state is unknown'],
  ['{"version":1,"state":"founded","clusterId":"xyz"}', 'clusterId is not a valid ID'],
  ['{"version":1,"state":"founded","clusterId":"c1"}', 'token or founder is missing'],
  [
    '{"version":1,"state":"founded","clusterId":"c1","token":"","founder":"b-0","generation":0}',
    'generation is not a positive integer',
  ],
  [
    '{"version":1,"state":"founded","clusterId":"c1","token":"","founder":"b-0","generation":1,"order":{}}',
    'order has no clusterId',
  ],
])('a record that can not be read stops everything, and says so: %s', (text, problem) => {
  const object = { metadata: NAME, data: { record: text } };
  expect(() => parseRecord(object, 'ConfigMap b-cluster')).toThrow(problem);
});
