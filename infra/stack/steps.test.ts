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
  expect(isPermanent({ object: 'pod/a', reason, detail, fix: '' }, [])).toBe(expected);
});

test('a pull that lacked its Secret is permanent only once it has failed again', () => {
  const problem = { object: 'pod/a', reason: 'ErrImagePull', detail: '401 Unauthorized', fix: '' };
  const involvedObject = { kind: 'Pod', name: 'a' };
  const noSecret = { involvedObject, reason: 'FailedToRetrieveImagePullSecret' };
  const pull = { involvedObject, reason: 'Failed', message: 'Failed to pull image "b"', count: 1 };
  expect(isPermanent(problem, [pull])).toBe(true);
  expect(isPermanent(problem, [noSecret, pull])).toBe(false);
  expect(isPermanent(problem, [noSecret, { ...pull, count: 2 }])).toBe(true);
  expect(isPermanent({ ...problem, object: 'pod/b' }, [noSecret, pull])).toBe(true);
});
