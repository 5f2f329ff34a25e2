// How a leader and a leaderless member react to cluster state that is newer than their data.
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { SILENT_LOGGER } from '../../foundation/base/index.ts';
import { FakeClock } from '../../foundation/base/testing/fake-clock.ts';
import { Membership } from '../../store/apply/index.ts';
import {
  type ClusterRecord,
  type DataMark,
  KubernetesApi,
  type RestoreRequest,
  RecordStore,
  withRequest,
} from '../kubernetes/index.ts';
import { FakeApi } from '../kubernetes/testing/fake-api.ts';
import { realWorld } from '../../foundation/platform/index.ts';
import { MemoryBackend } from '../../store/storage/mvcc/testing/memory-backend.ts';
import { recordBootstrapped } from './join.ts';
import { podsOf } from './pods.ts';
import { ClusterStateSync } from './cluster-state-sync.ts';
import type { MembershipResponse, PeerState } from './situation.ts';
import {
  CLUSTER,
  OTHER_CLUSTER,
  SILENT,
  record,
  running as runningMember,
} from './testing/situations.ts';

const RESTORED = OTHER_CLUSTER;
const FOUNDED = record();
const RECOVERY: RestoreRequest = {
  kind: 'recover',
  survivor: 'b-0',
  from: 1,
  clusterId: CLUSTER,
  generation: 2,
};
const FORCED: RestoreRequest = { ...RECOVERY, force: true };
const RESTORE: RestoreRequest = { kind: 'restore', clusterId: RESTORED, generation: 2 };

const running = (more: Partial<MembershipResponse> = {}) => runningMember({ members: [], ...more });

let fake: FakeApi;
let api: KubernetesApi;
let records: RecordStore;
let clock: FakeClock;
let others: PeerState[];
let over: string[];
let warnings: string[];
/** The staged data on the volume. */
let staged: DataMark | undefined;

beforeEach(async () => {
  fake = new FakeApi();
  api = KubernetesApi.fromOptions({ server: await fake.start() });
  clock = new FakeClock();
  others = [running(), running()];
  over = [];
  warnings = [];
  staged = undefined;
  records = new RecordStore(api, pods);
  await records.create(FOUNDED);
});
afterEach(async () => {
  api.close();
  await fake.stop();
});

const kubernetes = { statefulSet: 'b', service: 'b-headless', clusterDomain: 'cluster.local' };
const pods = podsOf(kubernetes, { POD_NAME: 'b-0', POD_NAMESPACE: 'shop' });

/** Of pod 0, whose data is of this cluster and generation. */
function keeper(clusterId = CLUSTER, generation = 1): ClusterStateSync {
  const options = { clusterId, localId: 1n, maxLearners: 1, logger: SILENT_LOGGER };
  const membership = new Membership(options);
  membership.recover(new MemoryBackend());
  for (const i of [0, 1, 2])
    membership.add({
      id: BigInt(i + 1),
      name: `b-${i}`,
      isLearner: false,
      peerUrls: [`http://${pods.hostOf(i)}:2380`],
      clientUrls: [],
    });
  return new ClusterStateSync({
    member: { membership, installation: undefined, world: { ...realWorld(), clock } },
    client: {
      survey: async (replicas) =>
        others.slice(0, replicas - 1).map((state, i) => ({ name: `b-${i + 1}`, state })),
    },
    pods,
    records,
    generation,
    logger: SILENT_LOGGER,
    volume: {
      staged: async () => staged,
      dropStaged: async () => void (staged = undefined),
    },
    onRestart: (reason) => void over.push(reason),
    warn: async (code) => void warnings.push(code),
  });
}

const change = (more: Partial<ClusterRecord>) =>
  records.update((record) => ({ ...record, ...more }));
const order = (given: RestoreRequest) => records.update((record) => withRequest(record, given));
const takenBack = ({ clusterId, generation }: RestoreRequest): ClusterRecord => ({
  ...FOUNDED,
  givenUp: [{ clusterId, generation }],
});

