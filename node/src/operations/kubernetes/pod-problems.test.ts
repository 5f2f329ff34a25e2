import { expect, test } from 'vitest';
import { podProblemLines, podProblems, type Workload, type WorkloadEvent } from './pod-problems.ts';

type Status = NonNullable<Workload['status']>;
type Container = NonNullable<Status['containerStatuses']>[number];

const pod = (status: Status): Workload => ({
  kind: 'Pod',
  metadata: { name: 'store-0', uid: 'pod' },
  status: { phase: 'Pending', ...status },
});
const withContainer = (container: Omit<Container, 'name'>): Workload =>
  pod({ containerStatuses: [{ name: 'binnacle', ...container }] });
const event = (uid: string, reason: string, second: number, message = ''): WorkloadEvent => ({
  involvedObject: { uid },
  reason,
  message,
  firstTimestamp: new Date(0).toISOString(),
  lastTimestamp: new Date(second * 1000).toISOString(),
});
const shown = (workload: Workload, ...events: WorkloadEvent[]): string =>
  podProblems([workload], events, 'kubectl -n db', 0).flatMap(podProblemLines).join('\n');

test.each(['ErrImagePull', 'ImagePullBackOff'])('%s names the image and the keys', (reason) => {
  const state = { waiting: { reason, message: 'not\n\u001b[2Jfound' } };
  expect(shown(withContainer({ image: 'example.com/b:1', state }))).toMatch(
    /^pod\/store-0: ErrImagePull: not \[2Jfound\n.*example.com\/b:1 exists.*image.pullSecrets/,
  );
  expect(shown(withContainer({ image: 'localhost/b:1', state }))).toContain('kind load');
});

test('a crash loop is reported in both of its states, and a single exit is not', () => {
  const terminated = { exitCode: 2 };
  const waiting = { reason: 'CrashLoopBackOff' };
  const expected = /CrashLoopBackOff: container binnacle exited with status 2.*\n.*logs store-0/;
  expect(shown(withContainer({ state: { waiting }, lastState: { terminated } }))).toMatch(expected);
  expect(shown(withContainer({ state: { terminated }, restartCount: 3 }))).toMatch(expected);
  expect(shown(withContainer({ state: { terminated }, restartCount: 0 }))).toBe('');
  const lastState = { terminated: { exitCode: 137, reason: 'OOMKilled' } };
  expect(shown(withContainer({ state: { waiting }, lastState }))).toContain('memory limit');
});

test.each([
  ['1 node(s) had untolerated taint, 3 Insufficient cpu. preemption: 0/4', 'resource requests'],
  ['pod has unbound immediate PersistentVolumeClaims.', 'StorageClass'],
  [
    "1 node(s) were unschedulable, 2 node(s) didn't match PersistentVolume's node affinity",
    'uncordon',
  ],
  ["3 node(s) didn't match Pod's node affinity/selector.", 'placement'],
])('Unschedulable: %s', (message, fix) => {
  const conditions = [{ type: 'PodScheduled', status: 'False', reason: 'Unschedulable', message }];
  expect(shown(pod({ conditions })).split('\n')[1]).toContain(fix);
});

test('FailedCreate counts only while the pod is still missing', () => {
  const job = (status: Status): Workload => ({
    kind: 'Job',
    metadata: { name: 'backup', uid: 'job' },
    status,
  });
  const failed = event('job', 'FailedCreate', 5, 'forbidden: exceeded quota: small');
  expect(shown(job({}), failed)).toMatch(/^job\/backup: FailedCreate: .*\n.*ResourceQuota/);
  expect(shown(job({ active: 1 }), failed)).toBe('');
  expect(shown(job({ conditions: [{ type: 'Complete', status: 'True' }] }), failed)).toBe('');
  expect(shown(job({}), failed, event('job', 'SuccessfulCreate', 6))).toBe('');
  expect(shown(job({}), event('earlier-job', 'FailedCreate', 5))).toBe('');
  const set = { ...job({ replicas: 2 }), kind: 'StatefulSet' };
  expect(shown({ ...set, spec: { replicas: 3 } }, failed)).toContain('statefulset/backup');
  expect(shown({ ...set, spec: { replicas: 2 } }, failed)).toBe('');
});

test('a mount is reported once it has failed for longer than a normal start takes', () => {
  expect(shown(pod({}), event('pod', 'FailedMount', 20))).toBe('');
  expect(shown(pod({}), event('pod', 'FailedMount', 130, 'secret "x" not found'))).toContain('"x"');
});

test('a failed bootstrap is reported for the pod that is retrying it', () => {
  const labels = {
    'app.kubernetes.io/component': 'bootstrap',
    'app.kubernetes.io/instance': 'store',
  };
  const metadata = {
    name: 'store-bootstrap-1',
    labels,
    creationTimestamp: new Date(10_000).toISOString(),
  };
  const retrying: Workload = { kind: 'Pod', metadata, status: { phase: 'Running' } };
  const failed = (name: string, second: number): WorkloadEvent => ({
    ...event('set', 'BootstrapFailed', second, 'wrong key'),
    involvedObject: { uid: 'set', name },
  });
  expect(shown(retrying, failed('store', 20))).toMatch(/wrong key\n.*deployment\/store-bootstrap/);
  expect(shown(retrying, failed('store', 5))).toBe('');
  expect(shown(retrying, failed('another', 20))).toBe('');

  const second = { ...labels, 'app.kubernetes.io/component': 'bootstrap-secondary' };
  const checking = { ...retrying, metadata: { ...metadata, labels: second } };
  const denied = {
    ...failed('store', 20),
    message: 'failed to check backup.secondary.destination',
  };
  expect(shown(checking, denied)).toContain('deployment/store-bootstrap-secondary');
  expect(shown(retrying, denied)).toBe('');
  expect(shown(checking, failed('store', 20))).toBe('');
});

test('a pod that no scheduler considers is reported with the name of its scheduler', () => {
  const pod = {
    metadata: { name: 'binnacle-2', creationTimestamp: new Date(0).toISOString() },
    spec: { schedulerName: 'not-installed' },
    status: { phase: 'Pending' },
  };
  expect(podProblems([pod], [], 'kubectl', 1_000)).toEqual([]);
  expect(podProblems([pod], [], 'kubectl', 11_000)).toMatchObject([
    { reason: 'NotScheduled', detail: expect.stringContaining('not-installed') },
  ]);
  const gated = { ...pod, status: { conditions: [{ type: 'PodScheduled', status: 'False' }] } };
  expect(podProblems([gated], [], 'kubectl', 11_000)).toEqual([]);
});
