// Members that start and stop while the API server is unreachable: only recorded data is served.
import { afterEach, beforeEach, expect, test } from 'vitest';
import { Client } from '../../../node/src/foundation/client/index.ts';
import { TestStatefulSet } from '../../support/pods.ts';
import { eventually } from '../../../node/src/foundation/platform/testing/waiting.ts';

const AWAY = { status: 500, reason: 'InternalError' };
const SERVES = 'ready to serve client requests';

let set: TestStatefulSet;
let client: Client;

beforeEach(() => {
  set = new TestStatefulSet('127.0.75');
  client = new Client({ endpoints: [set.pod(0).clientUrl] });
});
afterEach(async () => {
  client.close();
  await set.end();
});

test('data that has served before keeps serving', async () => {
  await set.begin(1);
  await set.untilReady(1);
  await client.put('kept', 'yes');
  await set.pod(0).stop('SIGKILL');
  set.api.fail(AWAY);
  set.pod(0).start();
  await eventually('an answer', async () => (await set.pod(0).probe('startup')).status === 500);
  await set.untilReady(1);
  expect((await client.get('kept'))?.text()).toBe('yes');
});

test('a bootstrapping member that cannot record its data never serves, even during shutdown or after a restart', async () => {
  const pod = set.pod(0);
  set.api.fail({ ...AWAY, method: 'PUT' });
  await set.begin(1);
  await eventually('the first member to wait', () =>
    pod.log.includes('failed to update the cluster state ConfigMap'),
  );
  set.api.fail(AWAY);
  await pod.stop();
  expect(pod.log).not.toContain(SERVES);
  // It does not serve after a restart either, because its data cannot be confirmed.
  pod.start();
  await eventually('a start by the volume', () => pod.log.includes('starting based on the volume'));
  await eventually(
    'its wait',
    () => pod.log.split('failed to update the cluster state ConfigMap').length > 3,
  );
  expect(pod.log).not.toContain(SERVES);
  set.api.fail(undefined);
  await set.untilReady(1);
  expect(set.record).toMatchObject({ state: 'founded' });
});
