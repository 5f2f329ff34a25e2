// Rules for appends, acknowledgements and the commit index.
import { describe, expect, test } from 'vitest';
import { Entry, Message } from '../../../node/src/foundation/wire/gen/raft.ts';
import { acknowledgementsIn, elect, follower, leader, write } from './roles.ts';
import {
  A,
  append,
  B,
  campaignsIn,
  carrying,
  EMPTY,
  entriesIn,
  only,
  put,
  track,
} from './script.ts';
import type { Stored } from './stored.ts';

const termsOf = ({ entries }: Stored): number[] => entries.map(({ term }) => term);

test.each([1, 2, 3])(
  'a sync does not vouch for %i entries that replaced its own',
  async (count) => {
    const subject = await follower();
    subject.disk.delaySyncs(60);
    await subject.deliver(A, 'MsgApp', append(2, [4, 2], [put('x'), put('y')]));
    const contents = [EMPTY, put('p'), put('q')].slice(0, count);
    const sent = await subject.deliver(B, 'MsgApp', append(3, [4, 2], contents), 300);
    const acknowledgements = acknowledgementsIn(sent).filter(({ index }) => index > 4);
    expect(acknowledgements.at(-1)).toMatchObject({ to: B, term: 3, index: 4 + count });
    for (const one of acknowledgements) {
      expect(one.term).toBe(one.to === A ? 2 : 3);
      expect(termsOf(one.stored())[one.index - 1]).toBe(one.term);
    }
  },
);

describe('a new leader', () => {
  test('commits inherited entries only through its own empty entry', async () => {
    const subject = await elect(await follower([put('x')]));
    expect(subject.stored.entries.at(-1)).toEqual(Entry.create({ index: 6, term: 3 }));
    for (const id of [A, B]) await subject.deliver(id, 'MsgAppResp', { term: 3, index: 5 });
    expect(subject.commitIndex).toBe(4);
    await subject.deliver(A, 'MsgAppResp', { term: 3, index: 6 });
    expect(subject.commitIndex).toBe(6);
  });

  test('forgets what followers acknowledged in its earlier term', async () => {
    const subject = await leader();
    await subject.deliver(B, 'MsgHeartbeat', { term: 3 });
    await elect(subject);
    expect(await subject.next('MsgHeartbeat', A)).toMatchObject({ term: 4, commit: 0 });
  });
});

test('a heartbeat commits only what its receiver has acknowledged', async () => {
  const subject = await leader([A]);
  await write(subject, 2);
  expect((await subject.next('MsgHeartbeat', A)).commit).toBe(6);
  expect((await subject.next('MsgHeartbeat', B)).commit).toBe(4);
});

describe('an append', () => {
  const tail = [put('x'), put('y'), put('z')];

  test('acknowledges and commits only what it proves', async () => {
    const subject = await follower(tail);
    const sent = await subject.deliver(B, 'MsgApp', append(3, [5, 2], [], 7));
    expect(acknowledgementsIn(sent)).toMatchObject([{ term: 3, index: 5 }]);
    expect(subject.commitIndex).toBe(5);
  });

  test('that is short or repeated truncates nothing', async () => {
    const subject = await follower(tail);
    await subject.deliver(A, 'MsgApp', append(2, [4, 2], tail.slice(0, 1)));
    expect(subject.stored.lastIndex).toBe(7);
    expect(await subject.next('MsgPreVote')).toMatchObject({ index: 7, logTerm: 2 });
  });

  test('truncates from the first differing term', async () => {
    const subject = await follower(tail);
    const fields = append(3, [4, 2], [put('x'), EMPTY]);
    fields.entries![0]!.term = 2;
    await subject.deliver(B, 'MsgApp', fields);
    expect(termsOf(subject.stored)).toEqual([1, 1, 1, 2, 2, 3]);
  });

  test('never replaces a committed entry', async () => {
    const subject = await follower();
    await subject.deliver(B, 'MsgApp', append(3, [3, 1], [EMPTY, put('x')]));
    expect(termsOf(subject.stored)).toEqual([1, 1, 1, 2]);
  });
});

test('an append below the commit index succeeds, as far as it was compared', async () => {
  const subject = await follower([put('x'), put('y')]);
  await subject.deliver(A, 'MsgHeartbeat', { term: 2, commit: 6 });
  const known = await subject.deliver(A, 'MsgApp', append(2, [3, 1], [EMPTY]));
  expect(only(known, 'MsgAppResp')).toMatchObject([{ reject: false, index: 6 }]);
  const unknown = await subject.deliver(B, 'MsgApp', append(3, [4, 2], []));
  expect(only(unknown, 'MsgAppResp')).toMatchObject([{ reject: false, index: 4 }]);
});

