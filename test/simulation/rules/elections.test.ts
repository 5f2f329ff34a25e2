// Rules for votes, campaigns and leadership transfers.
import { describe, expect, test } from 'vitest';
import {
  acknowledgementsIn,
  follower,
  grants,
  leader,
  offerSnapshot,
  started,
  write,
} from './roles.ts';
import {
  A,
  add,
  append,
  B,
  C,
  campaignsIn,
  carrying,
  EMPTY,
  only,
  put,
  putRequest,
  SELF,
  track,
  TRANSFER,
} from './script.ts';
import { Subject } from './subject.ts';

describe('promises are synced before they leave', () => {
  test('a vote request', async () => {
    const subject = await started({ flags: { 'pre-vote': 'false' } });
    expect((await subject.next('MsgVote')).stored()).toMatchObject({ term: 2, vote: SELF });
  });

  test('a granted vote', async () => {
    const subject = await started();
    expect(await grants(subject, A, 2, [3, 1])).toBe(true);
    expect(subject.sent.at(-1)!.stored()).toMatchObject({ term: 2, vote: A });
  });

  test('a vote that is requested again during its sync', async () => {
    const subject = await started();
    subject.disk.delaySyncs(70);
    expect(await grants(subject, A, 2, [3, 1])).toBe(false);
    expect(await grants(subject, A, 2, [3, 1])).toBe(false);
    expect((await subject.next('MsgVoteResp')).stored().vote).toBe(A);
  });

  test('an acknowledgement', async () => {
    const last = acknowledgementsIn((await follower([put('x')])).sent).at(-1)!;
    expect(last.index).toBe(5);
    expect(last.stored()).toMatchObject({ term: 2, lastIndex: 5 });
  });

  test('a sole voter leads only once its own vote is synced', async () => {
    const subject = new Subject({ members: 1 });
    await subject.open();
    subject.disk.delaySyncs(50);
    await subject.forMs(5_000, () => subject.member.isLeader);
    expect(subject.stored).toMatchObject({ term: 2, vote: SELF });
  });

  test('a leader counts its own entry only once it is synced', async () => {
    const subject = await leader([A]);
    subject.disk.delaySyncs(50);
    await write(subject, 1);
    expect(subject.stored.lastIndex).toBe(5);
  });
});

describe('one vote per term', () => {
  test('it is repeated for the same candidate only, also after a restart', async () => {
    const subject = await started();
    expect(await grants(subject, A, 2, [3, 1])).toBe(true);
    expect(await grants(subject, B, 2, [3, 1])).toBe(false);
    await subject.restart();
    expect(await grants(subject, B, 2, [3, 1])).toBe(false);
    expect(await grants(subject, A, 2, [3, 1])).toBe(true);
  });

  test.each([
    [5, 3, false],
    [9, 2, false],
    [6, 3, true],
    [5, 4, true],
  ])(
    'a log that ends at 6 in term 3, against %i in term %i: %s',
    async (index, term, isGranted) => {
      const subject = await follower();
      await subject.deliver(A, 'MsgApp', append(3, [4, 2], [EMPTY, put('x')]));
      expect(await grants(subject, B, 5, [index, term])).toBe(isGranted);
    },
  );

  test('stepping down keeps it', async () => {
    const subject = await leader();
    await subject.forMs(2_200);
    expect(subject.member.isLeader).toBe(false);
    expect(await grants(subject, B, 2, [9, 2])).toBe(false);
  });
});

describe('pre-votes', () => {
  test('they name the next term and store nothing', async () => {
    const subject = await started();
    const terms = campaignsIn(await subject.forMs(5_000)).map(({ term }) => term);
    expect(new Set(terms)).toEqual(new Set([2]));
    expect(subject.stored).toMatchObject({ term: 1, vote: 0n });
  });

  test('a grant has the requested term, and a rejection the current one', async () => {
    const subject = await started();
    const granted = await subject.deliver(A, 'MsgPreVote', { term: 7, index: 3, logTerm: 1 });
    expect(only(granted, 'MsgPreVoteResp')).toMatchObject([{ term: 7, reject: false }]);
    const rejected = await subject.deliver(B, 'MsgPreVote', { term: 7, index: 2, logTerm: 1 });
    expect(only(rejected, 'MsgPreVoteResp')).toMatchObject([{ term: 1, reject: true }]);
    expect(subject.stored).toMatchObject({ term: 1, vote: 0n });
    expect(await grants(subject, B, 7, [3, 1])).toBe(true);
  });

  test('a late grant is not a vote', async () => {
    const subject = await started();
    await subject.next('MsgPreVote');
    for (const id of [A, B]) await subject.deliver(id, 'MsgPreVoteResp', { term: 2 });
    expect(subject.member.isLeader).toBe(false);
    await subject.deliver(B, 'MsgVoteResp', { term: 2 });
    expect(subject.member.isLeader).toBe(true);
  });
});

