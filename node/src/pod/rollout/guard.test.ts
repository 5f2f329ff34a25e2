// The StatefulSet as members fail and return and its template changes. The test plays the
// controller.
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { SILENT_LOGGER } from '../../base/index.ts';
import { FakeClock } from '../../base/testing/fake-clock.ts';
import { KubernetesApi, type KubernetesObject } from '../../kubernetes/index.ts';
import { FakeApi } from '../../kubernetes/testing/fake-api.ts';
import { realWorld } from '../../platform/index.ts';
import { podsOf } from '../pods.ts';
import { RolloutGuard, type GuardedMember } from './guard.ts';

const SETS = '/apis/apps/v1/namespaces/shop/statefulsets';
const DEPLOYMENTS = '/apis/apps/v1/namespaces/shop/deployments';
const HELD = { type: 'RollingUpdate', rollingUpdate: { partition: 1000 } };
const PODS = '/api/v1/namespaces/shop/pods';

let fake: FakeApi;
let api: KubernetesApi;
let clock: FakeClock;
let guard: RolloutGuard;
/** Ordinals of the members that the leader cannot reach. */
let away: Set<number>;
let leads: boolean;
let leader: bigint;
let told: string[];
/** A leader that responds is of a release that does not report its database size. */

const pods = podsOf(
  { statefulSet: 'b', service: 'b-headless', clusterDomain: 'cluster.local' },
  { POD_NAME: 'b-1', POD_NAMESPACE: 'shop' },
);

function putSet(newest: string, current = newest, more: object = {}): void {
  const before = fake.peek('statefulsets', 'shop', 'b');
  const status = {
    observedGeneration: 1,
    currentRevision: current,
    updateRevision: newest,
    replicas: 3,
    readyReplicas: 3,
    updatedReplicas: current === newest ? 3 : 0,
  };
  fake.put(SETS, {
    metadata: {
      annotations: { 'binnacle.dev/rollout-gate': 'gate' },
      ...before?.metadata,
      name: 'b',
      generation: 1,
    },
    spec: before?.['spec'] ?? { replicas: 3, updateStrategy: HELD },
    status: { ...status, ...more },
  } as KubernetesObject);
}

function putPod(ordinal: number, revision: string, isReady = true): void {
  fake.put(PODS, {
    metadata: { name: `b-${ordinal}`, labels: { 'controller-revision-hash': revision } },
    status: { conditions: [{ type: 'Ready', status: isReady ? 'True' : 'False' }] },
  } as KubernetesObject);
}

const strategy = () =>
  (fake.peek('statefulsets', 'shop', 'b')!['spec'] as { updateStrategy: object }).updateStrategy;

const COMMIT_INDEX = 9_000;
/** If it is set, the followers run etcd, and have stored the log up to this index. */
let etcdIndex: number | undefined;
let impaired: bigint[];
beforeEach(async () => {
  etcdIndex = undefined;
  impaired = [];
  fake = new FakeApi();
  api = KubernetesApi.fromOptions({ server: await fake.start() });
  clock = new FakeClock();
  away = new Set();
  leads = true;
  leader = 2n;
  told = [];
  const voters = [0, 1, 2].map((i) => ({ id: BigInt(i + 1), name: `b-${i}`, peerUrls: [] }));
  const member = {
    membership: { voters: () => voters, get: (id: bigint) => voters[Number(id) - 1] },
    localId: 2n,
    get leader() {
      return leader;
    },
    get isLeader() {
      return leads;
    },
    progress: { isSound: (id: bigint) => !away.has(Number(id) - 1) && !impaired.includes(id) },
    raft: () => ({ commitIndex: COMMIT_INDEX }),
    replica: { progressOf: () => ({ match: etcdIndex }) },
  } as unknown as GuardedMember; // nothing else is asked for
  guard = new RolloutGuard({
    api,
    pods,
    logger: SILENT_LOGGER,
    world: { ...realWorld(), clock },
    client: {
      appliedIndex: async () => (etcdIndex === undefined ? COMMIT_INDEX : undefined),
    },
    reporter: { info: async (code) => void told.push(code) },
    member: () => member,
  });
  putSet('v1');
  for (const i of [0, 1, 2]) putPod(i, 'v1');
  guard.start();
});
afterEach(async () => {
  guard.stop();
  api.close();
  await fake.stop();
});

/** Advances in half-second steps. */
async function pass(seconds: number): Promise<void> {
  for (let i = 0; i < 2 * seconds; i++) {
    clock.advance(500);
    await vi.waitFor(() => expect(clock.pendingTimers).toBe(1), { interval: 1, timeout: 20_000 });
  }
}

