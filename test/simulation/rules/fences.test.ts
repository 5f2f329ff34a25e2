// Rules for fenced proposals: a write is proposed again only if it can never be committed.
import { describe, expect, test } from 'vitest';
import { entryRequest } from '../../../node/src/store/apply/index.ts';
import type { MemberId } from '../../../node/src/foundation/base/index.ts';
import type { Message } from '../../../node/src/foundation/wire/gen/raft.ts';
import { elect, follower, leader, offerSnapshot } from './roles.ts';
import { A, append, B, carrying, EMPTY, only, put, putRequest, track } from './script.ts';
import type { Subject } from './subject.ts';

/** The extension flag. */
const FENCING = { rejectHint: 1 };

const batch = (term: number, number: number, session = 7n, oldest = 1): Partial<Message> => ({
  ...carrying(put(`batch ${number}`)),
  term,
  vote: session,
  index: number,
  commit: oldest,
});

describe('a leader appends a fenced batch', () => {
  test.each([
    [2, 0],
    [3, 1],
    [4, 0],
  ])('only in its term: in term 3, one of term %i adds %i entries', async (term, count) => {
    const subject = await elect(await follower());
    await subject.deliver(A, 'MsgProp', batch(term, 1));
    expect(subject.stored.lastIndex).toBe(5 + count);
  });

  test('once, and in order, for each member and session', async () => {
    const subject = await leader();
    const isAppended = async (from: MemberId, fields: Partial<Message>): Promise<boolean> => {
      const before = subject.stored.lastIndex;
      await subject.deliver(from, 'MsgProp', fields);
      return subject.stored.lastIndex > before;
    };
    expect(await isAppended(A, batch(2, 2))).toBe(false);
    expect(await isAppended(A, batch(2, 1))).toBe(true);
    expect(await isAppended(A, batch(2, 1))).toBe(false);
    expect(await isAppended(B, batch(2, 1))).toBe(true);
    expect(await isAppended(A, batch(2, 1, 9n))).toBe(true);
    expect(await isAppended(A, batch(2, 1))).toBe(false);
    // The sender has given up on the second batch.
    expect(await isAppended(A, batch(2, 3, 7n, 3))).toBe(true);
    expect(await isAppended(A, batch(2, 2))).toBe(false);
    expect(await isAppended(A, batch(2, 3, 7n, 3))).toBe(false);
  });

  test('and no follower passes one on', async () => {
    const sent = await (await follower()).deliver(B, 'MsgProp', batch(2, 1));
    expect(only(sent, 'MsgProp')).toEqual([]);
  });

  test('nor does a former leader that had queued it', async () => {
    const subject = await leader();
    await subject.deliver(B, 'MsgTransferLeader');
    await subject.deliver(A, 'MsgProp', batch(2, 1));
    await subject.deliver(B, 'MsgApp', append(3, [4, 2], [EMPTY], 5), 300);
    expect(only(subject.sent, 'MsgProp')).toEqual([]);
  });

  test.each(['batch', 'expiry'])('a queued %s does not survive a re-election', async (kind) => {
    const subject = await leader();
    await subject.deliver(B, 'MsgTransferLeader');
    if (kind === 'batch') await subject.deliver(A, 'MsgProp', batch(2, 1));
    else track(subject.member.proposeAsLeader({ leaseRevoke: { id: 1n } }));
    await subject.deliver(B, 'MsgAppResp', { term: 3 });
    await (await elect(subject)).forMs(100);
    expect(subject.member.isLeader).toBe(true);
    expect(subject.stored.lastIndex).toBe(5);
  });
});

/** A follower of A, which has forwarded a write to it. */
async function withForwardedWrite(heartbeat: Partial<Message> = FENCING) {
  const subject = await follower();
  await subject.deliver(A, 'MsgHeartbeat', { term: 2, ...heartbeat });
  const outcome = track(subject.member.propose(putRequest('x')));
  const [proposal] = only(await subject.forMs(), 'MsgProp', A);
  return { subject, outcome, proposal: proposal!, write: { data: proposal!.entries[0]!.data } };
}

const proposalsTo = ({ sent }: Subject, to: MemberId) => only(sent, 'MsgProp', to);

