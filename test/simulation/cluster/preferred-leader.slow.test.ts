// Tests the preference for leaders in simulated time.
import { expect, test } from 'vitest';
import { pause, utf8FromText } from '../../../node/src/foundation/base/index.ts';
import { variants } from '../../../node/src/foundation/platform/testing/variants.ts';
import { LeaseGrantRequest, PutRequest } from '../../../node/src/foundation/wire/gen/rpc.ts';
import { memberOn, Story } from '../testing/story.ts';
import { SimRandom } from '../world/random.ts';
import type { Host } from './host.ts';

const SEEDS = variants([1, 2, 3, 4, 5, 6]);
const MINUTE_MS = 60_000;
const DISTANCE_MS = 15;
/** Makes hours of simulated time affordable. */
const SLOW_TICKS = { 'heartbeat-interval': '1000', 'election-timeout': '5000' };

/** A cluster whose leader is its last member. Only that member is far from the others. */
async function distantLeader(isPreferred: readonly boolean[], timing = {}) {
  const flags = isPreferred.map((each) => ({ ...timing, 'preferred-leader': String(each) }));
  const story = new Story({ members: isPreferred.length, spareHosts: 0, flags });
  const { hosts, network } = story.cluster;
  const distant = hosts.at(-1)!;
  for (const { name } of hosts.slice(0, -1)) {
    network.slow(name, distant.name, DISTANCE_MS);
    network.slow(distant.name, name, DISTANCE_MS);
  }
  await story.start(hosts);
  const moveTo = (host: Host) =>
    story.result(memberOn(story.leader).moveLeader(memberOn(host).localId));
  await moveTo(distant);
  await story.forMs(1_000);
  const transfers = () =>
    hosts.reduce((sum, host) => sum + (host.process?.member?.preferredLeader.transfers ?? 0), 0);
  return { story, hosts, distant, moveTo, transfers };
}

/** Writes and reads through each member until it stops. */
function startClients(hosts: readonly Host[], pauseMs: number) {
  const seen = { failures: [] as string[], lastPutMs: new Map<Host, number>() };
  const put = PutRequest.create({ key: utf8FromText('key') });
  const run = async (host: Host): Promise<void> => {
    const member = memberOn(host);
    const { clock } = member.world;
    for (;;) {
      try {
        const sentMs = clock.monotonicMs();
        await member.propose({ put });
        seen.lastPutMs.set(host, clock.monotonicMs() - sentMs);
        await member.linearizableRead();
      } catch (error) {
        seen.failures.push(`${host.name}: ${String(error)}`);
      }
      await pause(clock, pauseMs);
    }
  };
  for (const host of hosts) void run(host);
  return seen;
}

test('a preferred member takes over after a calm minute, and no request fails', async () => {
  const { story, hosts, distant, transfers } = await distantLeader([true, true, false]);
  await story.forMs(50_000);
  const seen = startClients(hosts, 1);
  await story.forMs(5_000);
  expect(story.leader).toBe(distant);
  expect(seen.lastPutMs.get(hosts[0]!)).toBeGreaterThan(4 * DISTANCE_MS);

  await story.forMs(8_000);
  expect(story.leader).not.toBe(distant);
  expect(seen.lastPutMs.get(hosts[0]!)).toBeLessThan(2 * DISTANCE_MS);
  expect(seen.failures).toEqual([]);
  expect(transfers()).toBe(1);
});

test.each([
  ['no member', [false, false, false]],
  ['every member', [true, true, true]],
])('leadership stays if %s is preferred', async (_, isPreferred) => {
  const { story, distant } = await distantLeader(isPreferred);
  await story.forMs(2 * MINUTE_MS);
  expect(story.leader).toBe(distant);
});

test('leadership stays while a voter is down, and for a minute after it returns', async () => {
  const { story, hosts, distant } = await distantLeader([true, false, false]);
  hosts[1]!.kill('process');
  await story.forMs(2 * MINUTE_MS);
  await story.start([hosts[1]!]);
  await story.forMs(55_000);
  expect(story.leader).toBe(distant);
  await story.forMs(10_000);
  expect(story.leader).toBe(hosts[0]);
});

test('a member gives up leadership at most once in 15 minutes', async () => {
  const { story, hosts, distant, moveTo } = await distantLeader([true, false, false]);
  await story.forMs(65_000);
  expect(story.leader).toBe(hosts[0]);
  await moveTo(distant);
  await story.forMs(14 * MINUTE_MS);
  expect(story.leader).toBe(distant);
  await story.forMs(MINUTE_MS);
  expect(story.leader).toBe(hosts[0]);
});

