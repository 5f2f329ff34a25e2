// Selecting the pod to recover from.
import { once } from 'node:events';
import { createServer } from 'node:http';
import { expect, test } from 'vitest';
import { type ClusterRecord, KubernetesApi } from '../../kubernetes/index.ts';
import { FakeApi } from '../../kubernetes/testing/fake-api.ts';
import { planForPods, surveyPods, type PodDisk, type PodSurvey } from './in-pods.ts';

const PROBE_PORT = 2381;

const CLUSTER = 0xc1n;
const MEMBERS = [0, 1, 2].map((i) => ({
  id: BigInt(i + 1),
  name: `b-${i}`,
  isLearner: false,
  peerUrls: [],
  clientUrls: [],
}));

const disk = (i: number, more: Partial<PodDisk> = {}): PodDisk => ({
  dataDir: `b-${i}`,
  memberId: BigInt(i + 1),
  clusterId: CLUSTER,
  name: `b-${i}`,
  lastTerm: 3,
  lastIndex: 100,
  commitIndex: 100,
  appliedIndex: 100,
  revision: 50,
  sizeBytes: 4096,
  members: MEMBERS,
  generation: 1,
  ...more,
});
const record = (more: Partial<ClusterRecord> = {}): ClusterRecord => ({
  version: 1,
  state: 'founded',
  clusterId: CLUSTER,
  token: '',
  founder: 'b-0',
  generation: 1,
  foundedAt: '2026-01-01T00:00:00Z',
  order: null,
  givenUp: [],
  ...more,
});
const survey = (disks: PodDisk[], more: Partial<PodSurvey> = {}): PodSurvey => ({
  disks,
  others: [],
  led: [],
  record: record(),
  ...more,
});
const planned = (given: PodSurvey) => planForPods(given, false).survivor.dataDir;

test('data of an older generation is never selected, however long its log', () => {
  const old = disk(0, { lastTerm: 9, lastIndex: 900 });
  const restored = disk(1, { generation: 2 });
  const known = record({ generation: 2 });
  const plan = planForPods(survey([old, restored], { record: known }), false);
  expect(plan.survivor.dataDir).toBe('b-1');
  expect(plan.others.map(({ dataDir }) => dataDir)).toEqual(['b-0']);
});

test('data that never served clients is selected only with --force, and only as a last resort', () => {
  const late = disk(1, { generation: 2 });
  const mark = { clusterId: CLUSTER, generation: 2 };
  const takenBack = record({ givenUp: [mark] });
  const begun = record({ order: { ...mark, kind: 'recover', survivor: 'b-1', from: 1 } });
  for (const known of [takenBack, begun]) {
    expect(planForPods(survey([disk(0), late], { record: known }), true).survivor.dataDir).toBe(
      'b-0',
    );
    const alone = survey([late], { record: known });
    expect(() => planned(alone)).toThrow('b-1 only has data from a restore or recovery that');
    expect(planForPods(alone, true)).toMatchObject({ isForced: true, survivor: late });
  }
  expect(() => planForPods(survey([]), true)).toThrow('no pod has data to recover from');
});

test('members of a superseded generation can be recovered even if they form a quorum', () => {
  const waiting = [disk(0), disk(2, { lastIndex: 101 })];
  expect(() => planned(survey(waiting))).toThrow('which is a quorum: start');
  expect(planned(survey(waiting, { record: record({ generation: 2 }) }))).toBe('b-2');
});

test('replacing a pending request needs --force, unless its survivor is lost', () => {
  const order = { kind: 'recover', survivor: 'b-0', from: 1, clusterId: CLUSTER };
  const known = record({ order: { ...order, generation: 2 } });
  const given = survey([disk(0)], { record: known });
  expect(() => planned(given)).toThrow('another recovery was requested (generation 2)');
  expect(planForPods(given, true)).toMatchObject({ isForced: true });
  expect(planned(survey([disk(1)], { record: known }))).toBe('b-1');
});

test('pods are queried at their pod IP, because DNS can return stale addresses', async () => {
  // The port is fixed, so an address of its own avoids conflicts. Only Linux has more than one.
  const address = process.platform === 'linux' ? '127.0.78.1' : '127.0.0.1';
  const reply = { memberId: '1', clusterId: 'c1', name: 'b-0', members: [], lastIndex: 7 };
  const pod = createServer((_, response) => response.end(JSON.stringify(reply)));
  pod.listen(PROBE_PORT, address);
  await once(pod, 'listening');
  const fake = new FakeApi();
  const api = KubernetesApi.fromOptions({ server: await fake.start() });
  fake.put('/apis/apps/v1/namespaces/ns/statefulsets', {
    metadata: { name: 'b' },
    spec: { replicas: 1 },
  });
  fake.put('/api/v1/namespaces/ns/pods', {
    metadata: { name: 'b-0' },
    status: { podIP: address },
  });
  try {
    const access = { kind: 'kubernetes', name: 'b', endpoints: [], tls: undefined } as const;
    const place = {
      namespace: 'ns',
      statefulSet: 'b',
      access: () => access,
      hostOf: () => 'b-0.invalid',
    };
    const { disks } = await surveyPods(api, place);
    expect(disks).toMatchObject([{ dataDir: 'b-0', lastIndex: 7 }]);
  } finally {
    api.close();
    await fake.stop();
    pod.close();
  }
});
