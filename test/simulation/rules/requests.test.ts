// Rules for proposals and linearizable reads.
import { describe, expect, test } from 'vitest';
import { crc32c, type MemberId } from '../../../node/src/foundation/base/index.ts';
import type { Message } from '../../../node/src/foundation/wire/gen/raft.ts';
import { acknowledgementsIn, elect, follower, leader, started } from './roles.ts';
import {
  A,
  add,
  append,
  B,
  C,
  carrying,
  EMPTY,
  only,
  put,
  putRequest,
  readRequest,
  SELF,
  track,
} from './script.ts';
import type { Subject } from './subject.ts';

async function heartbeats(
  subject: Subject,
  from: MemberId,
  term: number,
  count: number,
): Promise<void> {
  for (let at = 0; at < count; at++) await subject.deliver(from, 'MsgHeartbeat', { term }, 100);
}

/** The heartbeat that would confirm the reads so far. */
async function confirmation(subject: Subject): Promise<Partial<Message>> {
  await subject.forMs();
  const { term, context } = await subject.next('MsgHeartbeat', A);
  return { term, context };
}

describe('requests travel without a term', () => {
  test('from the member', async () => {
    const subject = await follower();
    track(subject.member.propose(putRequest('x')));
    track(subject.member.linearizableRead());
    await subject.forMs();
    for (const kind of ['MsgProp', 'MsgReadIndex'] as const)
      expect(only(subject.sent, kind)).toMatchObject([
        { from: SELF, to: A, term: 0, entries: [{}] },
      ]);
  });

  test.each(['MsgProp', 'MsgReadIndex'] as const)('a relayed %s keeps its sender', async (kind) => {
    const fields = carrying(put('x'));
    const sent = await (await follower()).deliver(B, kind, fields);
    expect(only(sent, kind)).toMatchObject([{ ...fields, from: B, to: A, term: 0, logTerm: 0 }]);
  });
});

describe('a proposal', () => {
  test('that etcd may have received is never sent again', async () => {
    const subject = await follower();
    const outcome = track(subject.member.propose(putRequest('x')));
    await heartbeats(subject, A, 2, 10);
    await subject.deliver(B, 'MsgApp', append(3, [4, 2], [EMPTY], 5));
    await heartbeats(subject, B, 3, 80);
    expect(only(subject.sent, 'MsgProp')).toHaveLength(1);
    expect(outcome.state).toBe('failed');
  });

  test('that never left is sent again', async () => {
    const subject = await follower();
    track(subject.member.propose(putRequest('x')));
    await subject.forMs();
    const [first] = only(subject.sent, 'MsgProp');
    subject.member.proposalUnsent(first!);
    await heartbeats(subject, A, 2, 5);
    expect(only(subject.sent, 'MsgProp').slice(1)).toMatchObject([{ entries: first!.entries }]);
  });

  test('is dropped once its client has received an error', async () => {
    const subject = await started();
    await expect(subject.result(subject.member.propose(putRequest('x')))).rejects.toThrow();
    await subject.deliver(A, 'MsgApp', append(2, [3, 1], [EMPTY], 4), 300);
    expect(only(subject.sent, 'MsgProp')).toEqual([]);
  });

  test('to expire a lease is not forwarded by a former leader', async () => {
    const subject = await leader();
    await subject.deliver(B, 'MsgTransferLeader');
    track(subject.member.proposeAsLeader({ leaseRevoke: { id: 1n } }));
    await subject.deliver(B, 'MsgApp', append(3, [4, 2], [EMPTY], 5));
    await heartbeats(subject, B, 3, 10);
    expect(only(subject.sent, 'MsgProp')).toEqual([]);
  });
});

describe('a read', () => {
  test('waits for a commit in the term of the leader', async () => {
    const subject = await elect(await follower([put('x')]));
    await subject.deliver(B, 'MsgReadIndex', { ...readRequest('read'), logTerm: 3 });
    await subject.deliver(A, 'MsgHeartbeatResp', await confirmation(subject));
    expect(only(subject.sent, 'MsgReadIndexResp')).toEqual([]);
    subject.following.add(A);
    expect(await subject.next('MsgReadIndexResp', B)).toMatchObject({
      index: 6,
      ...readRequest('read'),
    });
  });

  test('is confirmed only by a heartbeat that was sent after it', async () => {
    const subject = await leader();
    const first = track(subject.member.linearizableRead());
    const earlier = await confirmation(subject);
    const second = track(subject.member.linearizableRead());
    await subject.deliver(A, 'MsgHeartbeatResp', { term: 2 });
    expect(first.state).toBe('pending');
    for (const id of [A, B]) await subject.deliver(id, 'MsgHeartbeatResp', earlier);
    expect(first.state).toBe('done');
    expect(second.state).toBe('pending');
    await subject.deliver(A, 'MsgHeartbeatResp', await confirmation(subject));
    expect(second.state).toBe('done');
  });

  test('is served once its index is applied, and joins no earlier request', async () => {
    const subject = await follower([put('x')]);
    const first = track(subject.member.linearizableRead());
    await subject.forMs();
    const { entries } = only(subject.sent, 'MsgReadIndex')[0]!;
    const second = track(subject.member.linearizableRead());
    await subject.deliver(A, 'MsgReadIndexResp', { term: 2, index: 6, entries });
    expect(first.state).toBe('pending');
    await subject.deliver(A, 'MsgApp', append(2, [5, 2], [put('y')], 6));
    expect(first.state).toBe('done');
    expect(second.state).toBe('pending');
  });

  test('that is unconfirmed does not outlive the leadership', async () => {
    const subject = await leader();
    await subject.deliver(B, 'MsgReadIndex', readRequest('read'));
    await subject.deliver(B, 'MsgApp', append(3, [4, 2], [EMPTY], 5));
    subject.following.add(A);
    await (await elect(subject)).result(subject.member.linearizableRead());
    expect(only(subject.sent, 'MsgReadIndexResp')).toEqual([]);
  });
});

