import { Registry } from 'prom-client';
import { expect, test } from 'vitest';
import { SILENT_LOGGER } from '../../foundation/base/index.ts';
import { realWorld } from '../../foundation/platform/index.ts';
import { STATEFUL_SETS } from '../kubernetes/index.ts';
import { MemoryApi } from '../kubernetes/testing/memory-api.ts';
import { registerReplicaMetrics } from './metrics.ts';
import { podsOf } from './pods.ts';
import { StatefulSetFollower } from './stateful-set-follower.ts';

test('the numbers of wanted and ready members are exported once they are known', async () => {
  const api = new MemoryApi();
  api.put(STATEFUL_SETS, {
    metadata: { namespace: 'shop', name: 'db' },
    spec: { replicas: 3 },
    status: { readyReplicas: 2 },
  });
  const kubernetes = { statefulSet: 'db', service: 'db-headless', clusterDomain: 'cluster.local' };
  const read = Promise.withResolvers<void>();
  const follower = new StatefulSetFollower({
    world: realWorld(),
    logger: SILENT_LOGGER,
    api,
    pods: podsOf(kubernetes, { POD_NAME: 'db-0', POD_NAMESPACE: 'shop' }),
    member: () => undefined,
    onRead: read.resolve,
  });
  const registry = new Registry();
  registerReplicaMetrics(registry, 'db', follower);
  const samples = async () => (await registry.metrics()).match(/^binnacle_.*/gm);
  expect(await samples()).toBeNull();

  const stopped = new AbortController();
  void follower.run(stopped.signal);
  await read.promise;
  stopped.abort();
  expect(await samples()).toEqual([
    'binnacle_wanted_members{statefulset="db"} 3',
    'binnacle_ready_members{statefulset="db"} 2',
  ]);
});
