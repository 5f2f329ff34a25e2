// No automatic transfer prefers a member with a damaged database to a healthy one.
import { expect, test } from 'vitest';
import { present, SILENT_LOGGER } from '../../../node/src/foundation/base/index.ts';
import { transferLeadership } from '../../../node/src/operations/pod/shutdown.ts';
import { putRequest } from '../rules/script.ts';
import { memberOn, Story } from '../testing/story.ts';
import { DATABASE, type Host } from './host.ts';

/** The damaged member is nearest to the leader, so it would be the first choice. */
async function withDamagedMember(members: number, isPreferred = false) {
  const flags = [{ 'preferred-leader': String(isPreferred), 'data-check': 'false' }];
  const story = new Story({ members, flags });
  const { hosts, network } = story.cluster;
  const [damaged, leader, ...healthy] = hosts as [Host, Host, ...Host[]];
  await story.start(hosts);
  await story.result(memberOn(story.leader).moveLeader(memberOn(leader).localId));
  for (const { name } of healthy) network.slow(name, leader.name, 5);
  // The value has pages of its own, which later writes do not need.
  for (const key of 'abcdefgh')
    await story.result(memberOn(damaged).propose(putRequest(key, 20_000)));
  await story.result(memberOn(damaged).commitBackend());
  const file = Buffer.from(damaged.disk.contentOf(DATABASE));
  damaged.disk.overwrite(DATABASE, file.indexOf(Buffer.alloc(1_000, 1)), Uint8Array.of(2));
  present(damaged.process?.integrity, 'it runs').scrubber.report(new Error('a bad page'));
  await story.forMs(1_000);
  return { story, damaged, leader, healthy };
}

test('a damaged member is not preferred, nor does it tell older leaders that it is', async () => {
  const { story, damaged, leader } = await withDamagedMember(3, true);
  await story.forMs(90_000);
  expect(story.leader.name).toBe(leader.name);
  expect(memberOn(leader).peers.isPreferred(memberOn(damaged).localId)).toBe(false);
});

test.each([false, true])('a leader that stops passes over it (preferred: %s)', async (prefers) => {
  const { story, leader, healthy } = await withDamagedMember(3, prefers);
  await story.result(memberOn(leader).propose(putRequest('x')));
  await story.result(leader.process!.stop());
  expect(story.leader.name).toBe(healthy[0]!.name);
});

test.each([3, 5])('so does a leader with a stalled disk (%i members)', async (members) => {
  const { story, leader, healthy } = await withDamagedMember(members);
  leader.disk.delaySyncs(20_000);
  for (let write = 0; write < 80 && story.leader === leader; write++) {
    memberOn(leader)
      .propose(putRequest('x'))
      .catch(() => {});
    await story.forMs(100);
    await story.until(() => story.cluster.leader() !== undefined);
  }
  await story.forMs(1_000);
  expect(memberOn(leader).slowLeader.transfers).toBe(1);
  expect(healthy.map(({ name }) => name)).toContain(story.leader.name);
});

test.each([2, 3])('it is the target if no other member can be (%i members)', async (members) => {
  const { story, damaged, leader, healthy } = await withDamagedMember(members);
  for (const host of healthy) host.disk.delaySyncs(30_000);
  await story.result(memberOn(leader).propose(putRequest('x')));
  await story.forMs(3_000);
  await story.result(memberOn(leader).leadership.transferAway());
  expect(story.leader.name).toBe(damaged.name);
});

test('a pod that shuts down passes over it', async () => {
  const { story, leader, healthy } = await withDamagedMember(3);
  const deps = { member: memberOn(leader), logger: SILENT_LOGGER };
  await story.result(transferLeadership(deps, () => true));
  expect(story.leader.name).toBe(healthy[0]!.name);
});
