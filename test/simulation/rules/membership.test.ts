// Rules for learners and membership changes.
import { describe, expect, test } from 'vitest';
import { jsonFromMembers } from '../../../node/src/store/apply/index.ts';
import { decode } from '../../../node/src/foundation/wire/index.ts';
import { ConfChange, Entry, EntryType } from '../../../node/src/foundation/wire/gen/raft.ts';
import { peerUrlOf } from '../cluster/directory.ts';
import { acknowledgementsIn, elect, follower, grants, leader, started } from './roles.ts';
import {
  A,
  add,
  append,
  B,
  C,
  campaignsIn,
  carrying,
  D,
  EMPTY,
  entriesIn,
  idOf,
  put,
  remove,
  SELF,
  track,
} from './script.ts';
import { Subject } from './subject.ts';

const changesIn = ({ stored }: Subject): Entry[] =>
  stored.entries.filter(({ type, term }) => type !== EntryType.EntryNormal && term > 1);

describe('a learner', () => {
  test('votes, but never campaigns', async () => {
    const subject = new Subject({ flags: { 'initial-cluster-state': 'existing' } });
    const members = subject.names.map((name) => ({
      id: idOf(name),
      name,
      peerUrls: [peerUrlOf(name)],
      clientUrls: [],
      isLearner: name === 'self',
    }));
    const pages: Record<string, string> = {
      '/members': jsonFromMembers(members),
      '/version': '{"etcdserver":"3.7.0","etcdcluster":"3.7.0"}',
    };
    subject.http = (_, path) => pages[path];
    await subject.start();
    await subject.deliver(
      A,
      'MsgApp',
      append(2, [0, 0], [add('a'), add('b'), add('self', true)], 3),
    );
    expect(subject.member.membership.get(SELF)?.isLearner).toBe(true);
    expect(campaignsIn(await subject.deliver(A, 'MsgTimeoutNow', { term: 2 }, 5_000))).toEqual([]);
    expect(await grants(subject, B, 3, [4, 2])).toBe(true);
  });

  test('does not count toward an election', async () => {
    const subject = await follower([add('c', true)]);
    await subject.deliver(A, 'MsgHeartbeat', { term: 2, commit: 5 });
    await subject.deliver(A, 'MsgTimeoutNow', { term: 2 });
    await subject.deliver(C, 'MsgVoteResp', { term: 3 });
    expect(subject.member.isLeader).toBe(false);
    await subject.deliver(B, 'MsgVoteResp', { term: 3 });
    expect(subject.member.isLeader).toBe(true);
  });

  test('does not count toward commits, reads or the quorum check', async () => {
    const subject = await leader([A, C]);
    await subject.deliver(A, 'MsgProp', carrying(add('c', true)), 250);
    subject.following.delete(A);
    const read = track(subject.member.linearizableRead());
    const sent = await subject.deliver(C, 'MsgProp', carrying(put('x')), 2_200);
    expect(entriesIn(sent, C)).toMatchObject([{ index: 6 }]);
    expect(subject.commitIndex).toBe(5);
    expect(read.state).not.toBe('done');
    expect(subject.member.isLeader).toBe(false);
  });
});

test('a change takes effect when it is applied', async () => {
  const subject = await leader([A]);
  // Two of three voters commit the change, but two of four commit nothing after it.
  await subject.deliver(A, 'MsgProp', carrying(add('c')));
  await subject.deliver(A, 'MsgProp', carrying(put('x')));
  expect(subject.commitIndex).toBe(5);
  await subject.deliver(B, 'MsgAppResp', { term: 2, index: 6 });
  expect(subject.commitIndex).toBe(6);
});

describe('one change at a time', () => {
  test('a second one in the same proposal becomes an empty entry', async () => {
    const subject = await leader();
    await subject.deliver(A, 'MsgProp', carrying(add('c'), add('d')));
    expect(changesIn(subject)).toMatchObject([{ index: 5 }]);
    expect(subject.stored.entries[5]).toEqual(Entry.create({ index: 6, term: 2 }));
  });

  test('neither a forwarded nor a local one follows an unapplied one', async () => {
    const subject = await leader();
    await subject.deliver(A, 'MsgProp', carrying(add('c')));
    track(subject.member.removeMember(B));
    await subject.deliver(A, 'MsgProp', carrying(add('d')), 300);
    expect(changesIn(subject)).toMatchObject([{ index: 5 }]);
  });

  test('none before the inherited log is applied', async () => {
    const subject = await elect(await follower([put('x')]));
    track(subject.member.removeMember(B));
    await subject.deliver(A, 'MsgProp', carrying(add('c')), 300);
    expect(changesIn(subject)).toEqual([]);
  });
});

