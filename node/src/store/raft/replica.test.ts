// What the replica adds to Raft. test/simulation/rules and test/simulation/search check its safety.
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { NO_MEMBER } from '../../foundation/base/index.ts';
import { Entry, MessageType, type Message } from '../../foundation/wire/gen/raft.ts';
import { Group } from './testing.ts';

const entry = (bytes = 1) => Entry.create({ data: new Uint8Array(bytes) });
const without = (id: bigint) => (message: Message) => message.from !== id && message.to !== id;
const leadersOf = (group: Group) => group.replicas.map(({ leader }) => leader);

function write(group: Group, leader = 1n, bytes = 1): void {
  group.member(leader).propose([entry(bytes)]);
  group.settle();
}

describe('deferral', () => {
  test('makes a write cost one round trip and one message to each follower', () => {
    const group = new Group(3, () => ({ hasWatchers: () => true }));
    const sent: Message[] = [];
    group.delivers = (message) => sent.push(message) > 0;
    write(group);
    const [leader, preferredFollower, otherFollower] = [1n, 2n, 3n];
    const { MsgApp, MsgAppResp } = MessageType;
    const theEntry = { type: MsgApp, entries: [{ index: 2 }], commit: 1 };
    const acknowledgement = { type: MsgAppResp, index: 2 };
    const theCommit = { type: MsgApp, entries: [], commit: 2 };
    const entryAndCommit = { type: MsgApp, entries: [{ index: 2 }], commit: 2 };
    expect(sent).toMatchObject([
      { to: preferredFollower, ...theEntry },
      { to: leader, ...acknowledgement },
      { to: preferredFollower, ...theCommit },
      { to: otherFollower, ...entryAndCommit },
    ]);
    expect(group.replicas.map(({ log }) => log.applied)).toEqual([2, 2, 2]);
  });

  test('delays only one write when the preferred follower fails', () => {
    const group = new Group(3);
    const leader = group.member(1n);
    group.delivers = without(2n);
    for (const committed of [1, 3]) {
      leader.propose([entry()]);
      group.settle(false);
      expect(leader.log.committed).toBe(committed);
      group.settle();
    }
  });
});

describe('evidence that the leader is gone', () => {
  test.each([3, 5])(
    'elects one of %i members without a tick, in whatever order it arrives',
    async (size) => {
      const survivors = [2n, 3n, 4n, 5n].slice(0, size - 1);
      const orders = fc.shuffledSubarray(survivors, { minLength: size - 1 });
      await fc.assert(
        fc.property(
          orders,
          fc.subarray(survivors),
          fc.subarray(survivors),
          (order, behind, slow) => {
            const group = new Group(size);
            group.delivers = ({ to }) => !behind.includes(to);
            write(group);
            group.delivers = without(1n);
            for (const id of order) {
              group.member(id).peerDown(1n);
              if (slow.includes(id)) group.settle();
            }
            group.settle();
            expect(survivors.filter((id) => group.member(id).isLeader)).toHaveLength(1);
          },
        ),
      );
    },
  );

  test('changes nothing if only a minority has it', () => {
    const group = new Group(3);
    group.member(2n).peerDown(1n);
    group.settle();
    group.tick(30);
    expect(leadersOf(group)).toEqual([1n, 1n, 1n]);
    expect(group.member(2n).status.term).toBe(2);
  });
});

describe('a member whose disk hangs', () => {
  test('follows the quorum without acknowledging anything', () => {
    const id = 2n;
    const group = new Group(3);
    group.hungDisks.add(id);
    write(group);
    group.tick(12);
    const leader = 1n;
    // More appends than the leader sends without a response.
    for (let count = 0; count < 2_000; count++) write(group, leader);
    const { lastIndex } = group.member(leader).log;
    expect(group.member(id).log).toMatchObject({ applied: lastIndex, durable: 1 });
    expect(group.member(leader).matchOf(id)).toBeLessThanOrEqual(1);
    group.hungDisks.clear();
    group.tick(2);
    expect(group.member(leader).matchOf(id)).toBe(lastIndex);
  });

  test('holds at most 64 MiB and one append, and catches up afterwards', () => {
    const group = new Group(3);
    const { log, status } = group.member(3n);
    group.hungDisks.add(3n);
    for (let count = 0; count < 100; count++) {
      write(group, 1n, 2 ** 20);
      group.tick();
    }
    expect(status.isBacklogFull).toBe(true);
    expect(log.applied).toBe(65);
    group.hungDisks.clear();
    group.tick(3);
    expect(log).toMatchObject({ applied: 101, durable: 101 });
  });
});