describe('a rejection', () => {
  test.each([
    [9, 4, { rejectHint: 6, logTerm: 3 }],
    [6, 2, { rejectHint: 4, logTerm: 2 }],
  ])('of an append after %i in term %i has the hint %o', async (index, term, hint) => {
    const subject = await follower();
    await subject.deliver(A, 'MsgApp', append(3, [4, 2], [EMPTY, put('x')]));
    const sent = await subject.deliver(B, 'MsgApp', append(4, [index, term], []));
    expect(only(sent, 'MsgAppResp')).toMatchObject([{ reject: true, index, ...hint }]);
  });

  test.each([0, 2])('with hint term %i moves the probe back', async (logTerm) => {
    const subject = await elect(await follower([put('x'), put('y')]));
    const rejection = { term: 3, reject: true, index: 6, rejectHint: 4, logTerm };
    const sent = await subject.deliver(B, 'MsgAppResp', rejection);
    expect(only(sent, 'MsgApp', B)[0]).toMatchObject({ index: 4, logTerm: 2 });
  });

  test('that is outdated changes nothing, nor does an old acknowledgement', async () => {
    const subject = await leader([A]);
    await write(subject, 2);
    await subject.forMs();
    subject.following.clear();
    subject.post(A, 'MsgAppResp', { term: 2, index: 4 });
    const rejection = { term: 2, reject: true, index: 5, rejectHint: 3, logTerm: 1 };
    expect(entriesIn(await subject.deliver(A, 'MsgAppResp', rejection), A)).toEqual([]);
    expect((await subject.next('MsgHeartbeat', A)).commit).toBe(6);
  });
});

describe('acknowledgements can be lost', () => {
  test.each([1, 530])(
    'after %i of them, a heartbeat response triggers an append',
    async (count) => {
      const subject = await leader([A]);
      for (let at = 0; at < count; at++)
        await subject.deliver(B, 'MsgProp', carrying(put('x')), 12);
      await subject.next('MsgHeartbeat', B);
      await subject.next('MsgHeartbeat', B);
      const sent = await subject.deliver(B, 'MsgHeartbeatResp', { term: 2 });
      expect(only(sent, 'MsgApp', B)).not.toEqual([]);
    },
  );

  test('every probe gets a response', async () => {
    const subject = await follower();
    for (let probe = 0; probe < 3; probe++) {
      const sent = await subject.deliver(A, 'MsgApp', append(2, [4, 2], [], 4));
      expect(acknowledgementsIn(sent)).toMatchObject([{ index: 4 }]);
    }
  });
});

describe('streams and pauses', () => {
  test('appends are consecutive, and lose nothing on the msgappv2 stream', async () => {
    const subject = await follower([put('x')]);
    subject.following.add(A);
    await write(await elect(subject), 5);
    const appends = only(subject.sent, 'MsgApp', A);
    expect(appends.length).toBeGreaterThan(5);
    for (const { stored: _, ...message } of appends) {
      const { type, from, to, term, index, logTerm, entries, commit } = message;
      expect(entries.map((one) => one.index)).toEqual(entries.map((_, at) => index + 1 + at));
      // The short form applies only after an entry of the current term.
      if (logTerm !== term) continue;
      expect(message).toEqual(
        Message.create({ type, from, to, term, index, logTerm, entries, commit }),
      );
    }
  });

  test('a pause counts as one tick', async () => {
    const subject = await follower();
    subject.pauseFor(10_000);
    expect(campaignsIn(await subject.forMs(10_150))).toEqual([]);
  });

  test('after a pause, a leader needs a quorum before it decides about leases', async () => {
    const subject = await leader();
    subject.pauseFor(10_000);
    await subject.forMs(10_001);
    const confirmation = subject.member.confirmLeadership();
    const tracked = track(confirmation);
    await subject.forMs();
    expect(tracked.state).toBe('pending');
    subject.following.add(A);
    expect(await subject.result(confirmation)).toBe(true);
  });

  test('a confirmation that was requested before a pause does not count after it', async () => {
    const subject = await leader();
    subject.pauseFor(10_000);
    await subject.forMs(10_001);
    const first = subject.member.confirmLeadership();
    const { term, context } = only(await subject.forMs(), 'MsgHeartbeat', A).at(-1)!;
    subject.pauseFor(3_000);
    await subject.forMs(200);
    subject.post(A, 'MsgHeartbeatResp', { term, context });
    await subject.result(first);
    const second = track(subject.member.confirmLeadership());
    await subject.forMs();
    expect(second.state).toBe('pending');
  });
});
