// Members keep serving over any path that is left.
import { expect, test, vi } from 'vitest';
import { assertHealthyQuorumStays } from '../../../node/src/operations/pod/shutdown.ts';
import * as rpc from '../../../node/src/foundation/wire/gen/rpc.ts';
import { call, get, put, started } from '../testing/direct-calls.ts';
import { memberOn, Story } from '../testing/story.ts';
import type { Host } from './host.ts';

const routerOn = (host: Host) => host.process!.router!;

const grant = (host: Host) => call(host, rpc.LeaseService.leaseGrant, { id: 7n, ttl: 60 });
const useLease = async (host: Host): Promise<void> => {
  const responses = await Promise.all([
    call(host, rpc.LeaseService.leaseKeepAlive, { id: 7n }),
    call(host, rpc.LeaseService.leaseTimeToLive, { id: 7n, keys: false }),
  ]);
  expect(responses).toMatchObject([{ ttl: 60 }, { grantedTtl: 60 }]);
};

test.each([
  ['between the leader and a follower', 3, '01 10', 300],
  ['from the leader', 3, '01', 300],
  ['to the leader', 3, '10', 300],
  ['so that a one-way ring is left', 3, '01 12 20', 600],
  ['so that a follower is the hub', 5, '01 10 02 20 03 30 12 21 13 31 23 32', 600],
  ['so that a chain is left', 5, '02 20 03 30 04 40 13 31 14 41 24 42', 700],
])('every member serves with links cut %s', async (_name, members, links, limitMs) => {
  const { story, hosts, cut, within, network } = await started(members);
  await story.result(grant(hosts[0]));
  const { term } = memberOn(hosts[0]).raft();
  const useAll = () => Promise.all(hosts.flatMap((host) => [put(host), get(host), useLease(host)]));
  cut(links);
  const inFlight = useAll();
  await story.forMs(limitMs);
  expect(await within(250, Promise.all([inFlight, useAll()]))).toBe('ok');

  await story.forMs(8_000);
  expect(await within(50, useAll())).toBe('ok');
  const position = (id: bigint) => hosts.findIndex((host) => memberOn(host).localId === id);
  const reported = (host: Host) =>
    routerOn(host)
      .brokenLinks()
      .map(({ from, to }) => `${position(from)}${position(to)}`);
  for (const host of hosts) expect(reported(host).sort()).toEqual(links.split(' ').sort());
  expect(memberOn(hosts[0]).progress.isSound(memberOn(hosts[1]).localId)).toBe(false);

  network.mendAll();
  await story.forMs(6_000);
  const relayed = () => hosts.map((host) => routerOn(host).relayedMessages);
  const before = relayed();
  expect(await within(500, useAll())).toBe('ok');
  expect([hosts.flatMap(reported), relayed()]).toEqual([[], before]);
  expect(memberOn(hosts[0]).raft().term).toBe(term);
});

test("an idle cluster adds few messages to Raft's, which find a cut between followers", async () => {
  const { story, hosts, cut, network } = await started(3);
  const before = network.messages;
  await story.forMs(10_000);
  // Raft sends 400 heartbeats and responses, and the leader polls the versions. Reports, probes
  // and the followers' read indexes add about 20 each.
  expect(network.messages - before).toBeLessThan(520);
  cut('12');
  await story.forMs(8_000);
  expect(hosts.map((host) => !memberOn(hosts[0]).progress.isSound(memberOn(host).localId))).toEqual(
    [false, true, true],
  );
});

test('a scale-down can remove an end of a broken link, but not the relay', async () => {
  const { story, hosts, cut } = await started(3);
  cut('01 10');
  await story.forMs(4_000);
  const leave = (host: Host) => () => assertHealthyQuorumStays(memberOn(host));
  expect(leave(hosts[1])).not.toThrow();
  expect(leave(hosts[2])).toThrow('broken peer link');
});

test('members with different heartbeat intervals do not suspect each other', async () => {
  const slow = { 'heartbeat-interval': '500', 'election-timeout': '5000' };
  const story = new Story({ members: 3, flags: [{}, {}, slow] });
  const { hosts } = story.cluster;
  await story.start(hosts);
  await story.forMs(6_000);
  for (let i = 0; i < 120; i++) {
    await story.forMs(100);
    for (const host of hosts.slice(0, 2))
      expect(routerOn(host).canSend(memberOn(hosts[2]!).localId)).toBe(true);
  }
});

test('a flapping link is not used while it is up', async () => {
  const { story, hosts, cut, within, network } = await started(3);
  for (let round = 0; round < 8; round++) {
    cut('01 10');
    if (round > 0) expect(await within(50, put(hosts[1]))).toBe('ok');
    await story.forMs(700);
    network.mendAll();
    await story.forMs(700);
  }
});

test('a member that starts with no link to the leader passes its checks and gets a snapshot', async () => {
  const flags = { 'snapshot-count': '5', 'snapshot-catchup-entries': '2', 'vouch-timeout': '0s' };
  const { story, hosts, cut } = await started(3, { ...flags, 'max-wals': '1' });
  const [leader, late] = hosts;
  await story.result(late.process!.stop());
  for (let i = 0; i < 40; i++) await story.result(put(leader, 20_000));
  await story.forMs(40_000);
  expect(routerOn(leader).brokenLinks()).toEqual([]);
  cut('01 10');
  const router = routerOn(leader);
  const send = router.sendSnapshot.bind(router);
  const outcomes: Promise<boolean>[] = [];
  router.sendSnapshot = (snapshot) => outcomes[outcomes.push(send(snapshot)) - 1]!;
  await story.start([late]);
  expect(await story.result(Promise.all(outcomes))).toContain(true);
  expect(memberOn(late).store.revision).toBe(memberOn(leader).store.revision);
});

test('lease requests to a leader that has lost power are served by its successor', async () => {
  const { story, hosts, cut, within } = await started(3);
  await story.result(grant(hosts[0]));
  cut('01 10 02 20');
  expect(await within(3_500, Promise.all(hosts.slice(1).map(useLease)))).toBe('ok');
});

test('after a late heartbeat, idle members stop checking their links between ticks', async () => {
  const { story, hosts } = await started(3);
  for (let pauses = 0; pauses < 10; pauses++) {
    hosts[1].pauseFor(120);
    await story.forMs(510);
  }
  const timers = hosts.map(({ process }) => vi.spyOn(process!.clock, 'after'));
  await story.forMs(1_000);
  const delaysMs = timers.flatMap(({ mock }) => mock.calls.map(([delayMs]) => delayMs));
  expect(delaysMs).toContain(100);
  // A heartbeat that arrives at the moment of a tick causes a few. Constant checking causes 20.
  expect(delaysMs.filter((delayMs) => delayMs === 50).length).toBeLessThan(10);
});
