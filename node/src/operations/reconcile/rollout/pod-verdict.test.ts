import { expect, test } from 'vitest';
import type { ContainerStatus, PodReport } from '../../kubernetes/index.ts';
import { podVerdict } from './pod-verdict.ts';

const HEALTHY = { problem: null, blankClaim: null, cluster: null };
const OPENING = { ...HEALTHY, problem: 'the member is starting' };
const RUNNING = { name: 'binnacle', state: { running: {} } };

/** For a pod that is not ready, and has been in its state for this long. */
function verdictAfter(
  seconds: number,
  containerStatuses: ContainerStatus[],
  report: PodReport | string = HEALTHY,
  databaseBytes = 0,
) {
  const pod = { metadata: {}, spec: { nodeName: 'a' }, status: { containerStatuses } };
  return podVerdict(pod, report, {
    proofMs: 10_000,
    startTimeoutMs: 90_000,
    databaseBytes,
    events: [],
    kubectl: 'kubectl',
    durationMs: () => seconds * 1000,
  });
}

const restarted = (restartCount: number, terminated: object, name = 'binnacle') => ({
  ...RUNNING,
  name,
  restartCount,
  lastState: { terminated: { exitCode: 1, ...terminated } },
});

test("a crash loop is reported with the error of the member's last log record", () => {
  const message = 'earlier\n{"level":"fatal","error":"a flag is wrong","stacktrace":"at x"}\n';
  expect(verdictAfter(0, [restarted(1, { message })]).kind).toBe('pending');
  expect(verdictAfter(0, [restarted(2, { message })])).toEqual({
    kind: 'failed',
    cause: 'container binnacle keeps exiting with status 1 (a flag is wrong)',
  });
});

test('reboots of the node after long runs are no crash loop', () => {
  const run = { startedAt: '2027-01-01T00:00:00Z', finishedAt: '2027-01-02T00:00:00Z' };
  expect(verdictAfter(0, [restarted(5, run)]).kind).toBe('pending');
});

test('a sidecar may exit a few times while it waits for the member', () => {
  expect(verdictAfter(0, [RUNNING, restarted(3, {}, 'exporter')]).kind).toBe('pending');
  expect(verdictAfter(0, [RUNNING, restarted(4, {}, 'exporter')]).kind).toBe('failed');
});

test('the time to open a database grows with its size', () => {
  expect(verdictAfter(91, [RUNNING], OPENING).kind).toBe('failed');
  expect(verdictAfter(889, [RUNNING], OPENING, 8e9).kind).toBe('pending');
  expect(verdictAfter(890, [RUNNING], OPENING, 8e9).kind).toBe('failed');
});

test('a member that is unreachable has not failed, because its node may be down', () => {
  expect(verdictAfter(1e6, [RUNNING], 'is unreachable').kind).toBe('pending');
});
