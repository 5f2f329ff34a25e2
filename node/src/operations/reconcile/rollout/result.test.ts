import { expect, test } from 'vitest';
import type { KitFile } from '../../cluster-config/index.ts';
import { DEPLOYMENTS, ROLLOUT_GATE, rolloutResultOf } from '../../kubernetes/index.ts';
import { MemoryApi } from '../../kubernetes/testing/memory-api.ts';
import { isAllowed } from '../testing/rbac.ts';
import { reportResult, type Progress } from './result.ts';

/** The code uses no other fields. */
const kit = { name: 'db', namespace: 'shop', tls: { issuer: 'self' }, backup: null } as KitFile;
const set = {
  metadata: { annotations: { [ROLLOUT_GATE]: 'db-rollout' } },
  status: { updateRevision: 'db-2' },
};
const FAILED = { failure: 'out of memory' };
const [PROGRESSING, COMPLETE, EXPIRED] = [
  'ReplicaSetUpdated',
  'NewReplicaSetAvailable',
  'ProgressDeadlineExceeded',
];

function start() {
  const api = new MemoryApi();
  let nowMs = 0;
  const get = (name = 'db-rollout') => api.peek(DEPLOYMENTS, name)!;
  /** As Kubernetes and `setGate` would. */
  const become = (reason: string, spec: object = {}, name = 'db-rollout') => {
    const defaults = { metadata: { name }, spec: { replicas: 1, progressDeadlineSeconds: 600 } };
    const before = api.peek(DEPLOYMENTS, name) ?? defaults;
    const status = { conditions: [{ type: 'Progressing', status: '', reason }] };
    api.put(DEPLOYMENTS, { ...before, spec: { ...before.spec, ...spec }, status });
  };
  const report = async (progress: Progress) => {
    const deps = { api, now: () => new Date(++nowMs) };
    await reportResult(deps, { kit, set }, progress);
    const written = api.all(DEPLOYMENTS);
    await reportResult(deps, { kit, set }, progress);
    expect(api.all(DEPLOYMENTS), 'a second report changes nothing').toEqual(written);
    expect(api.asked.filter((one) => !isAllowed(kit, one))).toEqual([]);
    const { metadata, spec } = get();
    const isRestarted = JSON.stringify(spec).includes(new Date(nowMs - 1).toISOString());
    return [rolloutResultOf(metadata), spec?.progressDeadlineSeconds, isRestarted];
  };
  become(PROGRESSING);
  return { get, become, report };
}

test('a failure expires the gate, and a retry makes it wait again', async () => {
  const { become, report } = start();
  expect(await report('unfinished')).toEqual([undefined, 2_400, false]);
  expect(await report(FAILED)).toEqual([{ revision: 'db-2', ...FAILED }, 1, false]);
  become(EXPIRED);
  expect(await report(FAILED)).toEqual([{ revision: 'db-2', ...FAILED }, 2_400, false]);
  expect(await report('unfinished')).toEqual([undefined, 2_400, true]);
});

test('a gate that was open before the rollout has no result, and can still expire', async () => {
  const { become, report } = start();
  become(COMPLETE, { replicas: 0 });
  expect(await report('unfinished')).toEqual([undefined, 2_400, false]);
  expect(await report(FAILED)).toEqual([{ revision: 'db-2', ...FAILED }, 2_400, false]);
  become(COMPLETE, { replicas: 1 });
  expect(await report(FAILED)).toEqual([{ revision: 'db-2', ...FAILED }, 1, true]);
});

test('a success lasts until the gate is closed again', async () => {
  const { become, report } = start();
  become(COMPLETE, { replicas: 0 });
  await report('succeeded');
  expect(await report('unfinished')).toEqual([{ revision: 'db-2' }, 2_400, false]);
  become(COMPLETE, { replicas: 1 });
  expect(await report('unfinished')).toEqual([undefined, 2_400, false]);
});

test.each([
  [PROGRESSING, 600, FAILED, 1],
  [EXPIRED, 1, FAILED, 600],
  [PROGRESSING, 1, 'unfinished', 600],
  [COMPLETE, 600, FAILED, 600],
  [PROGRESSING, 2_400, FAILED, 2_400],
] as const)(
  'another Deployment in %s with a deadline of %d, after %j, has %d',
  async (reason, progressDeadlineSeconds, progress, expected) => {
    const { get, become, report } = start();
    const names = ['db-reconciler', 'db-archive'];
    for (const name of names) become(reason, { progressDeadlineSeconds }, name);
    await report(progress);
    for (const name of names) expect(get(name).spec?.progressDeadlineSeconds).toBe(expected);
  },
);
