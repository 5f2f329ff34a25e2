import { expect, test } from 'vitest';
import type { Pod } from '../../kubernetes/index.ts';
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
  expect(resultOf(trial, [], 60_000, 90_000)).toMatchObject({
    verdict,
    cause: expect.stringContaining(cause),
  });
});

test('a missing Secret fails at once, and a slow kubelet does not', () => {
  const verdict = (message: string) =>
    resultOf(pod({}), [{ involvedObject: { uid: '1' }, reason: 'FailedMount', message }], 0, 90_000)
      .verdict;
  expect(verdict('MountVolume.SetUp failed: secret "ca" not found')).toBe('failed');
  expect(verdict('MountVolume.SetUp failed: failed to sync secret cache')).toBe('pending');
});

test('the deployment waits for what may still appear, as long as for a member', () => {
  const mayResolve = (trial: Pod, ageSeconds: number, reason = '', message = '') => {
    const events = [{ involvedObject: { uid: '1' }, reason, message }];
    return resultOf(trial, events, ageSeconds * 1_000, 90_000).mayResolve ?? false;
  };
  expect(mayResolve(pod({}), 60, 'FailedMount', 'secret "ca" not found')).toBe(true);
  expect(mayResolve(pod({}), 100, 'FailedMount', 'secret "ca" not found')).toBe(false);
  const noNode = unscheduled("3 node(s) didn't match Pod's node affinity/selector");
  expect(mayResolve(noNode, 100)).toBe(false);
  expect(mayResolve(noNode, 100, 'TriggeredScaleUp')).toBe(true);
  const waiting = { reason: 'ErrImagePull', message: 'manifest unknown' };
  expect(mayResolve(containers({ state: { waiting } }), 1)).toBe(false);
  expect(mayResolve(containers({ lastState: exited(2, 'unknown flag') }), 1)).toBe(false);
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
