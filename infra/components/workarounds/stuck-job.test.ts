import { expect, test } from 'vitest';
import { fatalProblem } from './stuck-job.ts';

const GRACE_MS = 90_000;

test.each([
  ['pod/check-1', 'ErrImagePull', 'manifest unknown', 0, true],
  ['pod/other-1', 'ErrImagePull', 'manifest unknown', 0, false],
  ['pod/check-1', 'ErrImagePull', 'i/o timeout', 2 * GRACE_MS, false],
  ['pod/check-1', 'FailedMount', 'secret "a" not found', GRACE_MS / 2, false],
  ['pod/check-1', 'FailedMount', 'secret "a" not found', 2 * GRACE_MS, true],
  ['pod/check-1', 'NotScheduled', 'the scheduler', 2 * GRACE_MS, true],
  ['pod/check-1', 'Unschedulable', 'an autoscaler may add a node', 2 * GRACE_MS, false],
])('%s with %s (%s) fails the Job after %d ms: %s', (object, reason, detail, ageMs, isFatal) => {
  const creationTimestamp = new Date(Date.now() - ageMs).toISOString();
  const job = { metadata: { name: 'check', creationTimestamp } };
  const problem = { object, reason, detail, fix: '' };
  expect(fatalProblem(job, [problem], [], GRACE_MS)).toBe(isFatal ? problem : undefined);
});
