import { expect, test } from 'vitest';
import { testStatus } from '../../node/src/kubernetes/testing/status.ts';
import { currentStep, isPermanent } from './steps.ts';

const status = testStatus({
  Members: ['Progressing', '3 of 5 voting'],
  Volumes: ['Failed', 'no \u001b[2Jclass'],
  Backups: ['Deferred', 'none yet'],
});

test('shows what is unfinished, unless the status is stale or the image is being checked', () => {
  const current = { status, stale: undefined };
  expect(currentStep([], current)).toBe('members: 3 of 5 voting · volumes: no [2Jclass');
  expect(currentStep([], { ...current, status: testStatus() })).toBe('');
  expect(currentStep([], { status, stale: 'it is down' })).toBe('waiting: it is down');
  const metadata = { name: 'db-job', labels: { 'app.kubernetes.io/component': 'image-check' } };
  expect(currentStep([{ metadata }], current)).toContain('waiting for Job db-job');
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
