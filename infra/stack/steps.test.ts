import { expect, test } from 'vitest';
import { testStatus } from '../../node/src/operations/kubernetes/testing/status.ts';
import { currentStep } from './steps.ts';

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
