// A pod checks its data by default, and rebuilds a corrupt database without a container restart.
import { join } from 'node:path';
import { afterEach, expect, test } from 'vitest';
import { Client } from '../../../node/src/foundation/client/index.ts';
import { databaseHas, keptDatabases, replaceText } from '../../support/damage.ts';
import { TestStatefulSet } from '../../support/pods.ts';
import { eventually } from '../../../node/src/foundation/platform/testing/waiting.ts';

const set = new TestStatefulSet('127.0.93');
const client = new Client({ endpoints: set.members(3).map((pod) => pod.clientUrl) });

afterEach(async () => {
  client.close();
  await set.end();
});

test('rebuilds a corrupt member, and records Events', async () => {
  await set.begin(3);
  await set.untilReady(3);
  await client.put('account', 'balance=1000');
  const pod = set.pod(1);
  const dataDir = join(pod.volume, 'data');
  await eventually('a commit', () => databaseHas(dataDir, 'balance=1000'));
  await pod.stop();
  replaceText(dataDir, 'balance=1000', 'balance=9000');
  pod.start();

  const reasons = () => set.events.map(({ reason }) => reason).filter((one) => /^Data/.test(one));
  await eventually('the rebuild', () => reasons().includes('DataRebuilt'), 120_000);
  await set.untilReady(3);
  expect(reasons()).toEqual(['DataCorrupt', 'DataRebuilt']);
  const found = await client.get('account', { endpoint: pod.clientUrl, serializable: true });
  expect(found?.text()).toBe('balance=1000');
  expect(keptDatabases(dataDir)[0]?.includes('balance=9000')).toBe(true);
}, 240_000);
