// What a pod observes when it cannot read the cluster state.
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { SILENT_LOGGER } from '../../foundation/base/index.ts';
import { FakeClock } from '../../foundation/base/testing/fake-clock.ts';
import {
  KubernetesApi,
  KubernetesError,
  RecordStore,
  type KubernetesObject,
} from '../kubernetes/index.ts';
import { FakeApi } from '../kubernetes/testing/fake-api.ts';
import { realWorld } from '../../foundation/platform/index.ts';
import { ProgressStore } from './progress-store.ts';
import { gather } from './gather.ts';
import { podsOf } from './pods.ts';
import type { PeerReport } from './situation.ts';
import { MEMBERS, SILENT, data, record } from './testing/situations.ts';

const PATIENCE_MS = 15_000;

let fake: FakeApi;
let api: KubernetesApi;
let clock: FakeClock;
let sinceMs: number;
let asked: number[];

beforeEach(async () => {
  fake = new FakeApi();
  api = KubernetesApi.fromOptions({ server: await fake.start() });
  clock = new FakeClock();
  sinceMs = clock.monotonicMs();
  asked = [];
});
afterEach(async () => {
  api.close();
  await fake.stop();
});

function look(disk = data(), peers: PeerReport[] = []): ReturnType<typeof gather> {
  const kubernetes = { statefulSet: 'b', service: 'b-headless', clusterDomain: 'cluster.local' };
  const pods = podsOf(kubernetes, { POD_NAME: 'b-0', POD_NAMESPACE: 'shop' });
  const survey = async (replicas: number) => {
    asked.push(replicas);
    return peers;
  };
  const deps = {
    api,
    pods,
    records: new RecordStore(api, pods),
    progress: new ProgressStore(api, pods),
    client: { survey, stateOf: async () => SILENT },
    logger: SILENT_LOGGER,
    world: { ...realWorld(), clock },
    volume: { members: async () => MEMBERS, isBlank: async () => true },
  };
  return gather(deps, disk, sinceMs);
}

test('while the API server is down it waits, then queries the members that its volume lists', async () => {
  fake.fail({ status: 503, reason: 'ServiceUnavailable' });
  await expect(look()).rejects.toThrow('ServiceUnavailable');
  clock.advance(PATIENCE_MS);
  expect((await look()).situation).toMatchObject({ record: undefined, replicas: undefined });
  expect(asked).toEqual([MEMBERS.length]);
});

test('a slow API server does not extend that wait', async () => {
  vi.spyOn(api, 'find').mockImplementation(async ({ kind }) => {
    // The requests of one attempt wait at the same time.
    if (kind === 'StatefulSet') clock.advance(10_000);
    throw new KubernetesError(0, 'Timeout', 'no answer', 'get');
  });
  await expect(look()).rejects.toThrow('Timeout');
  expect((await look()).situation).toMatchObject({ record: undefined });
});

test('invalid cluster state blocks it indefinitely', async () => {
  fake.put('/api/v1/namespaces/shop/configmaps', {
    metadata: { name: 'b-cluster' },
    data: { record: '{"version":2}' },
  });
  clock.advance(PATIENCE_MS);
  await expect(look()).rejects.toThrow('version is 2, not 1');
});

test('a claim that it may not read is an error, because it may hold the only data', async () => {
  await new RecordStore(api, { namespace: 'shop', statefulSet: 'b' }).create(record());
  expect((await look()).situation.peers).toEqual([]);
  const find = api.find.bind(api);
  vi.spyOn(api, 'find').mockImplementation(async (of, name) => {
    if (of.kind !== 'PersistentVolumeClaim') return find(of, name);
    throw new KubernetesError(403, 'Forbidden', 'denied', 'get');
  });
  await expect(look()).rejects.toThrow('denied');
});

const UNSCHEDULED = { metadata: { creationTimestamp: '2026-01-01T00:00:01Z' } };
const PENDING = { status: { phase: 'Pending' } };
const bound = (creationTimestamp: string, volumeName = 'pvc-u') => ({
  metadata: { uid: 'u', creationTimestamp },
  spec: { volumeName },
  status: { phase: 'Bound' },
});

test.each([
  ['no pod and no claim', undefined, undefined, true],
  ['a claim without a volume', UNSCHEDULED, PENDING, true],
  ['a volume that was provisioned for it', UNSCHEDULED, bound('2026-01-01T00:00:00Z'), true],
  ['a volume of an earlier pod', UNSCHEDULED, bound('2025-12-31T23:00:00Z'), false],
  ['a volume that existed before', UNSCHEDULED, bound('2026-01-01T00:00:00Z', 'kept'), false],
  ['a volume but no pod', undefined, bound('2026-01-01T00:00:00Z'), false],
  ['a claim for a snapshot', UNSCHEDULED, { ...PENDING, spec: { dataSource: {} } }, false],
  ['a node and no claim', { spec: { nodeName: 'n' } }, undefined, false],
])('whether an unreachable peer with %s has no data', async (_, pod, claim, isUnused) => {
  const objects: Record<string, unknown> = { 'b-1': pod, 'data-b-1': claim };
  const find = api.find.bind(api);
  vi.spyOn(api, 'find').mockImplementation(async (of, name) =>
    name.name in objects ? (objects[name.name] as KubernetesObject | undefined) : find(of, name),
  );
  const peer = { name: 'b-1', state: SILENT };
  const { situation } = await look({ kind: 'empty' }, [peer]);
  expect(situation.peers).toEqual([{ ...peer, isUnused }]);
});