describe('a pending request', () => {
  test('for recovery is canceled immediately when there is a quorum', async () => {
    await order(RECOVERY);
    // The survivor may have started, but it serves no clients until the cluster state allows it.
    others = [running({ generation: 2 }), running()];
    await keeper().sync();
    expect(await records.read()).toEqual(takenBack(RECOVERY));
    expect([over, warnings]).toEqual([[], ['OrderWithdrawn']]);
  });

  test.each([
    ['recovery by force', FORCED],
    ['restore', RESTORE],
  ])('is taken back after a while: a %s', async (_, given) => {
    await order(given);
    const leader = keeper();
    await leader.sync();
    clock.advance(100_000);
    await leader.sync();
    expect(await records.read()).toEqual({ ...FOUNDED, order: given });
    clock.advance(20_000);
    await leader.sync();
    expect(await records.read()).toEqual(takenBack(given));
    expect([over, warnings]).toEqual([[], ['OrderWithdrawn']]);
    clock.advance(200_000);
    await leader.sync();
    expect(warnings).toHaveLength(1);
  });

  test('gets its full timeout, regardless of earlier requests', async () => {
    const leader = keeper();
    await order(FORCED);
    await leader.sync();
    clock.advance(110_000);
    const next = { ...RESTORE, generation: 3 };
    await order(next);
    await leader.sync();
    clock.advance(110_000);
    await leader.sync();
    expect(await records.read()).toMatchObject({ order: next });
  });

  test('is not canceled if a member completes it at the same time', async () => {
    await order(RECOVERY);
    const update = records.update.bind(records);
    vi.spyOn(records, 'update').mockImplementationOnce(async (taking) => {
      await recordBootstrapped(records, RECOVERY);
      await update(taking);
    });
    await keeper().sync();
    expect(await records.read()).toEqual({ ...FOUNDED, generation: 2 });
    expect(warnings).toEqual([]);
  });

  test('restarts a leaderless member only if that member must act on it', async () => {
    others = [running({ isConfirmed: false }), SILENT];
    staged = { generation: 2, clusterId: 0xc3n };
    for (const other of [{ ...RECOVERY, survivor: 'b-1' }, RESTORE]) {
      await change({ order: other });
      await keeper().checkForRequest();
      expect(over).toEqual([]);
    }
    staged = { generation: 2, clusterId: RESTORED };
    await keeper().checkForRequest();
    expect(over).toHaveLength(1);
    await change({ order: RECOVERY });
    await keeper().checkForRequest();
    expect(over).toHaveLength(2);
    others = [running(), running()];
    await keeper().checkForRequest();
    expect(over).toHaveLength(2);
  });
});

test('older data is replaced immediately once the new data has served clients', async () => {
  await order(RESTORE);
  await recordBootstrapped(records, RESTORE);
  await keeper().sync();
  await keeper().checkForRequest();
  expect(over).toHaveLength(2);
  expect(await records.read()).toEqual({ ...FOUNDED, generation: 2, clusterId: RESTORED });
});

test('a member that acted on a canceled request gives up its data, with or without a quorum', async () => {
  const givenUp = [{ generation: 2, clusterId: RESTORED }];
  await change({ givenUp });
  await keeper(RESTORED, 2).checkForRequest();
  await keeper(RESTORED, 2).sync();
  expect(over).toHaveLength(2);
  expect(await records.read()).toEqual({ ...FOUNDED, givenUp });
});

test('a member that has only started on a request does not update the cluster state', async () => {
  await order(RESTORE);
  await keeper(RESTORED, 2).sync();
  expect(await records.read()).toEqual({ ...FOUNDED, order: RESTORE });
});

test('staged data is deleted only if its restore was abandoned', async () => {
  const ready = { generation: 2, clusterId: RESTORED };
  staged = ready;
  await keeper().dropAbandonedRestore();
  await order(RESTORE);
  await keeper().dropAbandonedRestore();
  expect(staged).toEqual(ready);
  await change({ order: null, givenUp: [ready] });
  await keeper().dropAbandonedRestore();
  expect(staged).toBeUndefined();
  staged = ready;
  await change({ generation: 3, givenUp: [] });
  await keeper().dropAbandonedRestore();
  expect(staged).toBeUndefined();
});

test('outdated cluster state is updated, and deleted state is recreated', async () => {
  await keeper(RESTORED, 2).sync();
  expect(await records.read()).toMatchObject({ generation: 2, clusterId: RESTORED });
  fake.remove('/api/v1/namespaces/shop/configmaps', 'b-cluster');
  await keeper().sync();
  expect(await records.read()).toMatchObject({ generation: 1, clusterId: CLUSTER });
});

test('recreated cluster state lists the abandoned data, whose volume may return', async () => {
  const leader = keeper();
  const givenUp = [{ generation: 2, clusterId: RESTORED }];
  await change({ givenUp, order: { ...RESTORE, generation: 3 } });
  await leader.sync();
  fake.remove('/api/v1/namespaces/shop/configmaps', 'b-cluster');
  await leader.sync();
  expect(await records.read()).toMatchObject({
    givenUp: [...givenUp, { generation: 3, clusterId: RESTORED }],
    order: null,
  });
  await keeper(RESTORED, 2).sync();
  expect(over).toHaveLength(1);
  expect(await records.read()).toMatchObject({ generation: 1, clusterId: CLUSTER });
});

test('a leader cancels an automatic restore that overlooked it, but yields to a requested one', async () => {
  const placeholder = { clusterId: RESTORED, generation: 2 };
  const waiting = record({ ...placeholder, placeholderGeneration: 2 });
  await records.update(() => waiting);
  await keeper().sync();
  expect(await records.read()).toMatchObject({
    clusterId: CLUSTER,
    generation: 1,
    givenUp: [placeholder],
  });
  expect(over).toEqual([]);
  await records.update(() => ({ ...waiting, isRestoreConfirmed: true }));
  await keeper().sync();
  expect(over).toHaveLength(1);
});
