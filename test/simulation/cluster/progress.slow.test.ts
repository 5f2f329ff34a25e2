// Members judge by progress: faults that let heartbeats and reads through are still noticed.
import { expect, test } from 'vitest';
import { httpEndpoints } from '../../../node/src/store/api/index.ts';
import { messageOf, SILENT_LOGGER } from '../../../node/src/foundation/base/index.ts';
import { NOT_CONNECTED } from '../../../node/src/foundation/base/resend.ts';
import { assertHealthyQuorumStays } from '../../../node/src/operations/pod/shutdown.ts';
import { HealthService, ServingStatus } from '../../../node/src/foundation/wire/gen/health.ts';
import { Message, MessageType } from '../../../node/src/foundation/wire/gen/raft.ts';
import { call, get, put, started } from '../testing/direct-calls.ts';
import { memberOn } from '../testing/story.ts';
import type { Host } from './host.ts';

const MTU_BYTES = 1_400;
const LARGE_BYTES = 4_000;
/** A connection that is blocked by a large message is replaced after this time. */
const LINK_TIMEOUT_MS = 5_000;
const UNHEALTHY = 'etcdserver: unhealthy cluster';

/**
 * As with TCP, a large message also holds up what follows on its connection. Returns the repair.
 */
function dropLargePackets(hosts: readonly Host[], links: string): () => void {
  let isBroken = true;
  for (const [from, to] of links.split(' ')) {
    const { transport, clock } = hosts[Number(from)]!.process!;
    const { localId } = memberOn(hosts[Number(to)]!);
    const transmit = transport!.transmit.bind(transport);
    const blockedUntilMs = new Map<string, number>();
    transport!.transmit = (message, lane) => {
      if (!isBroken || message.to !== localId) return transmit(message, lane);
      const connection = `${lane} ${message.type === MessageType.MsgApp}`;
      if (clock.monotonicMs() < (blockedUntilMs.get(connection) ?? 0)) return;
      if (Message.sizeOf(message) <= MTU_BYTES) return transmit(message, lane);
      if (lane !== 'probe') blockedUntilMs.set(connection, clock.monotonicMs() + LINK_TIMEOUT_MS);
    };
  }
  return () => void (isBroken = false);
}

const stallDisk = (host: Host, spanMs = 60_000): void =>
  host.disk.stall(host.process!.clock.monotonicMs() + spanMs);

/** The results of /health, /readyz, the gRPC health check and /livez. */
async function healthOf(host: Host): Promise<boolean[]> {
  const serve = httpEndpoints(memberOn(host), '3.7.0', SILENT_LOGGER);
  const passes = async (path: string) => (await serve('GET', path, new Map()))?.status === 200;
  const { status } = (await call(host, HealthService.check, { service: '' })) as { status: number };
  return Promise.all([
    passes('/health'),
    passes('/readyz'),
    status === ServingStatus.SERVING,
    passes('/livez'),
  ]);
}
const HEALTHY = [true, true, true, true];
const ONLY_LIVE = [false, false, true, true];

function smallOnlyLinks(hosts: readonly Host[], viewer: Host): string[] {
  const position = (id: bigint) => hosts.findIndex((host) => memberOn(host).localId === id);
  const links = viewer.process!.router!.brokenLinks().filter((link) => link.dropsLargePackets);
  return links.map(({ from, to }) => `${position(from)}${position(to)}`).sort();
}

const outcomeOf = (change: Promise<unknown>): Promise<string> => change.then(() => 'ok', messageOf);

test.each([3, 5])(
  'with %i members, a write outage fails every health check but liveness',
  async (size) => {
    const { story, hosts, within } = await started(size);
    const down = hosts.slice(-(size >> 1));
    const running = hosts.filter((host) => !down.includes(host));
    stallDisk(hosts[1], 20_000);
    for (const host of down) await story.result(host.process!.stop());
    expect(await within(6_500, put(hosts[0]))).not.toBe('ok');
    for (let second = 0; second < 10; second++) {
      for (const host of running) {
        expect(await story.result(healthOf(host))).toEqual(ONLY_LIVE);
        expect(memberOn(host).progress).toMatchObject({ canCommit: false, margin: -1 });
      }
      await story.forMs(1_000);
    }
    // The pod stays ready, and no other member could serve its clients.
    expect(memberOn(hosts[0]).progress).toMatchObject({
      ownFault: undefined,
      redirectReason: undefined,
    });
    await story.forMs(10_000);
    for (const host of running) expect(await story.result(healthOf(host))).toEqual(HEALTHY);
  },
);