test.each([
  ['follower', follower],
  ['leader', leader],
])('a %s ignores campaigns while the leader is in contact, except a transfer', async (_, start) => {
  const subject = await start();
  for (const kind of ['MsgPreVote', 'MsgVote'] as const) {
    const sent = await subject.deliver(B, kind, { term: 3, index: 4, logTerm: 2 });
    expect(only(sent, `${kind}Resp`)).toEqual([]);
  }
  expect(subject.stored.term).toBe(2);
  expect(await grants(subject, B, 3, [4, 2])).toBe(true);
});

test.each([
  ['MsgApp', 'MsgAppResp', {}],
  ['MsgHeartbeat', 'MsgAppResp', {}],
  ['MsgPreVote', 'MsgPreVoteResp', { reject: true }],
] as const)('an outdated %s gets a %s in the current term', async (kind, response, fields) => {
  const subject = await started();
  await grants(subject, B, 5, [3, 1]);
  const sent = await subject.deliver(A, kind, { term: 2, index: 3, logTerm: 1 });
  expect(only(sent, response, A)).toMatchObject([{ term: 5, index: 0, ...fields }]);
});

describe('no campaign before these are applied:', () => {
  test('a committed membership change', async () => {
    const subject = await follower([add('c')]);
    subject.post(A, 'MsgHeartbeat', { term: 2, commit: 5 });
    await subject.deliver(A, 'MsgTimeoutNow', { term: 2 });
    // Two votes would do among the three former voters.
    await subject.deliver(A, 'MsgVoteResp', { term: 3 });
    expect(subject.member.isLeader).toBe(false);
    expect([0, 3]).toContain(campaignsIn(subject.sent).length);
  });

  test('a snapshot', async () => {
    const subject = await follower();
    const snapshot = await offerSnapshot(subject, 2, [put('x')]);
    subject.disk.delaySyncs(1_000);
    await subject.deliver(A, 'MsgSnap', snapshot);
    subject.post(A, 'MsgTimeoutNow', { term: 2 });
    await subject.forMs(30_000, () => subject.member.store.revision === 2);
    expect(subject.member.store.revision).toBe(2);
    expect(campaignsIn(subject.sent)).toEqual([]);
  });
});

describe('a leader needs a quorum', () => {
  test.each([
    [1, true],
    [0, false],
  ])('with %i followers, it stays: %s', async (count, stays) => {
    const subject = await leader([A].slice(0, count));
    await subject.forMs(2_200);
    expect(subject.member.isLeader).toBe(stays);
  });

  test('a new member counts as heard', async () => {
    const subject = await started({ members: 1 });
    await subject.forMs(5_000, () => subject.member.isLeader);
    await subject.forMs(700);
    await subject.result(subject.member.addMember(['http://a:2380'], false));
    await subject.forMs(700);
    expect(subject.member.isLeader).toBe(true);
  });

  test('with a hung disk, it hands over or stops sending heartbeats', async () => {
    const subject = await leader([A, B]);
    subject.disk.delaySyncs(60_000);
    track(subject.member.propose(putRequest('x')));
    const handovers = only(await subject.forMs(5_000), 'MsgTimeoutNow');
    const heartbeats = only(await subject.forMs(1_000), 'MsgHeartbeat');
    expect(handovers.length > 0 || heartbeats.length === 0).toBe(true);
  });
});

describe('leadership transfer', () => {
  test('the target needs the whole log, and proposals wait', async () => {
    const subject = await leader([A]);
    await write(subject, 1);
    await subject.deliver(B, 'MsgTransferLeader');
    track(subject.member.propose(putRequest('local')));
    await subject.deliver(A, 'MsgProp', carrying(put('forwarded')));
    expect(only(subject.sent, 'MsgTimeoutNow')).toEqual([]);
    const sent = await subject.deliver(B, 'MsgAppResp', { term: 2, index: 5 });
    expect(only(sent, 'MsgTimeoutNow')).toMatchObject([{ to: B, term: 2 }]);
    expect(subject.stored.lastIndex).toBe(5);
  });

  test('it is abandoned after an election timeout', async () => {
    const subject = await leader([A]);
    await subject.deliver(B, 'MsgTransferLeader', {}, 1_200);
    await subject.deliver(A, 'MsgProp', carrying(put('x')));
    expect(subject.commitIndex).toBe(5);
  });

  test('a learner is not a target', async () => {
    const subject = await leader([A, C]);
    await subject.deliver(A, 'MsgProp', carrying(add('c', true)), 300);
    expect(only(await subject.deliver(C, 'MsgTransferLeader'), 'MsgTimeoutNow')).toEqual([]);
  });

  test('the target skips the pre-vote', async () => {
    const subject = await follower();
    const sent = await subject.deliver(A, 'MsgTimeoutNow', { term: 2 });
    expect(only(sent, 'MsgPreVote')).toEqual([]);
    expect(only(sent, 'MsgVote', B)).toMatchObject([{ term: 3, context: TRANSFER }]);
  });
});
