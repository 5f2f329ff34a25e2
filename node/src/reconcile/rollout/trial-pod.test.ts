import { expect, test } from 'vitest';
import { resultOf, trialPod } from './trial-pod.ts';

const pod = (status: object, spec: object = { nodeName: 'a' }) => ({
  metadata: {
    name: 'b-trial',
    uid: '1',
    creationTimestamp: new Date(0).toISOString(),
    labels: { 'app.kubernetes.io/component': 'trial' },
  },
  spec,
  status: { phase: 'Pending', ...status },
});
const containers = (binnacle: object, ...sidecars: object[]) =>
  pod({ containerStatuses: [...sidecars, { name: 'binnacle', ...binnacle }] });
const exited = (exitCode: number, message = '') => ({ terminated: { exitCode, message } });
const unscheduled = (message: string) =>
  pod({ conditions: [{ type: 'PodScheduled', reason: 'Unschedulable', message }] }, {});
const noImage = { state: { waiting: { reason: 'ImagePullBackOff', message: 'no such image' } } };

test.each([
  ['passed', '', containers({ state: exited(0) })],
  ['passed', '', containers({ state: exited(0), lastState: exited(1) })],
  ['passed', '', containers({ state: exited(0) }, { name: 'agent', lastState: exited(1) })],
  ['failed', 'no such image', containers({ state: exited(0) }, { name: 'agent', ...noImage })],
  ['failed', 'no such image', containers(noImage)],
  ['failed', '--wrong', containers({ lastState: exited(2, 'unknown flag --wrong\n') })],
  ['failed', 'absent', pod({}, { schedulerName: 'absent' })],
  ['failed', 'selector', unscheduled("3 node(s) didn't match Pod's node affinity/selector")],
  ['pending', 'Insufficient cpu', unscheduled('3 Insufficient cpu')],
  ['pending', '', containers({ state: { running: {} } })],
])('%s: %s (%#)', (verdict, cause, trial) => {
  expect(resultOf(trial, [], 60_000)).toEqual({ verdict, cause: expect.stringContaining(cause) });
});

test('a missing Secret fails at once, and a slow kubelet does not', () => {
  const verdict = (message: string) =>
    resultOf(pod({}), [{ involvedObject: { uid: '1' }, reason: 'FailedMount', message }], 0)
      .verdict;
  expect(verdict('MountVolume.SetUp failed: secret "ca" not found')).toBe('failed');
  expect(verdict('MountVolume.SetUp failed: failed to sync secret cache')).toBe('pending');
});

test('has no hook that sleeps, because a sleep must fit in the grace period', () => {
  const postStart = { exec: { command: ['true'] } };
  const sidecar = { name: 'logs', lifecycle: { postStart, preStop: { sleep: { seconds: 5 } } } };
  const spec = { containers: [sidecar], initContainers: [{ ...sidecar, restartPolicy: 'Always' }] };
  const set = { metadata: { name: 'b' }, spec: { template: { spec } } };
  const text = JSON.stringify(trialPod(set, { metadata: {} }, 'small'));
  expect(text).not.toContain('preStop');
  expect(text.match(/postStart/g)).toHaveLength(2);
});