test('a preferred member with a slow disk does not become the leader', async () => {
  const { story, hosts, distant } = await distantLeader([true, false, false]);
  hosts[0]!.disk.delaySyncs(300);
  startClients([distant], 500);
  await story.forMs(2 * MINUTE_MS);
  expect(story.leader).toBe(distant);
  hosts[0]!.disk.delaySyncs(0);
  await story.forMs(2 * MINUTE_MS);
  expect(story.leader).toBe(hosts[0]);
});

test('writes continue if the target dies during the transfer', async () => {
  const { story, hosts, distant } = await distantLeader([true, false, false]);
  await story.forMs(50_000);
  const seen = startClients(hosts.slice(1), 100);
  await story.until(() => memberOn(distant).replica.isTransferring);
  hosts[0]!.kill('process');
  await story.forMs(10_000);
  expect(story.leader).toBe(distant);
  expect(seen.failures).toEqual([]);
});

test.each([0, 1])('a leader that stops chooses the preferred member %i', async (preferred) => {
  const { story, hosts, distant } = await distantLeader([preferred === 0, preferred === 1, false]);
  await story.result(distant.process!.stop());
  expect(story.leader).toBe(hosts[preferred]);
});

test.each(SEEDS)('a preferred member leads after random faults (seed %i)', async (seed) => {
  const random = new SimRandom(seed);
  const isPreferred = Array.from({ length: random.pick([3, 5]) }, () => random.onceIn(3));
  isPreferred[seed % isPreferred.length] = true;
  const { story, hosts, moveTo, transfers } = await distantLeader(isPreferred);
  const { network } = story.cluster;
  // Each fault ends before a calm minute has passed, so no member uses up its attempt.
  for (let fault = 0; fault < 5; fault++) {
    const victim = random.pick([story.leader, ...hosts]);
    const isKill = random.onceIn(2);
    const others = isKill ? [] : hosts.filter((host) => host !== victim);
    if (isKill) victim.kill('process');
    for (const { name } of others) network.cut(victim.name, name);
    await story.forMs(random.between(10_000, 20_000));
    for (const { name } of others) network.mend(victim.name, name);
    if (isKill) await story.start([victim]);
    await story.forMs(random.between(5_000, 40_000));
    if (random.onceIn(2)) await moveTo(random.pick(hosts));
    await story.forMs(1_000);
  }
  expect(transfers()).toBe(0);

  await story.forMs(2 * MINUTE_MS);
  const { leader } = story;
  expect(isPreferred[hosts.indexOf(leader)]).toBe(true);
  await story.forMs(2 * MINUTE_MS);
  expect(story.leader).toBe(leader);
  expect(transfers()).toBeLessThanOrEqual(1);
});

test.each([
  [1_000, 2, 3],
  [3_600, 2, 3],
  [1_200, 18, 3],
  [1_000, 2, 5],
])(
  'a lease of %i s expires although the preferred member crashes every %i minutes (%i members)',
  async (ttl, minutes, members) => {
    const isPreferred = Array.from({ length: members }, (_, at) => at === 0);
    const { story, hosts } = await distantLeader(isPreferred, SLOW_TICKS);
    const leaseGrant = LeaseGrantRequest.create({ id: 1n, ttl });
    await story.result(memberOn(story.leader).propose({ leaseGrant }));
    await story.forMs(2_000);
    const exists = () => memberOn(hosts[1]!).leases.lookup(1n) !== undefined;
    let passedMs = 0;
    for (; exists() && passedMs < 4_000 * ttl; passedMs += MINUTE_MS) {
      await story.forMs(MINUTE_MS);
      if ((passedMs / MINUTE_MS + 1) % minutes !== 0) continue;
      hosts[0]!.kill('process');
      await story.forMs(15_000);
      await story.start([hosts[0]!]);
    }
    expect(passedMs).toBeGreaterThan(1_000 * ttl);
    expect(passedMs).toBeLessThan(3_000 * ttl);
    await story.forMs(17 * MINUTE_MS);
    expect(story.leader).toBe(hosts[0]);
  },
);

test('a long lease delays neither the first transfer, nor one after a long tenure', async () => {
  const { story, hosts, distant, moveTo } = await distantLeader([true, false, false], SLOW_TICKS);
  const grant = (id: bigint) =>
    story.result(memberOn(story.leader).propose({ leaseGrant: { id, ttl: 1_000 } }));
  await grant(1n);
  await story.forMs(70_000);
  expect(story.leader).toBe(hosts[0]);
  await story.forMs(20 * MINUTE_MS);
  await grant(2n);
  await moveTo(distant);
  await story.forMs(70_000);
  expect(story.leader).toBe(hosts[0]);
});
