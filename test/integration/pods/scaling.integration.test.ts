// Scaling a StatefulSet under write load: members join and leave automatically, and nothing is
// lost.
import { readdirSync } from 'node:fs';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { Client } from '../../../node/src/foundation/client/index.ts';
import { TestStatefulSet } from '../../support/pods.ts';
import { eventually, sleep } from '../../../node/src/foundation/platform/testing/waiting.ts';
import { Writer } from '../../support/writer.ts';

const LONGEST_PAUSE_MS = 5_000;

let set: TestStatefulSet;
let client: Client;
let writer: Writer | undefined;

beforeEach(() => {
  set = new TestStatefulSet('127.0.71');
  client = new Client({ endpoints: set.members(5).map((pod) => pod.clientUrl) });
});
afterEach(async () => {
  await writer?.stop();
  writer = undefined;
  client.close();
  await set.end();
});

const namesOf = async (): Promise<string[]> => {
  const { members } = await client.cluster.list();
  return members.map((member) => `${member.name}${member.isLearner ? ' (learner)' : ''}`).sort();
};
const untilMembers = (names: string[], timeoutMs = 60_000) =>
  eventually(`members ${names}`, async () => `${await namesOf()}` === `${names}`, timeoutMs);
const names = (replicas: number) => set.members(replicas).map((pod) => pod.name);

test('3 → 5 → 3 → 1 → 3 under writes', async () => {
  await set.begin(3);
  await set.untilReady(3);
  const { clusterId } = set.record ?? {};
  writer = new Writer(client, { timeoutMs: 4_000 });
  const steps: string[] = [];
  for (const replicas of [5, 3, 1, 3]) {
    writer.longestPauseMs = 0;
    await set.scale(replicas);
    await set.untilReady(replicas);
    await untilMembers(names(replicas));
    steps.push(`to ${replicas}: ${Math.round(writer.longestPauseMs)} ms`);
    expect(writer.longestPauseMs, steps.join(', ')).toBeLessThan(LONGEST_PAUSE_MS);
  }
  await writer.stop();
  expect(writer.written).toBeGreaterThan(100);
  expect(await writer.violations()).toEqual([]);
  expect(set.record).toMatchObject({ clusterId, state: 'founded', generation: 1 });
  // A returning pod rejoins as a new member, and its old data is kept next to the new.
  expect(readdirSync(set.pod(2).volume).filter((name) => name.startsWith('old-'))).toHaveLength(1);
  expect(set.events).toEqual([]);
});

test('restarting pods one at a time or all at once does not change the membership', async () => {
  await set.begin(3);
  await set.untilReady(3);
  const before = await client.cluster.list();
  writer = new Writer(client, { timeoutMs: 4_000 });
  for (const pod of [set.pod(2), set.pod(1), set.pod(0)]) {
    await pod.stop();
    pod.start();
    await set.untilReady(3);
  }
  expect(writer.longestPauseMs).toBeLessThan(LONGEST_PAUSE_MS);
  await Promise.all(set.members(3).map((pod) => pod.stop()));
  for (const pod of set.members(3)) pod.start();
  await set.untilReady(3);
  const after = await client.cluster.list();
  expect(after.members.map(({ id }) => id)).toEqual(before.members.map(({ id }) => id));
  await writer.stop();
  expect(await writer.violations()).toEqual([]);
});

test('members stay in the cluster if the StatefulSet is deleted, scaled to zero or unreadable', async () => {
  await set.begin(3);
  await set.untilReady(3);
  await client.put('kept', 'yes');
  set.want(0);
  await set.pod(2).stop();
  set.want(1, { deletionTimestamp: '2026-01-01T00:00:00Z' });
  await set.pod(1).stop();
  set.pod(1).start();
  set.pod(2).start();
  await sleep(500);
  set.forgetStatefulSet();
  await set.pod(2).stop();
  set.want(3);
  set.pod(2).start();
  await set.untilReady(3);
  set.api.fail({ status: 500, reason: 'InternalError' });
  await set.pod(2).stop();
  set.api.fail(undefined);
  set.pod(2).start();
  await set.untilReady(3);
  expect(await namesOf()).toEqual(names(3));
  expect((await client.get('kept'))?.text()).toBe('yes');
  // The log has no configuration changes except those from bootstrapping.
  expect(
    set
      .members(3)
      .map((pod) => pod.log)
      .join(''),
  ).not.toContain('removed member');
});
