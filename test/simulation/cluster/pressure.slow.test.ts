// Without a fault, a full link or a CPU limit only slows a cluster down.
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { messageOf } from '../../../node/src/foundation/base/index.ts';
import { PacketType } from '../../../node/src/store/peer/index.ts';
import { MessageType } from '../../../node/src/foundation/wire/gen/raft.ts';
import { put, started } from '../testing/direct-calls.ts';
import { memberOn } from '../testing/story.ts';
import type { Bandwidth } from '../world/uplink.ts';
import type { Host } from './host.ts';

interface Load extends Bandwidth {
  readonly roundTripMs: number;
  readonly millicores: number;
  readonly valueBytes: number;
  /** The position of each writer's member. The leader's is 0. */
  readonly writers: readonly number[];
}

const WRITES_PER_WRITER = 3;

/** Collects every reaction to a fault that any of the members shows from now on. */
function reactionsOf(hosts: readonly Host[]): Set<string> {
  const reactions = new Set<string>();
  for (const host of hosts) {
    const member = memberOn(host);
    const router = host.process!.router!;
    const transport = host.process!.transport!;
    const { leader, progress } = member;
    const sent = new Set<string>();
    const transmit = transport.transmit.bind(transport);
    transport.transmit = (message, lane) => {
      const { type, to, index, entries } = message;
      if (type === PacketType.Envelope) reactions.add('rerouting');
      if (type === MessageType.MsgPreVote) reactions.add('an election');
      if (type === MessageType.MsgApp || type === MessageType.MsgProp)
        for (const id of new Set(entries.map((entry) => `${to} ${entry.index || index}`)))
          if (sent.size === sent.add(id).size) reactions.add('a repeated payload');
      transmit(message, lane);
    };
    router.onBeat.add(() => {
      if (member.leader !== leader) reactions.add('a lost leader');
      if (router.brokenLinks().length > 0) reactions.add('a broken link');
      if (progress.margin < 1) reactions.add('a stalled member');
      if (progress.obstacle !== undefined) reactions.add(progress.obstacle);
    });
  }
  return reactions;
}

async function run(load: Load) {
  const { story, hosts, network } = await started(3);
  for (const { name, process } of hosts) {
    network.limit(name, load);
    process!.clock.millicores = load.millicores;
    for (const to of hosts) network.slow(name, to.name, load.roundTripMs / 2);
  }
  await story.forMs(2_000);
  const reactions = reactionsOf(hosts);
  const errors: string[] = [];
  const write = async (position: number): Promise<void> => {
    for (let i = 0; i < WRITES_PER_WRITER; i++)
      await put(hosts[position]!, load.valueBytes).catch((error) => errors.push(messageOf(error)));
  };
  await story.result(Promise.all(load.writers.map(write)));
  await story.forMs(5_000);
  return { reactions: [...reactions], errors };
}

const LAN = { megabitsPerSecond: 1000, queueMs: 5, roundTripMs: 0, millicores: Infinity };

test.each<Load>([
  { ...LAN, megabitsPerSecond: 10, queueMs: 300, valueBytes: 900_000, writers: [1, 1, 1] },
  { ...LAN, megabitsPerSecond: 3, queueMs: 1000, valueBytes: 300_000, writers: [1, 2] },
  { ...LAN, megabitsPerSecond: 3, queueMs: 100, valueBytes: 1_100_000, writers: [0] },
  { ...LAN, millicores: 100, valueBytes: 500_000, writers: [0, 1, 2] },
])(
  'writes of $valueBytes bytes succeed at $megabitsPerSecond Mbit/s and $millicores millicores',
  async (load) => {
    expect(await run(load)).toEqual({ reactions: [], errors: [] });
  },
);

test('no load is taken for a fault, even one that times out', async () => {
  const loads = fc.record<Load>({
    megabitsPerSecond: fc.constantFrom(3, 10, 100, 1000),
    queueMs: fc.constantFrom(20, 100, 400),
    roundTripMs: fc.constantFrom(0, 20, 100),
    millicores: fc.constantFrom(100, 500, Infinity),
    valueBytes: fc.constantFrom(100, 10_000, 100_000, 900_000),
    writers: fc.array(fc.nat(2), { minLength: 1, maxLength: 6 }),
  });
  const holds = async (load: Load) => void expect((await run(load)).reactions).toEqual([]);
  await fc.assert(fc.property(loads, holds), {
    numRuns: 15,
    endOnFailure: true,
  });
});

test('a member that was paused during a sync does not blame its disk', async () => {
  const { story, hosts } = await started(3);
  const { disk, progress } = memberOn(hosts[1]);
  disk.syncStarted();
  hosts[1].pauseFor(6_000);
  await story.forMs(5_900);
  expect([disk.isStalled, progress.diskStalledMs]).toEqual([false, 0]);
});

test('a link that is cut while it is full is still bypassed', async () => {
  const { story, hosts, network, cut, within } = await started(3);
  for (const { name } of hosts) network.limit(name, { megabitsPerSecond: 10, queueMs: 100 });
  const write = put(hosts[1], 900_000);
  await story.forMs(400);
  cut('01 10');
  expect(await within(6_000, write)).toBe('ok');
});
