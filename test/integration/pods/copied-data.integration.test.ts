// Volumes and the cluster state ConfigMap are copied to another namespace while the original runs.
import { cpSync } from 'node:fs';
import { afterAll, expect, test } from 'vitest';
import { Client } from '../../../node/src/foundation/client/index.ts';
import { TestStatefulSet } from '../../support/pods.ts';
import { eventually } from '../../../node/src/foundation/platform/testing/waiting.ts';

const WAIT_MS = 150_000;

const original = new TestStatefulSet('127.0.86');
const copy = new TestStatefulSet('127.0.87', [], 'staging');
const clientOf = (set: TestStatefulSet) =>
  new Client({ endpoints: set.members(2).map((pod) => pod.clientUrl) });
const ofOriginal = clientOf(original);
const ofCopy = clientOf(copy);

afterAll(async () => {
  ofOriginal.close();
  ofCopy.close();
  await Promise.all([original.end(), copy.end()]);
});

test('the copy waits until it is adopted, and then has every acknowledged write', async () => {
  await original.begin(2);
  await original.untilReady(2, WAIT_MS);
  const { members } = await ofOriginal.cluster.list();
  const clusterId = String(original.record?.['clusterId']);
  // Frozen right after the write, which is then only in the log.
  await ofOriginal.put('last', 'write');
  for (const pod of original.members(2)) pod.signal('SIGSTOP');
  for (const i of [0, 1]) cpSync(original.pod(i).volume, copy.pod(i).volume, { recursive: true });
  for (const pod of original.members(2)) pod.signal('SIGCONT');
  copy.putRecord(original.record ?? {});
  await copy.begin(2);
  for (const pod of copy.members(2))
    await eventually('the refusal', () => pod.log.includes('CopiedData'), WAIT_MS);

  const doctor = ['doctor', `--endpoints=${copy.pod(0).clientUrl}`];
  const finding = 'belongs to StatefulSet shop/store, not to staging/store';
  const reports = async () => (await copy.pod(0).binnacle(...doctor)).stdout.includes(finding);
  await eventually("doctor's finding", reports, WAIT_MS);
  expect((await copy.pod(0).binnacle('recover', '--force')).stderr).toContain('add --adopt');
  const adopt = ['recover', '--adopt', '--yes', clusterId];
  expect((await original.pod(0).binnacle(...adopt)).stderr).toContain('cannot adopt');
  expect(await copy.pod(1).binnacle(...adopt)).toMatchObject({ code: 0 });
  await copy.untilReady(2, WAIT_MS);

  expect((await ofCopy.get('last'))?.text()).toBe('write');
  expect(copy.record).toMatchObject({ generation: 2, order: null });
  expect(copy.record?.['clusterId']).not.toBe(clusterId);
  expect((await copy.pod(1).binnacle(...adopt)).stderr).toContain('cannot adopt');
  expect((await ofOriginal.cluster.list()).members).toEqual(members);
  for (const pod of original.members(2)) expect(pod.log).not.toContain('127.0.87.');
}, 600_000);
