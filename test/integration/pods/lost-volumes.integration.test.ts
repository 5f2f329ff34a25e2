// Lost volumes and a lost cluster state ConfigMap, in each of the ways that clusters run by other
// operators have lost data. All tests share one cluster, and each except the last leaves it
// healthy.
import { once } from 'node:events';
import { readdirSync } from 'node:fs';
import { connect } from 'node:http2';
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest';
import { Client } from '../../../node/src/foundation/client/index.ts';
import { TestStatefulSet } from '../../support/pods.ts';
import { eventually } from '../../../node/src/foundation/platform/testing/waiting.ts';

let set: TestStatefulSet;
let client: Client;

beforeAll(async () => {
  set = new TestStatefulSet('127.0.72');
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
const idOf = async (name: string) =>
  (await client.cluster.list()).members.find((member) => member.name === name)?.id;
/** Retries, because the quorum check requires all members to have been reachable for a while. */
const remove = async (id: bigint | undefined): Promise<void> => {
  if (id === undefined) throw new Error('there is no such member');
  await eventually('the removal', async () => {
    await client.cluster.remove(id);
    return true;
  });
};
/** What `binnacle recover` writes. */
const requestRecovery = (survivor: string): void => {
  const { generation: from, clusterId } = set.record ?? {};
  const order = { kind: 'recover', survivor, from, clusterId, generation: Number(from) + 1 };
  set.putRecord({ ...set.record, order });
};
const untilSaid = (ordinal: number, text: string) =>
  eventually(`"${text}" from pod ${ordinal}`, async () =>
    (await set.pod(ordinal).probe('startup')).text.includes(text),
  );

test('a member whose volume was lost is replaced, whether or not it is the seed', async () => {
  for (const ordinal of [0, 2]) {
    const pod = set.pod(ordinal);
    const former = await idOf(pod.name);
    await pod.stop('SIGKILL');
    pod.wipe();
    pod.start();
    await set.untilReady(3);
    const now = await idOf(pod.name);
    expect(now).not.toBe(former);
    expect((await client.cluster.list()).members).toHaveLength(3);
    expect(await kept()).toBe('yes');
  }
  expect(set.record).toMatchObject({ state: 'founded', founder: 'store-0' });
});

test('if all volumes are lost, no cluster is bootstrapped until the ConfigMap is deleted', async () => {
  const lost = set.record;
  await Promise.all(set.members(3).map((pod) => pod.stop('SIGKILL')));
  for (const pod of set.members(3)) pod.wipe();
  for (const pod of set.members(3)) pod.start();
  for (const ordinal of [0, 1, 2]) await untilSaid(ordinal, 'but no member has data');
  expect(await set.pod(0).probe('live')).toEqual({ status: 200, text: 'ok' });
  expect((await set.pod(0).probe('ready')).status).toBe(500);
  expect(set.record).toEqual(lost);
  const { reason, message } = set.events[0] ?? {};
  expect(reason).toBe('AllVolumesEmpty');
  expect(message).toContain('restore a backup');
  set.forgetRecord();
  await set.untilReady(3);
  expect(set.record).toMatchObject({ state: 'founded' });
  expect(set.record).not.toMatchObject({ clusterId: lost?.['clusterId'] });
  expect(await kept()).toBeUndefined();
});

test('a deleted ConfigMap is recreated, and an empty volume still does not bootstrap', async () => {
  const before = set.record;
  await set.pod(0).stop('SIGKILL');
  set.forgetRecord();
  set.pod(0).wipe();
  set.pod(0).start();
  await set.untilReady(3);
  await eventually('the record', () => set.record !== undefined);
  expect(set.record).toMatchObject({ clusterId: before?.['clusterId'], state: 'founded' });
  expect(await kept()).toBe('yes');
});

test('if the ConfigMap is deleted with all pods down, those with data start and the others join', async () => {
  await Promise.all(set.members(3).map((pod) => pod.stop('SIGKILL')));
  set.forgetRecord();
  set.pod(0).wipe();
  set.pod(0).start();
  await untilSaid(0, 'checking all pods for existing data');
  set.pod(1).start();
  set.pod(2).start();
  await set.untilReady(3);
  expect(await kept()).toBe('yes');
});

test('a member removed while it was down rejoins as a new member, and its old data is kept', async () => {
  const pod = set.pod(2);
  const former = await idOf(pod.name);
  await pod.stop('SIGKILL');
  await remove(former);
  pod.start();
  await set.untilReady(3);
  expect(await idOf(pod.name)).not.toBe(former);
  expect(readdirSync(pod.volume).some((name) => name.startsWith('old-'))).toBe(true);
});

test('a member removed while it runs rejoins as a new member', async () => {
  const former = await idOf('store-1');
  await remove(former);
  await eventually(
    'another member',
    async () => ![undefined, former].includes(await idOf('store-1')),
  );
  await set.untilReady(3);
  expect(set.pod(1).isRunning).toBe(true);
});

test('a member that was killed during scale-down is removed by the leader', async () => {
  set.want(2);
  await set.pod(2).stop('SIGKILL');
  await eventually('two members', async () => (await client.cluster.list()).members.length === 2);
  expect(await kept()).toBe('yes');
  await set.scale(3);
  await set.untilReady(3);
});

test('a member that died between being added and starting, or between removal and addition, joins', async () => {
  const pod = set.pod(2);
  await pod.stop('SIGKILL');
  pod.wipe();
  await remove(await idOf(pod.name));
  pod.start();
  await set.untilReady(3);
  await pod.stop('SIGKILL');
  pod.wipe();
  await remove(await idOf(pod.name));
  // An ID depends on the second in which it is assigned, so one that was removed in this same
  // second is rejected.
  const added = await eventually('the addition', async () => {
    const { member } = await client.cluster.addLearner([`http://${pod.host}:2380`]);
    return member.id;
  });
  pod.start();
  await set.untilReady(3);
  const { members } = await client.cluster.list();
  expect(members).toHaveLength(3);
  expect(members.map(({ id }) => id)).not.toContain(added);
});

test('a bootstrapping member that died between the ConfigMap and its first file resumes with the same token', async () => {
  await Promise.all(set.members(3).map((pod) => pod.stop('SIGKILL')));
  for (const pod of set.members(3)) pod.wipe();
  set.putRecord({ ...set.record, state: 'founding', token: 'first', clusterId: 'abc' });
  for (const pod of set.members(3)) pod.start();
  await set.untilReady(3);
  expect(set.record).toMatchObject({ state: 'founded', token: 'first' });
  expect(set.record).not.toMatchObject({ clusterId: 'abc' });
});

test('a learner whose cluster loses its quorum joins the recovered member', async () => {
  const survivor = set.pod(0);
  const lost = set.pod(1);
  const learner = set.pod(2);
  await learner.stop('SIGKILL');
  learner.wipe();
  await remove(await idOf(learner.name));
  learner.start();
  await eventually('the learner', async () =>
    (await client.cluster.list()).members.some(({ isLearner }) => isLearner),
  );
  await lost.stop('SIGKILL');
  lost.wipe();
  lost.start();
  await untilSaid(1, 'the other members have no quorum');
  requestRecovery(survivor.name);
  await set.untilReady(3);
  expect((await client.cluster.list()).members).toHaveLength(3);
  expect(await kept()).toBe('yes');
});

test('a lost quorum is not replaced without the surviving member until an operator requests it', async () => {
  // A pod that loses its peers asks known clients to reconnect, so the Service can give them
  // another.
  const session = connect(set.pod(0).clientUrl).on('error', () => {});
  await once(session, 'remoteSettings');
  const watch = { ':method': 'POST', ':path': '/etcdserverpb.Watch/Watch' };
  session
    .request({ ...watch, 'content-type': 'application/grpc', 'binnacle-reopens': 'true' })
    .on('error', () => {});
  // The response to a ping shows that the member has read the request.
  await new Promise((resolve) => setImmediate(() => session.ping(resolve)));
  await Promise.all([
    once(session, 'goaway'),
    set.pod(1).stop('SIGKILL'),
    set.pod(2).stop('SIGKILL'),
  ]);
  session.destroy();
  set.pod(1).wipe();
  set.pod(2).wipe();
  set.pod(1).start();
  set.pod(2).start();
  await untilSaid(1, 'the other members have no quorum');
  await untilSaid(2, 'the other members have no quorum');
  expect(set.pod(0).isRunning).toBe(true);
  const serializable = { serializable: true };
  const only = new Client({ endpoints: [set.pod(0).clientUrl] });
  expect((await only.get('kept', serializable))?.text()).toBe('yes');
  only.close();
  requestRecovery(set.pod(0).name);
  await set.untilReady(3);
  expect(await kept()).toBe('yes');
});
