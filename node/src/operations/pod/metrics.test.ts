import { Registry } from 'prom-client';
import { expect, test } from 'vitest';
import { SILENT_LOGGER } from '../../foundation/base/index.ts';
import { realWorld } from '../../foundation/platform/index.ts';
import { registerReplicaMetrics } from './metrics.ts';
import { StatefulSetFollower, type FollowerDeps } from './stateful-set-follower.ts';

test('the numbers of wanted and ready members are exported once they are known', async () => {
  const set = { metadata: {}, spec: { replicas: 3 }, status: { readyReplicas: 2 } };
  const read = Promise.withResolvers<void>();
  const follower = new StatefulSetFollower({
    world: realWorld(),
    logger: SILENT_LOGGER,
    api: { find: () => Promise.resolve(set) },
    pods: { namespace: 'shop', statefulSet: 'db' },
    member: () => undefined,
    onRead: read.resolve,
  } as unknown as FollowerDeps); // only these fields are used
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
