// A leader's decisions about leases take the revocations into account that it has yet to apply.
import { expect, test } from 'vitest';
import { pause } from '../../../node/src/foundation/base/index.ts';
import { LeaseGrantRequest } from '../../../node/src/foundation/wire/gen/rpc.ts';
import { memberOn, Story } from '../testing/story.ts';
import type { Host } from './host.ts';

const REVOKED = 1n;
const OTHER = 2n;

async function withLeases() {
  const story = new Story({ members: 3 });
  await story.start(story.cluster.hosts);
  const { leader } = story;
  for (const id of [REVOKED, OTHER]) {
    const leaseGrant = LeaseGrantRequest.create({ id, ttl: 600 });
    await story.result(memberOn(leader).propose({ leaseGrant }));
  }
  await story.forMs(200);
  const [first, second] = story.cluster.hosts.filter((host) => host !== leader) as [Host, Host];
  return { story, leader, first, second };
}

/** Makes the member take half a second for each entry. */
function applySlowly(host: Host): void {
  const { state, world } = memberOn(host);
  const applyEntries = state.applyEntries.bind(state);
  state.applyEntries = async (entries) => {
    for (const entry of entries) {
      await pause(world.clock, 500);
      await applyEntries([entry]);
    }
  };
}

async function expectNoRenewal(story: Story, host: Host): Promise<void> {
  const { timekeeper } = memberOn(host);
  const renewals: Promise<unknown>[] = [];
  for (let elapsedMs = 0; elapsedMs < 4_000; elapsedMs += 50) {
    expect(timekeeper.renewNow(REVOKED)).toBeUndefined();
    renewals.push(timekeeper.renew(REVOKED).catch(() => 'rejected'));
    await story.forMs(50);
  }
  expect(new Set(await story.result(Promise.all(renewals)))).toEqual(new Set(['rejected']));
}

test('no renewal follows a revocation if the leader was elected later, and is still applying earlier terms', async () => {
  const { story, leader, first, second } = await withLeases();
  applySlowly(second);
  await story.result(memberOn(leader).moveLeader(memberOn(first).localId));
  await story.result(memberOn(first).propose({ leaseRevoke: { id: REVOKED } }));
  await story.result(memberOn(first).moveLeader(memberOn(second).localId));
  await expectNoRenewal(story, second);
});

test('no renewal follows a revocation that a follower applied first, while other leases are renewed', async () => {
  const { story, leader, first } = await withLeases();
  applySlowly(leader);
  await story.result(memberOn(first).propose({ leaseRevoke: { id: REVOKED } }));
  const { timekeeper, leases } = memberOn(leader);
  expect(await story.result(timekeeper.renew(OTHER))).toBe(600);
  expect(leases.lookup(REVOKED)).toBeDefined();
  await expectNoRenewal(story, leader);
});

test('an expiry that waits for the disk does not end a later lease with the same ID', async () => {
  const story = new Story({ members: 1 });
  await story.start(story.cluster.hosts);
  const member = memberOn(story.leader);
  const grant = (ttl: number) =>
    member.propose({ leaseGrant: LeaseGrantRequest.create({ id: REVOKED, ttl }) });
  await story.result(grant(2));
  story.leader.disk.delaySyncs(7_000);
  await story.forMs(3_000);
  const granted = grant(600);
  story.leader.disk.delaySyncs(0);
  expect((await story.result(granted)).error).toBeUndefined();
  await story.forMs(5_000);
  expect(member.timekeeper.list()).toMatchObject([{ id: REVOKED, ttlSeconds: 600 }]);
});
