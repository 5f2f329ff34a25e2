// v3lock and v3election with several concurrent clients.
import { describe, expect, test } from 'vitest';
import {
  EtcdError,
  GrpcStatus,
  StatusError,
  textFromUtf8,
  utf8FromText,
} from '../../foundation/base/index.ts';
import type {
  CampaignRequest,
  CampaignResponse,
  LeaderKey,
  LeaderRequest,
  LeaderResponse,
} from '../../foundation/wire/gen/v3election.ts';
import type { LockRequest, LockResponse } from '../../foundation/wire/gen/v3lock.ts';
import { electionService } from './election.ts';
import { lockService } from './lock.ts';
import { FakeCall, callServerStream, callUnary, settle, statusOf } from './testing/fake-call.ts';
import { isNotConnected } from '../../foundation/base/resend.ts';
import { FakeMember } from './testing/fake-member.ts';

const text = (bytes: Uint8Array | undefined): string => textFromUtf8(bytes!) ?? '?';
const name = utf8FromText('job');

/** @param beforeRead runs in each linearizable read */
async function setUp(leases: readonly bigint[], beforeRead = async () => {}) {
  const member = await FakeMember.start();
  for (const id of leases) member.leaseTable.grant(id, 100);
  const api = { ...member.api, linearizableRead: beforeRead };
  const locks = lockService(api, member.streaming);
  const elections = electionService(api, member.streaming);
  return {
    member,
    lock: (lease: bigint, call = new FakeCall()) =>
      callUnary<LockRequest, LockResponse>(locks, 'Lock', { name, lease }, call),
    unlock: (key: Uint8Array) => callUnary(locks, 'Unlock', { key }),
    campaign: (lease: bigint, value: string, call = new FakeCall()) => {
      const request = { name, lease, value: utf8FromText(value) };
      return callUnary<CampaignRequest, CampaignResponse>(elections, 'Campaign', request, call);
    },
    proclaim: (leader: LeaderKey | undefined, value: string) =>
      callUnary(elections, 'Proclaim', { leader, value: utf8FromText(value) }),
    resign: (leader: LeaderKey | undefined) => callUnary(elections, 'Resign', { leader }),
    leader: () => callUnary<LeaderRequest, LeaderResponse>(elections, 'Leader', { name }),
    observe: () => callServerStream<LeaderRequest, LeaderResponse>(elections, 'Observe', { name }),
  };
}

describe.each([
  new EtcdError('InvalidAuthToken'),
  new EtcdError('AuthOldRevision'),
  new EtcdError('UserEmpty'),
  new EtcdError('Canceled'),
  new StatusError(GrpcStatus.DeadlineExceeded, 'context deadline exceeded'),
  new StatusError(GrpcStatus.Unavailable, 'there is no connection available'),
])('an error after which clients resend a call: $message', (error) => {
  async function setUpWaiting() {
    const recipes = await setUp([0xan, 0xbn], () => Promise.reject(error));
    await recipes.lock(0xan);
    return recipes;
  }

  test('is not passed on after a lease was granted for the call', async () => {
    const { lock, campaign } = await setUpWaiting();
    const cause = isNotConnected(error) ? 'server stopped' : error.message;
    const expected = new RegExp(`^Unknown: .* lease [0-9a-f]+ .*: .*${cause}`);
    expect(await lock(0n).catch(statusOf)).toMatch(expected);
    expect(await campaign(0n, 'v').catch(statusOf)).toMatch(expected);
  });

  test('is passed on when the client has its own lease, which makes the call idempotent', async () => {
    const { lock, campaign } = await setUpWaiting();
    // The call has queued a key, so it must not report that nothing was executed.
    const { message } = isNotConnected(error) ? new EtcdError('Stopped') : error;
    await expect(lock(0xbn)).rejects.toMatchObject({ message });
    await expect(campaign(0xbn, 'v')).rejects.toMatchObject({ message });
  });
});

