import { expect, test } from 'vitest';
import { currentStep, isPermanent, type Observed } from './steps.ts';

const holding = (...types: string[]) => ({
  conditions: types.map((type) => ({ type, status: 'True' as const })),
});
const pods = (count: number): Observed[] =>
  Array.from({ length: count }, (_, n) => ({
    kind: 'Pod',
    metadata: { name: `db-${n}` },
    status: holding('Ready'),
  }));
const set = (replicas: number, status = {}): Observed => ({
  kind: 'StatefulSet',
  metadata: { name: 'db' },
  spec: { replicas },
  status: { replicas, ...status },
});
const job = (component: string, ...conditions: string[]): Observed => ({
  kind: 'Job',
  metadata: { name: 'db-job', labels: { 'app.kubernetes.io/component': component } },
  status: holding(...conditions),
});

test.each<[Observed[], string]>([
  [[set(3), ...pods(3), job('reconcile', 'Complete'), job('image-check', 'Failed')], ''],
  [[set(3), ...pods(3), job('image-check')], 'image: waiting for Job db-job to pull and run it'],
  [[set(5), ...pods(3)], 'members: 3 of 5 ready, waiting for db-3, db-4'],
  [[set(3, { replicas: 5 }), ...pods(5)], 'members: waiting for 2 to leave'],
  [
    [set(3, { updateRevision: 'new', updatedReplicas: 1 }), ...pods(2)],
    'rolling update: 1 of 3 members updated, waiting for db-2',
  ],
  [
    [set(1), job('reconcile')],
    'members: 0 of 1 ready, waiting for db-0 · reconcile job: waiting for its pod to start',
  ],
])('step %#', (workloads, step) => {
  expect(currentStep(workloads, '')).toBe(step);
});

test('a rotation shows its stage, and the member that it waits for', () => {
  const log =
    'CA rotation 1/3, trust both: add CA a\nwaiting until members trust it\n  db-1 does not\n';
  const stamped = log.replace(/^(?=.)/gm, '2026-01-02T03:04:05.678Z ');
  expect(currentStep([job('reconcile')], stamped)).toBe(
    'reconcile job: CA rotation 1/3, waiting until members trust it (db-1 does not)',
  );
});

test.each([
  ['ErrImagePull', 'pull access denied: authorization failed: no basic auth credentials', true],
  ['ErrImagePull', 'failed to resolve reference "r.example/b:1": r.example/b:1: not found', true],
  [
    'ErrImagePull',
    'failed to pull and unpack image "localhost/binnacle:1": connection refused',
    true,
  ],
  ['ErrImagePull', 'failed to pull "localhost:5000/b:1": dial tcp: i/o timeout', false],
  ['ErrImagePull', '429 Too Many Requests', false],
  ['FailedCreate', 'is forbidden: violates PodSecurity "restricted:latest"', true],
  ['FailedCreate', 'is forbidden: exceeded quota', false],
  ['Unschedulable', 'persistentvolumeclaim "a" not found', false],
])('%s: %s is permanent: %s', (reason, detail, expected) => {
  expect(isPermanent({ object: 'pod/a', reason, detail, fix: '' })).toBe(expected);
});