const partition = (value: number) => ({
  type: 'RollingUpdate',
  rollingUpdate: { partition: value },
});

function setStrategy(updateStrategy: object): void {
  const set = fake.peek('statefulsets', 'shop', 'b')!;
  fake.put(SETS, { ...set, spec: { replicas: 3, updateStrategy } } as KubernetesObject);
}

const gate = () => fake.peek('deployments', 'shop', 'gate')?.['spec'];

test('the hold needs no patch when a member goes down', async () => {
  await pass(1);
  away.add(0);
  await pass(2);
  expect(fake.seen.filter(({ method }) => method !== 'GET')).toEqual([]);
});

test('no member is stopped while the cluster works around a fault', async () => {
  impaired = [1n, 2n];
  putSet('v2', 'v1');
  await pass(12);
  expect(fake.seen.filter(({ method }) => method !== 'GET')).toEqual([]);
  expect(told).toEqual(['RolloutHeld']);
  impaired = [];
  await pass(1);
  expect(strategy()).toEqual(partition(2));
});

test('pods are replaced one at a time, and the gate opens after the last one', async () => {
  fake.put(DEPLOYMENTS, { metadata: { name: 'gate' }, spec: { replicas: 1 } } as KubernetesObject);
  putSet('v2', 'v1');
  for (const ordinal of [2, 1, 0]) {
    await pass(1);
    expect(strategy()).toEqual(partition(ordinal));
    putPod(ordinal, 'v2', false);
    await pass(1);
    expect(strategy()).toEqual(HELD);
    expect(gate()).toEqual({ replicas: 1 });
    putPod(ordinal, 'v2');
  }
  putSet('v2');
  await pass(1);
  expect(strategy()).toEqual(HELD);
  expect(gate()).toEqual({ replicas: 0 });
  expect(told).toEqual([]);
});

test('a new template begins with the member that is down, and continues when it votes', async () => {
  away.add(0);
  putPod(0, 'v1', false);
  putSet('v2', 'v1');
  await pass(12);
  expect(strategy()).toEqual({ type: 'OnDelete' });
  expect(fake.peek('pods', 'shop', 'b-0')).toBeUndefined();
  expect(fake.peek('pods', 'shop', 'b-2')).toBeDefined();
  putPod(0, 'v2', false);
  await pass(1);
  expect(strategy()).toEqual(HELD);
  expect(told).toEqual(['RolloutHeld', 'OutdatedPodReplaced']);
  away.clear();
  putPod(0, 'v2');
  await pass(1);
  expect(strategy()).toEqual(partition(2));
  expect(told.at(-1)).toBe('RolloutContinues');
});

test('a member of etcd that was away counts again once it has stored the log', async () => {
  etcdIndex = 1;
  away.add(0);
  putSet('v2', 'v1');
  await pass(1);
  away.clear();
  await pass(2);
  expect(strategy()).toEqual(HELD);
  etcdIndex = COMMIT_INDEX;
  await pass(2);
  expect(strategy()).toEqual(partition(2));
});

test("a rollout stops at the user's partition, and the user's OnDelete is left alone", async () => {
  setStrategy(partition(2));
  await pass(1);
  expect(strategy()).toEqual(HELD);
  putSet('v2', 'v1');
  await pass(3);
  expect(strategy()).toEqual(partition(2));
  putPod(2, 'v2');
  await pass(3);
  expect(strategy()).toEqual(HELD);
  setStrategy(partition(0));
  await pass(3);
  expect(strategy()).toEqual(partition(1));
  setStrategy({ type: 'OnDelete' });
  await pass(3);
  expect(strategy()).toEqual({ type: 'OnDelete' });
});

test('without a quorum, broken pods of an old template are replaced', async () => {
  away.add(0);
  await pass(1);
  leads = false;
  leader = 0n;
  putSet('v2', 'v1');
  putPod(0, 'v1', false);
  putPod(2, 'v1', false);
  await pass(60);
  expect(strategy()).toMatchObject({ rollingUpdate: { partition: 0 } });
  expect(fake.all('pods', 'shop').map(({ metadata }) => metadata.name)).toEqual(['b-1']);
});

test('without a quorum, a pod in which etcd still runs is not replaced', async () => {
  leads = false;
  leader = 0n;
  putSet('v2', 'v1');
  for (const ordinal of [0, 2])
    fake.put(PODS, {
      metadata: { name: `b-${ordinal}`, labels: { 'controller-revision-hash': 'etcd' } },
      status: { containerStatuses: [{ name: 'etcd', state: { running: {} } }] },
    } as KubernetesObject);
  await pass(60);
  expect(fake.all('pods', 'shop')).toHaveLength(3);
});