describe('lock', () => {
  test('is granted in request order', async () => {
    const { lock, unlock } = await setUp([0xan, 0xbn, 0xcn]);
    const held: string[] = [];
    const first = await lock(0xan);
    expect(text(first.key)).toBe('job/a');
    const others = [0xbn, 0xcn].map(async (lease) => {
      const { key } = await lock(lease);
      held.push(text(key));
      return key;
    });
    await settle();
    expect(held).toEqual([]);
    await unlock(first.key);
    await unlock((await others[0])!);
    await others[1];
    expect(held).toEqual(['job/b', 'job/c']);
  });

  test('is granted immediately to the lease that already holds it', async () => {
    const { lock } = await setUp([0xan]);
    await lock(0xan);
    expect(text((await lock(0xan)).key)).toBe('job/a');
  });

  test('passes on when the holder’s lease ends, and fails a waiter whose own lease ends', async () => {
    const { member, lock } = await setUp([0xan, 0xbn, 0xcn]);
    await lock(0xan);
    const expired = lock(0xbn).catch(statusOf);
    const waiting = lock(0xcn);
    await settle();
    await member.api.propose({ leaseRevoke: { id: 0xbn } });
    await member.api.propose({ leaseRevoke: { id: 0xan } });
    expect(await expired).toBe('Unknown: mutex: session is expired');
    expect(text((await waiting).key)).toBe('job/c');
  });

  test('is not granted to a waiter whose key was deleted and queued again', async () => {
    const { lock, unlock } = await setUp([0xan, 0xbn, 0xcn]);
    const first = await lock(0xan);
    const stale = lock(0xbn).catch(statusOf);
    const next = lock(0xcn);
    await settle();
    await unlock(utf8FromText('job/b'));
    const again = lock(0xbn);
    await settle();
    await unlock(first.key);
    expect(await stale).toBe('Unknown: mutex: session is expired');
    await unlock((await next).key);
    expect(text((await again).key)).toBe('job/b');
  });

  test('a waiter that cancels leaves the queue', async () => {
    const { member, lock } = await setUp([0xan, 0xbn]);
    await lock(0xan);
    const call = new FakeCall();
    const waiting = lock(0xbn, call).catch(statusOf);
    await settle();
    expect(member.store.range(utf8FromText('job/b'), undefined).count).toBe(1);
    call.cancel();
    expect(await waiting).toBe('Canceled: etcdserver: request canceled');
    expect(member.store.range(utf8FromText('job/b'), undefined).count).toBe(0);
    expect(member.hub.watcherCount).toBe(0);
    expect(call.listeners).toBe(0);
  });

  // A waiter reads once before it waits, and once when its turn has come.
  test.each([1, 2])('a waiter that cancels during read %i leaves the queue', async (last) => {
    const call = new FakeCall();
    let reads = 0;
    const { member, lock, unlock } = await setUp([0xan, 0xbn], async () => {
      if (++reads === last) call.cancel();
    });
    const { key } = await lock(0xan);
    const waiting = lock(0xbn, call).catch(statusOf);
    await settle();
    await unlock(key);
    expect(await waiting).toBe('Canceled: etcdserver: request canceled');
    expect(member.store.range(utf8FromText('job/b'), undefined).count).toBe(0);
  });

  test('is shared with clients that queue through the KV API, with one watch for all waiters', async () => {
    const { member, lock, unlock } = await setUp([0xan, 0xbn]);
    await member.put('job/z', '');
    const held: string[] = [];
    const take = async (lease: bigint) => held.push(text((await lock(lease)).key));
    void take(0xan);
    await settle();
    await member.put('job/y', '');
    void take(0xbn);
    await settle();
    expect(member.hub.watcherCount).toBe(1);
    await member.delete('job/z');
    await settle();
    await unlock(utf8FromText('job/a'));
    await settle();
    expect(held).toEqual(['job/a']);
    await member.delete('job/y');
    await settle();
    expect(held).toEqual(['job/a', 'job/b']);
    expect([member.hub.watcherCount, member.hub.streamCount]).toEqual([0, 0]);
  });

  test('with an empty key is rejected', async () => {
    const { unlock } = await setUp([]);
    const response = await unlock(new Uint8Array(0)).catch(statusOf);
    expect(response).toBe('Unknown: etcdserver: key is not provided');
  });

  test('without a lease gets a 60 s lease, and fails with an unknown one', async () => {
    const { member, lock } = await setUp([]);
    const { key } = await lock(0n);
    const [lease] = member.leaseTable.values();
    expect(text(key)).toBe(`job/${lease!.id.toString(16)}`);
    expect(lease!.ttlSeconds).toBe(60);
    expect(await lock(0x77n).catch(statusOf)).toBe(
      'Unknown: etcdserver: requested lease not found',
    );
  });
});