describe('a forwarded write', () => {
  test('is proposed again once a later term is applied without it, and no sooner', async () => {
    const { subject, write } = await withForwardedWrite();
    await subject.deliver(B, 'MsgApp', { ...append(3, [4, 2], [EMPTY], 4), ...FENCING }, 200);
    expect(proposalsTo(subject, B)).toEqual([]);
    await subject.deliver(B, 'MsgHeartbeat', { term: 3, commit: 5, ...FENCING });
    expect(proposalsTo(subject, B)).toMatchObject([{ term: 3, entries: [write] }]);
  });

  test('is not if the new leader commits it', async () => {
    const { subject, outcome, write } = await withForwardedWrite();
    await subject.deliver(A, 'MsgApp', append(2, [4, 2], [write], 4));
    await subject.deliver(B, 'MsgApp', append(3, [5, 2], [EMPTY], 6), 200);
    expect(proposalsTo(subject, B)).toEqual([]);
    expect(outcome.state).toBe('done');
  });

  test('is not when the first entry of its own term is applied', async () => {
    const subject = await follower();
    await subject.deliver(B, 'MsgHeartbeat', { term: 3, ...FENCING });
    track(subject.member.propose(putRequest('x')));
    await subject.forMs();
    await subject.deliver(B, 'MsgApp', append(3, [4, 2], [EMPTY], 5));
    expect(proposalsTo(subject, B)).toHaveLength(1);
  });

  test('is not when a term before its own is applied', async () => {
    const subject = await follower();
    await subject.deliver(A, 'MsgApp', append(3, [4, 2], [EMPTY], 4));
    await subject.deliver(A, 'MsgHeartbeat', { term: 4, ...FENCING });
    track(subject.member.propose(putRequest('x')));
    await subject.forMs();
    await subject.deliver(B, 'MsgApp', { ...append(5, [5, 3], [], 5), ...FENCING });
    expect(subject.member.raft().appliedIndex).toBe(5);
    expect(proposalsTo(subject, B)).toEqual([]);
  });

  test('is not if it was applied, and its response waits for the NOSPACE alarm', async () => {
    const subject = await follower([], { flags: { 'quota-backend-bytes': '1' } });
    await subject.deliver(A, 'MsgHeartbeat', { term: 2, ...FENCING });
    track(subject.member.propose(putRequest('x')));
    const write = { data: only(await subject.forMs(), 'MsgProp')[0]!.entries[0]!.data };
    await subject.deliver(A, 'MsgApp', append(2, [4, 2], [write], 5));
    await subject.deliver(B, 'MsgApp', append(3, [5, 2], [EMPTY], 6));
    const entries = proposalsTo(subject, B).flatMap(({ entries }) => entries);
    expect(entries.map(({ data }) => entryRequest(data).alarm !== undefined)).toEqual([true]);
  });

  test('is no longer resent after three election timeouts', async () => {
    const { subject } = await withForwardedWrite();
    const heartbeats = async (count: number): Promise<number> => {
      for (let at = 0; at < count; at++) await subject.deliver(A, 'MsgHeartbeat', { term: 2 }, 100);
      return proposalsTo(subject, A).length;
    };
    const count = await heartbeats(31);
    expect(count).toBeGreaterThan(1);
    expect(await heartbeats(100)).toBe(count);
  });

  test.each([2, 3])('is not after a snapshot of term %i, which may contain it', async (term) => {
    const { subject, outcome, write } = await withForwardedWrite();
    const snapshot = await offerSnapshot(subject, term, [write, put('y')]);
    await subject.deliver(A, 'MsgSnap', snapshot, 100);
    await subject.deliver(B, 'MsgApp', append(4, [6, term], [EMPTY], 7), 400);
    expect(subject.member.raft().appliedIndex).toBe(7);
    expect(only(subject.sent, 'MsgProp').length).toBe(1);
    expect(outcome.state).toBe('failed');
  });

  test('is not if it went to etcd', async () => {
    const { subject, outcome } = await withForwardedWrite({});
    await subject.deliver(B, 'MsgApp', { ...append(3, [4, 2], [EMPTY], 5), ...FENCING }, 400);
    expect(proposalsTo(subject, B)).toEqual([]);
    expect(outcome.state).toBe('failed');
  });

  test('nor if only its second attempt did', async () => {
    const { subject } = await withForwardedWrite();
    await subject.deliver(B, 'MsgApp', append(3, [4, 2], [EMPTY], 5));
    await subject.deliver(A, 'MsgApp', { ...append(4, [5, 3], [EMPTY], 6), ...FENCING }, 400);
    expect(only(subject.sent, 'MsgProp').map(({ term }) => term)).toEqual([2, 0]);
  });

  test('is resent only as the same batch, until a heartbeat confirms it', async () => {
    const { subject, proposal } = await withForwardedWrite();
    const { vote, index } = proposal;
    subject.member.proposalUnsent(proposal);
    const resent = async (fields: Partial<Message>) => {
      await subject.forMs(400);
      return only(await subject.deliver(A, 'MsgHeartbeat', { term: 2, ...fields }), 'MsgProp');
    };
    expect(await resent({ vote: vote + 2n, index })).toMatchObject([{ term: 2, vote, index }]);
    expect(await resent({ vote, index })).toEqual([]);
    expect(await resent({})).toEqual([]);
    expect(proposalsTo(subject, A)).toHaveLength(2);
  });

  test('has a new session after a restart', async () => {
    const { subject, proposal } = await withForwardedWrite();
    await subject.restart();
    await subject.deliver(A, 'MsgHeartbeat', { term: 2, ...FENCING });
    track(subject.member.propose(putRequest('y')));
    expect((await subject.next('MsgProp')).vote).not.toBe(proposal.vote);
  });
});