test.each(['01', '10', '01 10', '12', '01 10 12'])(
  'links %s that drop large packets are bypassed and reported',
  async (links) => {
    const { story, hosts, within } = await started(3);
    const { term } = memberOn(hosts[0]).raft();
    const repair = dropLargePackets(hosts, links);
    const writeAll = () =>
      Promise.all(hosts.flatMap((host) => [put(host, LARGE_BYTES), get(host)]));
    const expected = links.split(' ').sort();
    // The last case leaves member 1 no path on which its large writes reach the leader.
    const writers = expected.length < 3 ? writeAll : () => put(hosts[2], LARGE_BYTES);
    expect(await within(3_000, writers())).toBe('ok');
    await story.forMs(8_000);
    for (let second = 0; second < 12; second++) {
      expect(await within(100, writers())).toBe('ok');
      for (const host of hosts) expect(smallOnlyLinks(hosts, host)).toEqual(expected);
      await story.forMs(900);
    }
    expect(memberOn(hosts[0]).progress.isSound(memberOn(hosts[1]).localId)).toBe(false);
    repair();
    await story.forMs(7_000);
    expect(hosts.flatMap((host) => host.process!.router!.brokenLinks())).toEqual([]);
    expect(memberOn(hosts[0]).raft().term).toBe(term);
  },
);

test.each([
  ['receives', '01 21', 0],
  ['sends', '10 12', 1],
])('a member that %s no large packets sends its clients away', async (_name, links, writer) => {
  const { story, hosts, within } = await started(3);
  const repair = dropLargePackets(hosts, links);
  await story.forMs(10_000);
  expect(await within(100, put(hosts[1]))).toBe('ok');
  await within(5_000, put(hosts[writer]!, LARGE_BYTES));
  for (let second = 0; second < 12; second++) {
    expect(memberOn(hosts[1]).progress.redirectReason).toBeDefined();
    expect(await story.result(healthOf(hosts[1]))).toEqual(ONLY_LIVE);
    expect(await story.result(healthOf(hosts[2]))).toEqual(HEALTHY);
    expect(memberOn(hosts[2]).progress.margin).toBe(0);
    await story.forMs(1_000);
  }
  const knownClient = { headers: { 'binnacle-reopens': 'true' } };
  expect(await within(100, put(hosts[1], 1, knownClient))).toBe(NOT_CONNECTED);
  repair();
  await story.forMs(3_000);
  expect(await within(100, put(hosts[1], LARGE_BYTES))).toBe('ok');
  expect(await story.result(healthOf(hosts[1]))).toEqual(HEALTHY);
});

test.each(['01 02', '01 02 10 20'])(
  'a leader whose links %s drop large packets is replaced',
  async (links) => {
    const { story, hosts, within } = await started(3);
    dropLargePackets(hosts, links);
    await within(12_000, put(hosts[0], LARGE_BYTES));
    for (let second = 0; second < 10; second++) {
      expect(await within(200, put(hosts[1], LARGE_BYTES))).toBe('ok');
      await story.forMs(800);
    }
  },
);

test.each([0, 1, 2])(
  'member %i changes the membership only in ways that do not need a stalled disk',
  async (via) => {
    const { story, hosts } = await started(3);
    await story.forMs(5_000);
    stallDisk(hosts[1]);
    await story.result(put(hosts[0]));
    await story.forMs(1_500);
    const member = memberOn(hosts[via]!);
    const remove = (host: Host) =>
      story.result(outcomeOf(member.removeMember(memberOn(host).localId)));
    expect(await remove(hosts[2])).toBe(UNHEALTHY);
    expect(await story.result(outcomeOf(member.addMember(['http://new:2380'], false)))).toBe(
      UNHEALTHY,
    );
    expect(() => assertHealthyQuorumStays(memberOn(hosts[2]))).toThrow('stalled disk');
    if (via !== 1) expect(await remove(hosts[1])).toBe('ok');
  },
);

test.each(['000', '111', '012', '112'])(
  'simultaneous additions through members %s keep the quorum',
  async (vias) => {
    const { story, hosts, within } = await started(3);
    await story.forMs(5_000);
    const additions = [...vias].map((via, i) =>
      outcomeOf(memberOn(hosts[Number(via)]!).addMember([`http://new${i}:2380`], false)),
    );
    const outcomes = await story.result(Promise.all(additions));
    expect(outcomes.filter((outcome) => outcome === 'ok')).toHaveLength(2);
    expect(await within(500, put(hosts[0]))).toBe('ok');
    expect(memberOn(hosts[0]).membership.voters()).toHaveLength(5);
  },
);
