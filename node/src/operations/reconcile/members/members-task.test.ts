import { expect, test } from 'vitest';
import {
  PODS,
  SNAPSHOT_NOT_STORED,
  STATEFUL_SETS,
  type PodReport,
} from '../../kubernetes/index.ts';
import { testKit } from '../../cluster-config/testing/kit.ts';
import { MemoryApi } from '../../kubernetes/testing/memory-api.ts';
import { membersTask } from './members-task.ts';

const ALL = [0, 1, 2, 3, 4];

const ETCD = {
  conditions: [{ type: 'Ready', status: 'True' }],
  containerStatuses: [{ name: 'etcd' }],
};

const serving = (impaired: number[], voters = ALL): PodReport => ({
  problem: null,
  blankClaim: null,
  cluster: { voters, learners: [], impaired, databaseBytes: 1 },
});

/** 'etcd' is a ready pod of etcd's chart, which has no report. */
function cluster(reports: (PodReport | 'etcd')[]) {
  const api = new MemoryApi();
  const clock = { nowMs: 0 };
  api.put(STATEFUL_SETS, { metadata: { name: 'binnacle' }, spec: { replicas: reports.length } });
  for (const ordinal of reports.keys())
    api.put(PODS, {
      metadata: { name: `binnacle-${ordinal}` },
      spec: { nodeName: 'node' },
      status: { phase: 'Running', podIP: `${ordinal}`, ...(reports[ordinal] === 'etcd' && ETCD) },
    });
  const deps = {
    api,
    query: () => expect.unreachable('the task queries only pods'),
    queryPod: async (address: string) => {
      const report = reports[Number(address)]!;
      if (report === 'etcd') throw new Error('connection refused');
      return report;
    },
    now: () => new Date(clock.nowMs),
    print: () => {},
    emitEvent: () => Promise.resolve(),
  };
  const task = membersTask(deps, { gateTimeoutMs: 600_000, clientGraceMs: 0 });
  const step = (members = reports.length) =>
    task.step({ kit: testKit({}, members), isNew: false, reissue: [] });
  return { step, clock };
}

test('a slow member whose links are all broken is the only one that is not healthy', async () => {
  const slow = { problem: 'the member cannot reach a quorum', blankClaim: null, cluster: null };
  const others = Array.from({ length: 4 }, () => serving(ALL));
  expect(await cluster([...others, slow]).step()).toEqual({
    reason: 'Progressing',
    message: '4 of 5 healthy: binnacle-4: the member cannot reach a quorum',
  });
});

test.each([
  ['the member has not caught up with the cluster yet', 'Progressing'],
  [`${SNAPSHOT_NOT_STORED}: ENOSPC`, 'Failed'],
])('a learner has no deadline only while it can catch up: %s', async (problem, reason) => {
  const view = { voters: [0], learners: [1], impaired: [], databaseBytes: 1 };
  const learner = { problem, blankClaim: null, cluster: null };
  const { step, clock } = cluster([{ ...serving([]), cluster: view }, learner]);
  await step();
  clock.nowMs += 3_600_000;
  expect(await step()).toEqual({ reason, message: `1 of 2 healthy: binnacle-1: ${problem}` });
});

test('a member that only the others see as stalled is not healthy', async () => {
  const others = Array.from({ length: 4 }, () => serving([4]));
  const { message } = await cluster([...others, serving([])]).step();
  expect(message).toMatch(/^4 of 5 healthy: binnacle-4 is stalled/);
});

test('a member of etcd is healthy, unless the members of Binnacle see it stalled', async () => {
  const stateWith = (impaired: number[]) =>
    cluster(['etcd', 'etcd', serving(impaired, [0, 1, 2])]).step();
  expect(await stateWith([])).toEqual({
    reason: 'Progressing',
    message: '3 of 3 healthy, but binnacle-0 still runs etcd; binnacle-1 still runs etcd',
  });
  expect((await stateWith([1])).message).toMatch(/^2 of 3 healthy: binnacle-1 still runs etcd/);
});

test('a broken link between serving members still holds up a deployment', async () => {
  const { reason, message } = await cluster(ALL.map(() => serving([1, 3]))).step();
  expect(reason).toBe('Progressing');
  expect(message).toMatch(/^5 of 5 healthy, but binnacle-1 .*; binnacle-3 /);
});

test('only a lasting difference in replicas gets the advice to deploy again', async () => {
  const voters = [0, 1, 2];
  const { step, clock } = cluster(voters.map(() => serving([], voters)));
  await step(3);
  clock.nowMs += 3_600_000;
  expect((await step(3)).reason).toBe('UpToDate');
  expect((await step(5)).message).toBe('the StatefulSet has 3 replicas instead of 5');
  clock.nowMs += 180_000;
  expect((await step(5)).message).toContain('apply the configuration again');
});
