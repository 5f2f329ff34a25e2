// Rules that keep a lease from expiring before the time that a leader has promised.
import { describe, expect, test } from 'vitest';
import { encode } from '../../../node/src/foundation/wire/index.ts';
import { InternalRaftRequest } from '../../../node/src/foundation/wire/gen/raft-internal.ts';
import { elect, follower, leader } from './roles.ts';
import { A, append, B, EMPTY, only, track } from './script.ts';
import type { Subject } from './subject.ts';

const ID = 1n;
const leaseGrant = { id: ID, ttl: 2 };
const grant = { data: encode(InternalRaftRequest, InternalRaftRequest.create({ leaseGrant })) };

/** A leader with a lease that it has just renewed, and whose peers have stopped responding. */
async function withLease(): Promise<Subject> {
  const subject = await leader([A]);
  await subject.result(subject.member.propose({ leaseGrant }));
  await subject.result(subject.member.timekeeper.renew(ID));
  subject.following.clear();
  return subject;
}

/** For one heartbeat interval, A responds to the heartbeats that were sent earlier. */
async function respondLate(subject: Subject, delayedHeartbeats: number): Promise<void> {
  const { term, context } = only(subject.sent, 'MsgHeartbeat', A).at(-delayedHeartbeats)!;
  await subject.deliver(A, 'MsgHeartbeatResp', { term, context }, 100);
}

describe('a leader', () => {
  test('renews without a quorum for less than half an election timeout', async () => {
    const subject = await withLease();
    await subject.forMs(200);
    expect(subject.member.timekeeper.renewNow(ID)).toBe(2);
    await subject.forMs(300);
    expect(subject.member.timekeeper.renewNow(ID)).toBeUndefined();
  });

  test('takes no delayed response as proof that it still leads', async () => {
    const subject = await withLease();
    for (let at = 0; at < 10; at++) await subject.deliver(A, 'MsgHeartbeatResp', { term: 2 }, 100);
    const renewal = track(subject.member.timekeeper.renew(ID));
    await subject.deliver(A, 'MsgHeartbeatResp', { term: 2 }, 100);
    expect(renewal.state).toBe('pending');
    await subject.deliver(B, 'MsgApp', append(3, [5, 2], [EMPTY], 6), 300);
    const { entries } = only(subject.sent, 'MsgReadIndex', B).at(-1)!;
    await subject.deliver(B, 'MsgReadIndexResp', { term: 3, index: 6, entries });
    expect(renewal.state).toBe('failed');
  });

  test('counts a confirmation from when it was requested', async () => {
    const subject = await withLease();
    await subject.forMs(500);
    const renewal = track(subject.member.timekeeper.renew(ID));
    const { term, context } = await subject.next('MsgHeartbeat', A);
    await subject.forMs(600);
    await subject.deliver(A, 'MsgHeartbeatResp', { term, context });
    expect(renewal.state).toBe('done');
    expect(subject.member.timekeeper.renewNow(ID)).toBeUndefined();
  });

  test('keeps a lease whose renewal waits longer than its TTL for a confirmation', async () => {
    const subject = await leader([A]);
    await subject.forMs(4_000);
    await subject.result(subject.member.propose({ leaseGrant }));
    subject.following.clear();
    const { timekeeper } = subject.member;
    const renewal = track(timekeeper.renew(ID));
    for (let at = 0; at < 60 && renewal.state === 'pending'; at++) {
      track(timekeeper.poll());
      await respondLate(subject, 40);
    }
    expect(renewal.state).toBe('done');
    expect(subject.stored.lastIndex).toBe(5);
  });

  test('does not count itself as confirmed by its successor', async () => {
    const subject = await leader();
    const confirmation = subject.member.confirmLeadership();
    const sent = await subject.deliver(B, 'MsgApp', append(3, [4, 2], [EMPTY], 5));
    const { entries } = only(sent, 'MsgReadIndex', B)[0]!;
    subject.post(B, 'MsgReadIndexResp', { term: 3, index: 5, entries });
    expect(await subject.result(confirmation)).toBe(false);
  });

  test('keeps no deadline of an earlier term', async () => {
    const subject = await withLease();
    await subject.deliver(B, 'MsgAppResp', { term: 3 }, 2_500);
    const { timekeeper } = (await elect(subject)).member;
    await expect(subject.result(timekeeper.timeLeft(ID, false))).rejects.toThrow('leader changed');
  });

  test('keeps renewing without a wait while renewals are frequent', async () => {
    const subject = await withLease();
    subject.following.add(A);
    for (let at = 0; at < 30; at++) {
      await subject.forMs(100);
      expect(subject.member.timekeeper.renewNow(ID)).toBe(2);
    }
  });

  test('proposes no expiry without a quorum', async () => {
    const subject = await withLease();
    for (let at = 0; at < 25; at++) await subject.deliver(A, 'MsgHeartbeatResp', { term: 2 }, 100);
    track(subject.member.timekeeper.poll());
    await subject.forMs();
    expect(subject.stored.lastIndex).toBe(5);
    subject.following.add(A);
    await subject.forMs(200);
    expect(subject.stored.lastIndex).toBe(6);
  });
});

describe('a new leader', () => {
  test('adds an election timeout, in which its predecessor may still renew', async () => {
    const subject = await follower([grant]);
    subject.following.add(B);
    const { member } = await elect(subject);
    await subject.forMs(2_800);
    await subject.result(member.timekeeper.poll());
    await subject.forMs(300);
    expect(member.leases.lookup(ID)).toBeDefined();
    await subject.result(member.timekeeper.poll());
    await subject.forMs();
    expect(member.leases.lookup(ID)).toBeUndefined();
  });

  test('renews nothing before it has committed in its term', async () => {
    const subject = await follower([grant]);
    await subject.deliver(A, 'MsgHeartbeat', { term: 2, commit: 5 });
    const renewal = track((await elect(subject)).member.timekeeper.renew(ID));
    await subject.forMs();
    await respondLate(subject, 1);
    expect(renewal.state).not.toBe('done');
  });
});