describe('membership entries', () => {
  test('have version 1', async () => {
    const subject = await leader([A, B]);
    const { member } = subject;
    const { id } = await subject.result(member.addMember([peerUrlOf('c')], true));
    await subject.result(member.updateMember(id, [peerUrlOf('d')]));
    await subject.result(member.removeMember(id));
    await subject.forMs();
    expect(changesIn(subject).map(({ type }) => type)).toEqual(
      Array(3).fill(EntryType.EntryConfChange),
    );
  });

  test('that are invalid consume their index and change nothing', async () => {
    const subject = await leader([A]);
    for (const content of [remove(B), add('b'), add('a', true), remove(D), put('x')])
      await subject.deliver(A, 'MsgProp', carrying(content));
    expect(subject.member.raft().appliedIndex).toBe(9);
    subject.following.clear();
    const sent = await subject.deliver(A, 'MsgProp', carrying(put('y')), 200);
    expect(new Set(sent.map(({ to }) => to))).toEqual(new Set([A]));
    expect(subject.commitIndex).toBe(9);
  });
});

describe('after a removal', () => {
  test('the smaller quorum commits without a further message', async () => {
    const subject = await leader([], { members: 2 });
    await subject.deliver(A, 'MsgProp', carrying(remove(A), put('x')));
    await subject.deliver(A, 'MsgAppResp', { term: 2, index: 4 });
    expect(subject.commitIndex).toBe(5);
  });

  test('a transfer to the removed member is canceled', async () => {
    const subject = await leader();
    await subject.deliver(A, 'MsgProp', carrying(remove(B)));
    await subject.deliver(B, 'MsgTransferLeader');
    await subject.deliver(A, 'MsgAppResp', { term: 2, index: 5 });
    await subject.deliver(A, 'MsgProp', carrying(put('x')));
    expect(subject.stored.lastIndex).toBe(6);
  });

  test('a removed leader does not append, count itself or read alone', async () => {
    const subject = await leader([], { members: 2 });
    await subject.deliver(A, 'MsgProp', carrying(remove(SELF), put('x')));
    await subject.deliver(A, 'MsgAppResp', { term: 2, index: 4 });
    const read = track(subject.member.linearizableRead());
    await subject.deliver(A, 'MsgProp', carrying(put('y')), 300);
    expect(subject.commitIndex).toBe(4);
    expect(subject.stored.lastIndex).toBe(5);
    expect(read.state).not.toBe('done');
  });
});

// The transport rejects all other messages from removed members, and has its own tests.
describe('senders', () => {
  test('a leader may be unknown', async () => {
    const subject = await follower();
    const sent = await subject.deliver(C, 'MsgApp', append(3, [4, 2], [EMPTY]));
    expect(acknowledgementsIn(sent)).toMatchObject([{ to: C, index: 5 }]);
  });

  test('responses from unknown and removed members are dropped with their term', async () => {
    const subject = await leader([A]);
    await subject.deliver(A, 'MsgProp', carrying(remove(B)));
    for (const from of [B, D])
      for (const kind of ['MsgAppResp', 'MsgHeartbeatResp', 'MsgVoteResp'] as const)
        await subject.deliver(from, kind, { term: 9 });
    expect(subject.member.isLeader).toBe(true);
    expect(subject.stored.term).toBe(2);
  });

  test('local message types are dropped with their term', async () => {
    const subject = await follower();
    const kinds = [
      'MsgHup',
      'MsgBeat',
      'MsgUnreachable',
      'MsgSnapStatus',
      'MsgCheckQuorum',
      'MsgStorageAppendResp',
    ] as const;
    for (const kind of kinds)
      for (const term of [0, 9]) expect(await subject.deliver(B, kind, { term }, 5)).toEqual([]);
    expect(subject.member.leader).toBe(A);
    expect(subject.stored.term).toBe(2);
  });
});

describe('the bootstrap entries', () => {
  test('add each member, and are synced before they are applied', async () => {
    const subject = new Subject();
    await subject.open();
    await subject.forMs(1_000, () => subject.member.raft().appliedIndex > 0);
    const { entries, term, commit } = subject.stored;
    expect(term).toBe(1);
    expect(commit).toBe(3);
    expect(entries).toMatchObject(Array(3).fill({ term: 1, type: EntryType.EntryConfChange }));
    const ids = entries.map(({ data }) => decode(ConfChange, data).nodeId);
    // etcd orders them by ID and released versions do not, so no member may rely on the order.
    expect(new Set(ids)).toEqual(new Set([SELF, A, B]));
  });

  test('may have other bytes on the leader', async () => {
    const subject = await started();
    const fields = { ...append(1, [0, 0], [add('self'), add('a'), add('b')]), term: 2 };
    const sent = await subject.deliver(A, 'MsgApp', fields);
    expect(acknowledgementsIn(sent)).toMatchObject([{ index: 3 }]);
  });
});
