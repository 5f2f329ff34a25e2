import { expect, test } from 'vitest';
import { isPermanent } from './permanent-problems.ts';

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