describe('contexts', () => {
  const contextsOf = ({ sent }: Subject): string[] =>
    only(sent, 'MsgReadIndex').map(({ entries }) => entries[0]!.data.join());

  test('that of each heartbeat is echoed', async () => {
    const subject = await follower();
    const contexts = [Uint8Array.of(1, 2, 3), new Uint8Array(8).fill(255)];
    for (const context of contexts) subject.post(A, 'MsgHeartbeat', { term: 2, context });
    await subject.deliver(A, 'MsgHeartbeat', { term: 2 });
    const echoed = only(subject.sent, 'MsgHeartbeatResp').map(({ context }) => context);
    // A response confirms the earlier reads too, but one without a context confirms none.
    expect(echoed).toContainEqual(contexts[1]);
  });

  test('those of reads differ between members and restarts', async () => {
    const subjects = [await follower(), await follower([], { name: 'b' })];
    for (const subject of [...subjects, ...subjects]) {
      await subject.restart();
      await heartbeats(subject, A, 2, 1);
      track(subject.member.linearizableRead());
      await subject.forMs();
    }
    expect(new Set(subjects.flatMap(contextsOf)).size).toBe(4);
  });

  // A known fault: the member repeats the context.
  test('a retry has a new one', async () => {
    const subject = await follower();
    track(subject.member.linearizableRead());
    await heartbeats(subject, A, 2, 20);
    const contexts = contextsOf(subject);
    expect(contexts.length).toBeGreaterThan(1);
    expect(new Set(contexts).size).toBe(contexts.length);
  });
});

describe('extensions', () => {
  test('a follower reports that it has no watchers, and its term with a read', async () => {
    const subject = await follower();
    track(subject.member.linearizableRead());
    await subject.deliver(A, 'MsgApp', append(2, [4, 2], [put('x')], 4));
    expect(acknowledgementsIn(subject.sent).at(-1)).toMatchObject({ commit: 1 });
    expect(only(subject.sent, 'MsgReadIndex')).toMatchObject([{ logTerm: 2 }]);
  });

  test.each([
    [0, 1],
    [1, 25],
  ])('a follower that sends commit %i learns of a commit within %i ms', async (commit, spanMs) => {
    const subject = await leader();
    await subject.deliver(B, 'MsgProp', carrying(put('x')));
    const sent = await subject.deliver(A, 'MsgAppResp', { term: 2, index: 5, commit }, spanMs);
    expect(sent.some((one) => one.to === A && one.commit === 5)).toBe(true);
  });

  test('an append after an entry of an earlier term has its checksum', async () => {
    const subject = await elect(await follower([put('x')]));
    const { context } = only(subject.sent, 'MsgApp', B)[0]!;
    expect(Buffer.from(context).readUInt32BE()).toBe(crc32c(0, put('x').data!));
  });

  test('a read request confirms only itself, and only from a voter in the same term', async () => {
    const subject = await leader([A]);
    await subject.deliver(A, 'MsgProp', carrying(add('c', true)));
    subject.following.clear();
    await subject.deliver(A, 'MsgReadIndex', readRequest('etcd'));
    await subject.deliver(A, 'MsgReadIndex', { ...readRequest('older'), logTerm: 1 });
    await subject.deliver(A, 'MsgReadIndex', { ...readRequest('newer'), logTerm: 3 });
    await subject.deliver(C, 'MsgReadIndex', { ...readRequest('learner'), logTerm: 2 });
    await subject.deliver(A, 'MsgReadIndex', { ...readRequest('voter'), logTerm: 2 });
    expect(only(subject.sent, 'MsgReadIndexResp')).toMatchObject([readRequest('voter')]);
  });

  test('with five voters, it is not a quorum', async () => {
    const subject = await leader([], { members: 5 });
    for (const id of [A, B])
      await subject.deliver(id, 'MsgReadIndex', { ...readRequest(`${id}`), logTerm: 2 });
    expect(only(subject.sent, 'MsgReadIndexResp')).toEqual([]);
  });
});

test('a response serves no read that began after its request', async () => {
  const subject = await follower();
  const first = track(subject.member.linearizableRead());
  const { entries } = await subject.next('MsgReadIndex');
  const second = track(subject.member.linearizableRead());
  await heartbeats(subject, A, 2, 3);
  expect(only(subject.sent, 'MsgReadIndex').length).toBeGreaterThan(1);
  await subject.deliver(A, 'MsgReadIndexResp', { term: 2, index: 4, entries });
  expect(first.state).toBe('done');
  expect(second.state).toBe('pending');
});

describe('a read on the only voter waits for', () => {
  test('the first commit of its term', async () => {
    const subject = await started({ members: 1 });
    await subject.result(subject.member.propose(putRequest('x')));
    subject.powerOff();
    await subject.open();
    subject.disk.delaySyncs(50);
    await subject.forMs(5_000, () => subject.member.isLeader);
    await subject.result(subject.member.linearizableRead());
    expect(subject.member.store.revision).toBe(2);
  });

  test('the committed entries', async () => {
    const subject = await started({ members: 1 });
    await subject.result(subject.member.propose(putRequest('x')));
    subject.member.state.applyEntries = () => new Promise(() => {});
    track(subject.member.propose(putRequest('x')));
    await subject.forMs();
    const read = track(subject.member.linearizableRead());
    await subject.forMs();
    expect(read.state).toBe('pending');
  });
});
