// How the leader handles an unreachable learner.
import { afterEach, beforeEach, expect, test } from 'vitest';
import { SILENT_LOGGER, type MemberId } from '../../foundation/base/index.ts';
import { FakeClock } from '../../foundation/base/testing/fake-clock.ts';
import { Membership } from '../../store/apply/index.ts';
import { KubernetesApi, RecordStore } from '../kubernetes/index.ts';
import { FakeApi } from '../kubernetes/testing/fake-api.ts';
import { realWorld } from '../../foundation/platform/index.ts';
import { MemoryBackend } from '../../store/storage/mvcc/testing/memory-backend.ts';
import { podsOf } from './pods.ts';
import { MembershipSync } from './membership-sync.ts';
import type { PeerState } from './situation.ts';

const SILENT: PeerState = { kind: 'unreachable', reason: 'EHOSTUNREACH' };
const INTERVAL_MS = 10_000;

let fake: FakeApi;
let api: KubernetesApi;
let clock: FakeClock;
let membershipSync: MembershipSync;
/** What pod 1, the learner, says. */
let state: PeerState;
let looks: number;
let removed: MemberId[];

beforeEach(async () => {
  fake = new FakeApi();
  api = KubernetesApi.fromOptions({ server: await fake.start() });
  const metadata = { name: 'b' };
  fake.put('/apis/apps/v1/namespaces/shop/statefulsets', {
    metadata,
    spec: { replicas: 3 },
  });
  clock = new FakeClock();
  state = SILENT;
  looks = 0;
  removed = [];
  const kubernetes = { statefulSet: 'b', service: 'b-headless', clusterDomain: 'cluster.local' };
  const pods = podsOf(kubernetes, { POD_NAME: 'b-0', POD_NAMESPACE: 'shop' });
  const options = { clusterId: 0xc1n, localId: 1n, maxLearners: 1, logger: SILENT_LOGGER };
  const membership = new Membership(options);
  membership.recover(new MemoryBackend());
  for (const i of [0, 1])
    membership.add({
      id: BigInt(i + 1),
      name: `b-${i}`,
      isLearner: i === 1,
      peerUrls: [`http://${pods.hostOf(i)}:2380`],
      clientUrls: [],
    });
  membershipSync = new MembershipSync({
    member: {
      membership,
      installation: undefined,
      world: { ...realWorld(), clock },
      localId: 1n,
      leader: 1n,
      isLeader: true,
      confirmLeadership: async () => true,
      activeSinceMs: () => 0,
      raft: () => ({ leader: 1n, term: 1, commitIndex: 9, appliedIndex: 9 }),
      removeMember: async (id) => {
        removed.push(id);
        membership.remove(id);
      },
      promoteMember: async () => {},
    },
    client: {
      survey: async () => [],
      membership: () => Promise.reject(new Error('nobody answers')),
      stateOf: async () => {
        looks++;
        return state;
      },
    },
    api,
    pods,
    records: new RecordStore(api, pods),
    generation: 1,
    logger: SILENT_LOGGER,
    volume: { staged: async () => undefined, dropStaged: async () => {} },
    onRestart: () => {},
    warn: async () => {},
  });
  membershipSync.start();
});
afterEach(async () => {
  membershipSync.stop();
  api.close();
  await fake.stop();
});

/** Runs the leader's check this many times, ten seconds apart. */
async function look(times: number): Promise<void> {
  for (let i = 0; i < times; i++) {
    const before = looks;
    clock.advance(INTERVAL_MS);
    // The timer is for the next one.
    await expect.poll(() => [looks, clock.pendingTimers]).toEqual([before + 1, 1]);
  }
}

test('a learner that is unreachable for a minute is removed, so that others can join', async () => {
  await look(6);
  expect(removed).toEqual([]);
  await look(1);
  expect(removed).toEqual([2n]);
});

test('a learner that starts, or is back in time, stays', async () => {
  await look(5);
  state = { kind: 'holding' };
  await look(1);
  state = SILENT;
  await look(6);
  expect(removed).toEqual([]);
});
