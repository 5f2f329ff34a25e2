import { expect, test } from 'vitest';
import { SILENT_LOGGER } from '../../../foundation/base/index.ts';
import { FakeClock } from '../../../foundation/base/testing/fake-clock.ts';
import type { InternalRaftRequest } from '../../../foundation/wire/gen/raft-internal.ts';
import { LeaderTasks } from './leader-tasks.ts';

const DOWN = undefined;
const UNNAMED = { name: '', clientUrls: [], isLearner: false };

test.each([
  { from: undefined, peers: ['3.7.1', '3.6.8'], to: '3.6.0' },
  { from: undefined, peers: ['3.7.1', DOWN], to: '3.0.0' },
  { from: '3.6.0', peers: ['3.8.0', '3.8.0-rc.1'], to: '3.7.0' },
  { from: '3.6.0', peers: ['3.7.1', '3.6.8'] },
  { from: '3.6.0', peers: ['3.7.1', DOWN] },
  { from: '3.7.0', peers: ['3.7.1', '3.6.8'] },
  { from: '3.7.0', peers: ['3.7.1', '3.7.1'], downgradeTo: '3.6.0', to: '3.6.0' },
  { from: '3.7.0', peers: ['3.6.8', DOWN], downgradeTo: '3.6.0' },
  { from: '3.6.0', peers: ['3.7.1', '3.7.1'], downgradeTo: '3.6.0' },
])('the leader decides the cluster version: %j', async ({ from, peers, downgradeTo = '', to }) => {
  const clock = new FakeClock();
  const proposed = new Set<string | undefined>();
  const member = {
    world: { clock },
    config: { keepClusterVersion: false },
    logger: SILENT_LOGGER,
    isLeader: true,
    localId: 9n,
    state: { stepDown: { current: undefined } },
    replica: { canPropose: false },
    timekeeper: { poll: async () => {} },
    caughtUp: async () => {},
    proposer: { isSuspended: true },
    membership: {
      clusterVersion: from,
      downgrade: { enabled: downgradeTo !== '', targetVersion: downgradeTo },
      list: () => [0n, 1n, 9n].map((id) => ({ ...UNNAMED, id, peerUrls: [String(id)] })),
    },
    onFirstCommit: () => {},
    propose: async (request: Partial<InternalRaftRequest>) =>
      proposed.add(request.clusterVersionSet?.ver),
  };
  new LeaderTasks(member, async ([url]) => peers[Number(url)]).start();
  await clock.run(8000, 1000);
  expect([...proposed]).toEqual(to === undefined ? [] : [to]);
});
