// The job starts a rollout only for members that cannot, and only while all of them are ready.
import { afterEach, beforeEach, expect, test } from 'vitest';
import { KubernetesApi, type KubernetesObject } from '../../kubernetes/index.ts';
import { FakeApi } from '../../kubernetes/testing/fake-api.ts';
import { startRolloutOfFirstRelease } from './first-release.ts';

let fake: FakeApi;
let api: KubernetesApi;

beforeEach(async () => {
  fake = new FakeApi();
  api = KubernetesApi.fromOptions({ server: await fake.start() });
});
afterEach(async () => {
  api.close();
  await fake.stop();
});

test.each([
  ['members of 0.1', 'True', 'etcd_server_has_leader 1', 0],
  ['a member that is down', 'False', 'etcd_server_has_leader 1', 1000],
  ['a member that is unreachable', 'True', undefined, 1000],
  ['later members', 'True', 'binnacle_wanted_members 2', 1000],
])('%s', async (_, ready, metrics, partition) => {
  fake.put('/apis/apps/v1/namespaces/shop/statefulsets', {
    metadata: { name: 'b' },
    spec: { replicas: 2, updateStrategy: { rollingUpdate: { partition: 1000 } } },
    status: { updateRevision: 'new' },
  } as KubernetesObject);
  for (const [i, status] of ['True', ready].entries()) {
    const pod = {
      metadata: { name: `b-${i}` },
      status: { conditions: [{ type: 'Ready', status }] },
    };
    fake.put('/api/v1/namespaces/shop/pods', pod);
  }
  await startRolloutOfFirstRelease(api, { namespace: 'shop', name: 'b' }, async () => metrics);
  expect(fake.peek('statefulsets', 'shop', 'b')).toMatchObject({
    spec: { updateStrategy: { rollingUpdate: { partition } } },
  });
});
