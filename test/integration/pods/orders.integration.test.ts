// Recovery and restore requests (`binnacle recover` and `binnacle restore`), including ones that
// arrive too late. All tests share one cluster, and each leaves it healthy.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest';
import { Client } from '../../../node/src/foundation/client/index.ts';
import { TestStatefulSet } from '../../support/pods.ts';
import { runBinnacle } from '../../support/run-binnacle.ts';
import { eventually } from '../../../node/src/foundation/platform/testing/waiting.ts';
import { kitJson, testKit } from '../../../node/src/operations/cluster-config/testing/kit.ts';

const TIMEOUT_MS = 100_000;
/** The settings that the chart mounts into its Jobs. */
const KIT = { ...testKit({ mode: 'plain' }), name: 'store', namespace: 'shop' };

let set: TestStatefulSet;
let client: Client;

beforeAll(async () => {
  set = new TestStatefulSet('127.0.74');
  client = new Client({ endpoints: set.members(3).map((pod) => pod.clientUrl) });
  await set.begin(3);
  await set.untilReady(3);
});
beforeEach(async () => {
  await client.put('kept', 'yes');
});
afterAll(async () => {
  client.close();
  await set.end();
});

const kept = async () => (await client.get('kept'))?.text();
const clusterId = () => String(set.record?.['clusterId']);
const ids = async () => (await client.cluster.list()).members.map(({ id }) => id);
const untilSaid = (ordinal: number, text: string) =>
  eventually(`"${text}" from pod ${ordinal}`, async () =>
    (await set.pod(ordinal).probe('startup')).text.includes(text),
  );

test('there is nothing to recover while there is a quorum', async () => {
  const before = set.record;
  const { code, stderr } = await set.pod(0).binnacle('recover', '--yes', clusterId());
  expect(stderr).toContain('has a leader, so the cluster has quorum');
  expect(code).toBe(1);
  expect(set.record).toEqual(before);
});

test('a late recovery request loses nothing when its survivor restarts', async () => {
  const before = set.record;
  const members = await ids();
  const { clusterId: id, generation: from } = before ?? {};
  const order = { kind: 'recover', survivor: 'store-2', from, clusterId: id, generation: 2 };
  set.putRecord({ ...before, order });
  await set.pod(2).stop();
  await client.put('kept', 'without it');
  set.pod(2).start();
  await set.untilReady(3);
  expect(await ids()).toEqual(members);
  expect(await kept()).toBe('without it');
  await eventually('the end of the order', () => set.record?.['order'] === null);
  expect(set.record).toEqual({ ...before, givenUp: [{ clusterId: id, generation: 2 }] });
});

test('members that were only unreachable cancel a recovery and keep all their data', async () => {
  const before = set.record;
  const members = await ids();
  const silent = [set.pod(0), set.pod(1)];
  for (const pod of silent) pod.signal('SIGSTOP');
  const outcome = await eventually('a recovery that can be ordered', async () => {
    const tried = await set.pod(2).binnacle('recover', '--yes', clusterId());
    return tried.code === 0 && tried; // until then it still reports its old leader
  });
  expect(outcome.stdout).toContain('Newest: store-2 in store-2');
  expect(set.record).toMatchObject({ order: { survivor: 'store-2' } });
  for (const pod of silent) pod.signal('SIGCONT');
  await eventually('the end of the order', () => set.record?.['order'] === null);
  await set.untilReady(3);
  expect(set.record).toMatchObject({ generation: before?.['generation'] });
  expect(await ids()).toEqual(members);
  expect(await kept()).toBe('yes');
});

test('recovery uses the newest disk, even if its pod was told to wait for another', async () => {
  await Promise.all(set.members(3).map((pod) => pod.stop('SIGKILL')));
  // The survivor of a first recovery has restarted the cluster and is then lost too.
  set.putRecord({ ...set.record, generation: 9 });
  for (const ordinal of [1, 2]) set.pod(ordinal).wipe();
  for (const pod of set.members(3)) pod.start();
  await untilSaid(0, 'binnacle recover can rebuild the cluster from it');
  const outcome = await set.pod(1).binnacle('recover', '--yes', clusterId());
  expect(outcome, outcome.stderr).toMatchObject({ code: 0 });
  expect(outcome.stdout).toContain('Newest: store-0 in store-0');
  await set.untilReady(3);
  expect(set.record).toMatchObject({ generation: 10, order: null });
  expect(await kept()).toBe('yes');
});

/** `environment` makes it act as the chart's Job, which requests a restore in the ConfigMap. */
async function binnacle(args: readonly string[], environment = {}): Promise<void> {
  const endpoints = set.members(3).map((pod) => pod.clientUrl);
  const cluster = ['--endpoints', endpoints.join(','), '--cluster-name', 'shop'];
  const outcome = await runBinnacle([...args, ...cluster], environment, TIMEOUT_MS);
  expect(outcome, outcome.stderr).toMatchObject({ code: 0 });
}
const backUp = () =>
  binnacle(['backup', 'run', destination(), '--status-file', join(set.directory, 'status')]);
const destination = () => join(set.directory, 'backups');
const restoring = () => ['restore', '--from', destination(), '--in-place', '--yes=shop'];

test('if all volumes are lost, the documented steps restore the data from a backup', async () => {
  await backUp();
  await Promise.all(set.members(3).map((pod) => pod.stop('SIGKILL')));
  for (const pod of set.members(3)) pod.wipe();
  for (const pod of set.members(3)) pod.start();
  await untilSaid(0, 'delete that ConfigMap');
  set.forgetRecord();
  await set.untilReady(3);
  expect(await kept()).toBeUndefined();
  await binnacle(restoring());
  await set.untilReady(3);
  expect(await kept()).toBe('yes');
  await eventually('the record', () => set.record?.['generation'] === 2);
});

test('all members switch to a restore, which is then recorded as the current data', async () => {
  await backUp();
  await client.put('kept', 'changed');
  const before = set.record;
  const kitFile = join(set.directory, 'kit.json');
  writeFileSync(kitFile, kitJson(KIT));
  await binnacle(restoring(), {
    BINNACLE_KIT_FILE: kitFile,
    BINNACLE_TEST_KUBERNETES_API: set.api.url,
  });
  await set.untilReady(3);
  expect(await kept()).toBe('yes');
  expect(set.record).toMatchObject({ generation: 3, order: null, givenUp: [] });
  expect(set.record?.['clusterId']).not.toBe(before?.['clusterId']);
});
