// Doctor's own failed queries are no evidence of lost data, and a pod that does not run is no
// reason for a restart.
import { expect, test } from 'vitest';
import { formatId } from '../../foundation/base/index.ts';
import type { Workload } from '../../operations/kubernetes/index.ts';
import type { StateReport } from '../../foundation/wire/member-states.ts';
import { diagnose } from './diagnose.ts';
import { memberPodProblem } from './member-pods.ts';
import type { Observation } from './observation.ts';
import { endpointOf, seen, silent, statusOf } from './testing.ts';

const DESTRUCTIVE = /binnacle (recover|restore)|empty disk|remove it/;
const TIMEOUT = 'the request timed out';

const reportOf = (more: Partial<StateReport>): StateReport => ({
  name: 'm1',
  memberId: formatId(1n),
  states: [],
  stoppedPeers: [],
  ...more,
});
const textOf = (changes: Partial<Observation>): string =>
  diagnose(seen(changes))
    .map(({ severity, what, advice }) => `${severity}: ${what} → ${advice}`)
    .join('\n');
const leaderless = endpointOf(1, { status: statusOf(1, { leader: 0n }) });

test.each([TIMEOUT, 'no response', 'connect ECONNREFUSED'])(
  'no destructive step is advised only because queries fail with "%s"',
  (error) => {
    const others = [silent(2, error), silent(3, error)];
    const loading = {
      ...silent(1),
      report: reportOf({ states: [{ code: 'loading', detail: '' }] }),
    };
    for (const changes of [
      { endpoints: [silent(1, error), ...others], members: [], hasQuorum: false },
      { endpoints: [endpointOf(1), ...others], hasQuorum: false },
      { endpoints: [endpointOf(1), endpointOf(2), silent(3, error)] },
      { endpoints: [loading, ...others], members: [], hasQuorum: false },
    ]) {
      expect(textOf(changes)).not.toMatch(DESTRUCTIVE);
      expect(textOf(changes)).not.toContain('quorum is lost');
    }
  },
);

test('a member that reports a quorum is believed, although its status timed out', () => {
  const report = reportOf({ progress: { isLeader: true, canCommit: true, voters: [] } });
  const endpoints = [{ ...silent(1, TIMEOUT), report }];
  expect(textOf({ endpoints, members: [], hasQuorum: false })).toMatch(
    /^warning: the cluster reports that it commits writes, .*timed out/,
  );
});

const pending = (status: Workload['status']): Workload => ({
  metadata: { name: 'm3' },
  status: { phase: 'Pending', ...status },
});
const waiting = (reason: string) =>
  pending({
    containerStatuses: [{ name: 'binnacle', image: 'x:1', state: { waiting: { reason } } }],
  });
const unschedulable = pending({
  conditions: [
    { type: 'PodScheduled', status: 'False', reason: 'Unschedulable', message: 'Insufficient cpu' },
  ],
});
const problemsOf = (pod: Workload | undefined) =>
  [memberPodProblem('m3', pod, 'kubectl -n db')].filter((one) => one !== undefined);

test.each<[string, Workload | undefined]>([
  ['Unschedulable: Insufficient cpu', unschedulable],
  [
    'NotScheduled: the scheduler other',
    {
      ...pending({}),
      metadata: { name: 'm3', creationTimestamp: '2020-01-01T00:00:00Z' },
      spec: { schedulerName: 'other' },
    },
  ],
  ['Pending: the pod is not scheduled yet', pending({})],
  ['ErrImagePull: x:1', waiting('ImagePullBackOff')],
  ['Pending: its containers have not started', waiting('ContainerCreating')],
  ['NotFound: the pod has not been created', undefined],
])('a pod that does not run is reported as %s', (cause, pod) => {
  const podProblems = problemsOf(pod);
  for (const changes of [
    { endpoints: [endpointOf(1), endpointOf(2), silent(3)] },
    {
      endpoints: [leaderless, silent(3)],
      members: seen().members.toSpliced(1, 1),
      hasQuorum: false,
    },
  ]) {
    const text = textOf({ ...changes, podProblems });
    expect(text).toContain(`pod/m3: ${cause}`);
    expect(text).toContain('Kubernetes is not running m3');
    expect(text).not.toMatch(/restart/);
    expect(text).not.toMatch(DESTRUCTIVE);
  }
});

test('a restart is advised only for the member whose pod does not explain its absence', () => {
  const endpoints = [leaderless, silent(2), silent(3)];
  expect(textOf({ endpoints, hasQuorum: false, podProblems: problemsOf(unschedulable) })).toMatch(
    /Kubernetes is not running m3.*restart m2 with its disk/,
  );
});

test('a running pod, and the pod of a member that responds, are not reported', () => {
  expect(problemsOf(pending({ phase: 'Running' }))).toEqual([]);
  expect(textOf({ podProblems: problemsOf(undefined) })).toBe('');
});
