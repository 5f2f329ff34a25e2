// Besides deciding, a pod checks who owns its volume, and gives other members time to cancel a
// request.
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { SILENT_LOGGER } from '../../foundation/base/index.ts';
import { FakeClock } from '../../foundation/base/testing/fake-clock.ts';
import { MemoryDisk } from '../../foundation/base/testing/memory-disk.ts';
import { KubernetesApi, RecordStore, withRequest } from '../kubernetes/index.ts';
import { FakeApi } from '../kubernetes/testing/fake-api.ts';
import { realWorld } from '../../foundation/platform/index.ts';
import { ProgressStore } from './progress-store.ts';
import { Discovery } from './discovery.ts';
import { buildConfig } from '../../store/server-flags/index.ts';
import { Volume } from './disk.ts';
import { PeerClient } from './peer-client.ts';
import { StatusReporter } from './status-reporter.ts';
import { podsOf } from './pods.ts';
import { CLUSTER, record } from './testing/situations.ts';

const RETRY_MS = 400;

let fake: FakeApi;
let api: KubernetesApi;
let records: RecordStore;
let files: MemoryDisk;
let clock: FakeClock;
let discovery: Discovery;
let begun: boolean;
/** Name of the volume's member. */
let owner: string;
let stopped: AbortController;

beforeEach(async () => {
  fake = new FakeApi();
  api = KubernetesApi.fromOptions({ server: await fake.start() });
  fake.put('/apis/apps/v1/namespaces/shop/statefulsets', {
    metadata: { name: 'b' },
    spec: { replicas: 3 },
  });
  const kubernetes = { statefulSet: 'b', service: 'b-headless', clusterDomain: 'cluster.local' };
  const pods = podsOf(kubernetes, { POD_NAME: 'b-0', POD_NAMESPACE: 'shop' });
  records = new RecordStore(api, pods);
  clock = new FakeClock();
  files = new MemoryDisk();
  begun = false;
  owner = 'b-0';
  stopped = new AbortController();
  const disk = {
    kind: 'data',
    memberId: 1n,
    clusterId: CLUSTER,
    generation: 1,
    hasLeft: false,
  } as const;
  const config = buildConfig(new Map([['data-dir', '/data']]));
  const world = { ...realWorld(), clock, disk: files };
  const volume = new Volume(config, world, SILENT_LOGGER);
  vi.spyOn(volume, 'inspect').mockResolvedValue(disk);
  vi.spyOn(volume, 'members').mockImplementation(async () => [
    { id: 1n, name: owner, peerUrls: [], clientUrls: [], isLearner: false },
  ]);
  vi.spyOn(volume, 'markLeft').mockImplementation(async () => {
    begun = true;
    throw new Error('far enough');
  });
  const state = { kind: 'unreachable', reason: 'EHOSTUNREACH' } as const;
  const client = new PeerClient(pods, undefined, () => 'http');
  vi.spyOn(client, 'survey').mockResolvedValue(['b-1', 'b-2'].map((name) => ({ name, state })));
  vi.spyOn(client, 'stateOf').mockResolvedValue(state);
  const reporter = new StatusReporter(api, pods, clock, SILENT_LOGGER);
  for (const method of ['waiting', 'blocked'] as const)
    vi.spyOn(reporter, method).mockReturnValue();
  discovery = new Discovery({
    api,
    pods,
    records,
    progress: new ProgressStore(api, pods),
    logger: SILENT_LOGGER,
    certificates: { live: undefined, client: undefined, peer: undefined, close() {} },
    config,
    world,
    volume,
    client,
    reporter,
  });
});
afterEach(async () => {
  stopped.abort();
  api.close();
  await fake.stop();
});

async function pass(ms: number): Promise<void> {
  clock.advance(ms);
  await expect.poll(() => clock.pendingTimers).toBe(1); // for the next attempt
}

test('does not start on the volume of another pod', async () => {
  await records.create(record());
  owner = 'b-2';
  void discovery.run(stopped.signal);
  await pass(0);
  expect(discovery.problem).toContain('the volume of b-0 holds the data of b-2');
});

test('says how to fix a volume that another user owns', async () => {
  files.exists = () => Promise.reject(Object.assign(new Error('denied'), { code: 'EACCES' }));
  void discovery.run(stopped.signal);
  await pass(0);
  expect(discovery.problem).toMatch(/^denied; .* chown -R \d+ on the volume, or set podSpec/);
});

test('does not start on the volume of a diverged member', async () => {
  await files.makeDirectory('/data/member');
  files.setContent('/data/member/diverged', new TextEncoder().encode('b-1 has another history'));
  void discovery.run(stopped.signal);
  await pass(0);
  expect(discovery.problem).toContain('b-1 has another history');
});

test.each(['b-0', 'etcd-a'])(
  'its own volume is, and one that comes from elsewhere: %s',
  async (of) => {
    await records.create(record());
    owner = of;
    expect(await discovery.run(stopped.signal)).toMatchObject({ isUnrecorded: false });
  },
);

test('unreachable members get the full time to cancel, however long the pod has waited', async () => {
  await records.create(record({ generation: 2 }));
  void discovery.run(stopped.signal);
  await pass(0);
  await pass(60_000);
  expect(discovery.problem).toContain('no member is reachable');
  const order = { kind: 'recover', survivor: 'b-0', from: 1, clusterId: CLUSTER, generation: 3 };
  await records.update((newest) => withRequest(newest, order));
  for (let i = 0; i < 2; i++) await pass(RETRY_MS);
  expect(discovery.problem).toContain('a leader on b-1, b-2 cancels the request');
  await pass(14_000);
  expect(begun).toBe(false);
  await pass(1_000);
  expect(begun).toBe(true);
});