describe('election', () => {
  test('a leader proclaims and resigns, and the next candidate takes over', async () => {
    const { campaign, proclaim, resign, leader } = await setUp([0xan, 0xbn]);
    await expect(leader()).rejects.toThrow('election: no leader');
    const first = await campaign(0xan, 'one');
    expect(first.leader).toMatchObject({ rev: 2, lease: 0xan });
    const second = campaign(0xbn, 'two');
    await settle();
    expect(text((await leader()).kv?.value)).toBe('one');
    await proclaim(first.leader, 'one, again');
    expect(text((await leader()).kv?.value)).toBe('one, again');
    await resign(first.leader);
    expect(text((await second).leader?.key)).toBe('job/b');
    expect(text((await leader()).kv?.value)).toBe('two');
    await expect(proclaim(first.leader, 'x')).rejects.toThrow('election: not leader');
    await resign(first.leader);
    expect(text((await leader()).kv?.value)).toBe('two');
  });

  test('campaigning again changes the value and keeps the position', async () => {
    const { campaign, leader } = await setUp([0xan]);
    const first = await campaign(0xan, 'one');
    const again = await campaign(0xan, 'two');
    expect(again.leader?.rev).toBe(first.leader?.rev);
    expect(text((await leader()).kv?.value)).toBe('two');
  });

  test('a candidate that cancels leaves the queue', async () => {
    const { member, campaign } = await setUp([0xan, 0xbn]);
    await campaign(0xan, 'one');
    const call = new FakeCall();
    const waiting = campaign(0xbn, 'two', call).catch(statusOf);
    await settle();
    call.cancel();
    expect(await waiting).toBe('Canceled: etcdserver: request canceled');
    expect(member.store.range(utf8FromText('job/b'), undefined).count).toBe(0);
  });

  test('a candidate that cancels just as it is elected leaves the queue', async () => {
    const call = new FakeCall();
    let reads = 0;
    // The first candidate reads once. The second reads twice: one read finds the first, and the
    // next finds no one.
    const { member, campaign, resign } = await setUp([0xan, 0xbn], async () => {
      if (++reads === 3) call.cancel();
    });
    const { leader } = await campaign(0xan, 'one');
    const waiting = campaign(0xbn, 'two', call).catch(statusOf);
    await settle();
    await resign(leader);
    expect(await waiting).toBe('Canceled: etcdserver: request canceled');
    expect(member.store.range(utf8FromText('job/b'), undefined).count).toBe(0);
  });

  test('a proclamation without a lease gets a 60 s lease', async () => {
    const { member, proclaim } = await setUp([]);
    await member.put('job/leader', 'one');
    const key = utf8FromText('job/leader');
    await proclaim({ name, key, rev: 2, lease: 0n }, 'two');
    const [lease] = member.leaseTable.values();
    expect(lease).toMatchObject({ ttlSeconds: 60 });
    expect(member.store.range(key, undefined).kvs[0]).toMatchObject({ lease: lease!.id });
  });

  test('a leader without a key is rejected', async () => {
    const { member, proclaim, resign } = await setUp([]);
    const nobody = { name, key: new Uint8Array(0), rev: 0, lease: 0n };
    const refusal = 'Unknown: etcdserver: key is not provided';
    expect(await proclaim(nobody, 'x').catch(statusOf)).toBe(refusal);
    expect(await resign(nobody).catch(statusOf)).toBe(refusal);
    expect(member.store.revision).toBe(1);
  });

  test('a request without a leader is rejected', async () => {
    const { proclaim, resign } = await setUp([]);
    const message = '"leader" field must be provided';
    await expect(proclaim(undefined, 'x')).rejects.toThrow(message);
    await expect(resign(undefined)).rejects.toThrow(message);
  });

  test('an observer receives each leader and its proclamations', async () => {
    const { member, campaign, proclaim, resign, observe } = await setUp([0xan, 0xbn]);
    const { call, responses, ended } = observe();
    await settle();
    const first = await campaign(0xan, 'one');
    await settle();
    await proclaim(first.leader, 'one, again');
    const second = campaign(0xbn, 'two');
    await settle();
    await resign(first.leader);
    await second;
    await settle();
    expect(
      responses.received.map(({ header, kv }) => `${header?.revision} ${text(kv?.value)}`),
    ).toEqual(['2 one', '3 one, again', '5 two']);
    call.cancel();
    expect(await ended).toBe('OK');
    expect(member.hub.watcherCount).toBe(0);
  });
});
