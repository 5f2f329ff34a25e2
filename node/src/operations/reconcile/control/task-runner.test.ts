import { expect, test } from 'vitest';
import { KubernetesError } from '../../kubernetes/index.ts';
import { ReconcileError, progressing, type Outcome } from '../task.ts';
import { TaskRunner } from './task-runner.ts';

const REAL: Outcome = { ...progressing('1 of 3 members updated'), notices: ['restart a client'] };
const apiError = (status: number, reason: string) =>
  new KubernetesError(status, reason, 'no', 'patch statefulsets');

async function afterOneStep() {
  const clock = { nowMs: 0 };
  const printed: string[] = [];
  const runner = new TaskRunner(
    'Rollout',
    { now: () => new Date(clock.nowMs), print: (line) => printed.push(line), async emitEvent() {} },
    { gateTimeoutMs: 600_000, clientGraceMs: 0 },
  );
  const succeed = () => runner.attempt(() => Promise.resolve(REAL));
  const fail = (error: Error) => runner.attempt(() => Promise.reject(error));
  await succeed();
  printed.length = 0;
  return { clock, printed, succeed, fail };
}

test.each([
  [409, 'Conflict'],
  [429, 'TooManyRequests'],
  [503, 'ServiceUnavailable'],
  [0, 'Timeout'],
])('an error that the next step resolves is only logged: %i %s', async (status, reason) => {
  const { clock, printed, succeed, fail } = await afterOneStep();
  for (let i = 0; i < 2; i++, clock.nowMs += 60_000) {
    expect(await fail(apiError(status, reason))).toBeUndefined();
    expect(await succeed()).toEqual(REAL);
  }
  expect(printed[0]).toBe(`rollout: retrying: patch statefulsets: no (${reason})`);
});

test('an error that persists is shown together with the last state', async () => {
  const { clock, fail } = await afterOneStep();
  await fail(apiError(409, 'Conflict'));
  for (let i = 0; i < 2; i++) {
    clock.nowMs += 60_000;
    expect(await fail(apiError(409, 'Conflict'))).toEqual({
      reason: 'Failed',
      message: 'patch statefulsets: no (Conflict); last known state: 1 of 3 members updated',
      notices: REAL.notices,
    });
  }
});

test('an error that a retry is unlikely to resolve is shown at once', async () => {
  const { fail } = await afterOneStep();
  expect(await fail(apiError(403, 'Forbidden'))).toMatchObject({
    reason: 'Progressing',
    message: expect.stringMatching(/Forbidden.*1 of 3 members updated/),
  });
  expect(await fail(new ReconcileError('the CA is missing'))).toEqual(
    progressing('retrying: the CA is missing'),
  );
});