describe('a leader that cannot commit', () => {
  test.each([1n, 2n])('keeps leading if no other could, with a hung disk on member %i', (id) => {
    const group = new Group(3);
    group.hungDisks.add(id);
    group.delivers = without(3n);
    write(group);
    group.tick(100);
    expect(group.member(1n).isLeader).toBe(true);
    expect(group.member(2n).uncommittedTicks).toBe(99);
    group.hungDisks.clear();
    group.tick();
    expect(group.member(1n).log.committed).toBe(2);
  });

  test('steps down, and starts no election while the disks of the others hang', () => {
    const group = new Group(3);
    group.hungDisks.add(2n).add(3n);
    write(group);
    group.tick(140);
    expect(leadersOf(group)).toEqual([NO_MEMBER, NO_MEMBER, NO_MEMBER]);
    expect(group.member(1n).status.term).toBe(2);
    group.hungDisks.clear();
    group.tick(20);
    expect(group.member(2n).log.committed).toBe(3);
  });

  test.each([
    { hungDisks: [2n], keepsLeading: true },
    { hungDisks: [1n], keepsLeading: false },
  ])(
    'waits for a snapshot only if its disk works: $keepsLeading',
    ({ hungDisks, keepsLeading }) => {
      const group = new Group(3);
      const leader = group.member(1n);
      group.delivers = without(3n);
      write(group);
      leader.log.release(leader.log.lastIndex);
      for (const id of hungDisks) group.hungDisks.add(id);
      group.delivers = ({ type }) => type !== MessageType.MsgSnap;
      leader.unreachable(3n);
      write(group);
      group.tick(3);
      expect(leader.progressOf(3n)?.isReceivingSnapshot).toBe(true);
      group.tick(200);
      expect(leader.isLeader).toBe(keepsLeading);
    },
  );

  test('holds at most 64 MiB and one proposal', () => {
    const group = new Group(3);
    const leader = group.member(1n);
    group.delivers = ({ entries }) => entries.length === 0;
    for (let count = 0; count < 100 && leader.canPropose; count++) write(group, 1n, 2 ** 20);
    expect(leader.log.lastIndex - leader.log.committed).toBe(64);
  });

  test('lets the others elect a leader if only its own links drop large messages', () => {
    const group = new Group(3);
    group.delivers = (message) =>
      without(1n)(message) || message.entries.every(({ data }) => data.length < 1_500);
    write(group, 1n, 2_000);
    group.tick(70);
    const { leader } = group.member(2n);
    expect([2n, 3n]).toContain(leader);
    write(group, leader, 2_000);
    expect(group.member(leader).log).toMatchObject({ lastIndex: 3, committed: 3 });
  });
});

describe('a deposed leader whose uncommitted entries are older than the memory of its successor', () => {
  const TAIL = 300;

  function diverged() {
    const files: Entry[] = [];
    const group = new Group(3, () => ({ readLogFiles: (_, index) => files.slice(index - 1) }));
    for (let count = 0; count < TAIL; count++) write(group);
    group.delivers = without(1n);
    for (let count = 0; count < TAIL; count++) write(group);
    group.tick(30);
    const first = group.member(2n).leader;
    for (let count = 0; count < 2 * TAIL; count++) write(group, first);
    group.member(first).transferTo(5n - first);
    group.tick();
    const leader = group.member(5n - first);
    files.push(...leader.log.slice(0, leader.log.lastIndex));
    leader.log.release(leader.log.lastIndex - 1);
    return { group, leader, term: leader.status.term };
  }

  test('catches up after a few rejections', () => {
    const { group, leader } = diverged();
    let rejections = 0;
    group.delivers = ({ reject }) => (rejections += Number(reject)) >= 0;
    group.tick(2);
    expect(group.member(1n).log.last).toEqual(leader.log.last);
    expect(rejections).toBeLessThan(12);
  });

  test('leaves the term alone, however long the search takes', () => {
    const { group, leader, term } = diverged();
    group.delivers = ({ reject }) => !reject;
    group.tick(100);
    expect(group.member(1n).status.term).toBe(term);
    expect(leader.isLeader).toBe(true);
  });
});

test('forwarded proposals arrive once and in order, although messages are lost, repeated and late', async () => {
  const fates = fc.array(fc.constantFrom('lost', 'late', 'repeated', 'delivered'), {
    maxLength: 8,
  });
  await fc.assert(
    fc.property(fates, (list) => {
      const arrived: number[] = [];
      const group = new Group(3, () => ({
        onProposal: ({ entries }) => arrived.push(entries[0]!.data.length),
      }));
      const late: Message[] = [];
      let count = 0;
      group.delivers = (message) => {
        const fate = message.type === MessageType.MsgProp ? list[count++] : undefined;
        if (fate === 'late' || fate === 'repeated') late.unshift(message);
        return fate !== 'lost' && fate !== 'late';
      };
      for (const bytes of [1, 2, 3, 4, 5, 6]) write(group, 2n, bytes);
      for (let round = 0; round < 10; round++) {
        group.tick(3);
        for (const message of late) group.member(1n).receive(message);
      }
      expect(arrived).toEqual([1, 2, 3, 4, 5, 6]);
    }),
  );
});

test('a leader takes no proposals while 64 MiB of its entries wait to be applied', () => {
  const leader = new Group(1).member(1n);
  leader.propose([entry(65 * 1024 * 1024)]);
  while (leader.startWrite() !== undefined) leader.finishWrite();
  leader.flush(true);
  expect([leader.log.committed, leader.canPropose]).toEqual([leader.log.lastIndex, false]);
  leader.appliedTo(leader.log.committed);
  expect(leader.canPropose).toBe(true);
});
