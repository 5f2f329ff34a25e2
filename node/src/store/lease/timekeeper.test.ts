import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { FakeClock } from '../../foundation/base/testing/fake-clock.ts';
import { MemoryBackend } from '../storage/mvcc/testing/memory-backend.ts';
import { retireLeases } from './lease-bucket.ts';
import { LeaseTable } from './table.ts';
import { FakeLeader } from './testing/fake-leader.ts';
import { NotPrimaryError } from './timekeeper.ts';

/** A leader with the leases 1 to `count`. */
function setUp({ ttl = 5, count = 1, takesCheckpoints = false } = {}) {
  const clock = new FakeClock();
  const table = new LeaseTable(new MemoryBackend(), { minTtlSeconds: 2 });
  const leader = new FakeLeader(table, clock, takesCheckpoints);
  const { timekeeper } = leader;
  for (let id = 1n; id <= count; id++) table.grant(id, ttl);
  const expiredAfter = (spanMs: number) => {
    clock.advance(spanMs);
    return leader.expired();
  };
  const checkpointsAfter = (spanMs: number) => {
    clock.advance(spanMs);
    void timekeeper.poll();
    return leader.proposals.at(-1)?.leaseCheckpoint?.checkpoints ?? [];
  };
  return { clock, table, leader, timekeeper, expiredAfter, checkpointsAfter };
}

const settled = () => new Promise((resolve) => setImmediate(resolve));
const NOT_FOUND = { code: 'LeaseNotFound' };

describe('expiry', () => {
  test('is counted from the start of the term plus the grace period', async () => {
    const { timekeeper, expiredAfter } = setUp();
    timekeeper.endTerm();
    expect(await expiredAfter(60_000)).toEqual([]);
    timekeeper.startTerm(1000);
    expect(await expiredAfter(5999)).toEqual([]);
    expect(await expiredAfter(1)).toEqual([1n]);
  });

  test('is proposed again after 3 s if the lease still exists', async () => {
    const { leader, expiredAfter } = setUp();
    expect(await expiredAfter(5000)).toEqual([1n]);
    expect(await expiredAfter(2999)).toEqual([]);
    expect(await expiredAfter(1)).toEqual([1n]);
    leader.apply();
    expect(await expiredAfter(10_000)).toEqual([]);
  });

  test('is proposed for at most 500 leases per poll', async () => {
    const { clock, table, leader } = setUp({ count: 1200 });
    clock.advance(5000);
    for (const count of [500, 500, 200, 0]) expect(await leader.expired()).toHaveLength(count);
    leader.apply();
    expect(table.leaseCount).toBe(0);
  });

  test('of inherited leases is spread below the revocation rate', async () => {
    const { leader, timekeeper, expiredAfter } = setUp({ count: 2000 });
    timekeeper.startTerm(0);
    expect(await expiredAfter(4500)).toEqual([]);
    for (const count of [500, 250, 500, 250, 500, 0]) {
      expect(await expiredAfter(500)).toHaveLength(count);
      leader.apply();
    }
  });

  test.each(['was deposed', 'was elected again', 'granted the ID again'])(
    'is dropped if the leader %s while it waited',
    async (event) => {
      const { table, leader, timekeeper, expiredAfter } = setUp();
      leader.confirmLeadership = async () => {
        if (event === 'was elected again') timekeeper.startTerm(0);
        if (event === 'granted the ID again') {
          table.remove(table.mustFind(1n), []);
          table.grant(1n, 5);
        }
        return event !== 'was deposed';
      };
      expect(await expiredAfter(5000)).toEqual([]);
    },
  );

  test('is told apart from a revocation in the journal', () => {
    const { clock, table, timekeeper, leader } = setUp({ count: 3 });
    table.remove(table.mustFind(1n), []);
    clock.advance(5000);
    table.remove(table.mustFind(2n), []);
    timekeeper.endTerm();
    table.remove(table.mustFind(3n), []);
    expect(leader.ends).toEqual(['revoked', 'expired', undefined]);
  });
});

describe('a renewal', () => {
  test('restarts the TTL, and the time left is rounded down', async () => {
    const { clock, timekeeper, expiredAfter } = setUp();
    clock.advance(4000);
    expect(timekeeper.renewNow(1n)).toBe(5);
    expect(await expiredAfter(3500)).toEqual([]);
    expect(await timekeeper.timeLeft(1n, true)).toEqual({ ttl: 1, grantedTtl: 5, keys: [] });
    expect(await expiredAfter(1500)).toEqual([1n]);
    await expect(timekeeper.renew(2n)).rejects.toMatchObject(NOT_FOUND);
  });

  test.each(['has not started its term', 'cannot confirm that it leads'])(
    'is rejected by a member that %s',
    async (state) => {
      const { leader, timekeeper } = setUp();
      if (state === 'has not started its term') timekeeper.endTerm();
      else
        Object.assign(leader, { isConfirmedLeader: false, confirmLeadership: async () => false });
      expect(timekeeper.renewNow(1n)).toBeUndefined();
      await expect(timekeeper.renew(1n)).rejects.toBeInstanceOf(NotPrimaryError);
      await expect(timekeeper.renewForPeer([1n])).rejects.toBeInstanceOf(NotPrimaryError);
    },
  );

  test('waits for a grant that is committed but not applied', async () => {
    const { table, leader, timekeeper } = setUp();
    leader.caughtUp = async () => void table.grant(2n, 9);
    expect(await timekeeper.renew(2n)).toBe(9);
  });

  test('that is late waits for the revocation', async () => {
    const { leader, timekeeper, expiredAfter } = setUp();
    await expiredAfter(5000);
    const late = timekeeper.renew(1n);
    expect(await Promise.race([late, settled()])).toBeUndefined();
    leader.apply();
    await expect(late).rejects.toMatchObject(NOT_FOUND);
  });

  test('that is late is redirected when the term ends, even if the next one starts at once', async () => {
    const { clock, timekeeper } = setUp();
    clock.advance(5000);
    const late = timekeeper.renew(1n);
    await settled();
    timekeeper.startTerm(0);
    await expect(late).rejects.toBeInstanceOf(NotPrimaryError);
  });
});

describe('a checkpoint', () => {
  const options = { ttl: 1000, takesCheckpoints: true };

  test('is taken after five minutes, and a new leader resumes from it', async () => {
    const { leader, timekeeper, checkpointsAfter } = setUp(options);
    expect(checkpointsAfter(299_999)).toEqual([]);
    expect(checkpointsAfter(1)).toEqual([{ id: 1n, remainingTtl: 700 }]);
    leader.proposals.pop();
    expect(checkpointsAfter(0), 'the proposal was lost').toHaveLength(1);
    leader.apply();
    expect(checkpointsAfter(0)).toEqual([]);
    timekeeper.startTerm(0);
    expect(await timekeeper.timeLeft(1n, false)).toMatchObject({ ttl: 700, grantedTtl: 1000 });
  });

  test('reaches each of many leases once, in batches, except one that was renewed', () => {
    const { clock, leader, timekeeper, checkpointsAfter } = setUp({ ...options, count: 2500 });
    clock.advance(300_000);
    timekeeper.renewNow(7n);
    for (const count of [1000, 1000, 499, 0]) {
      expect(checkpointsAfter(0)).toHaveLength(count);
      leader.apply();
    }
  });

  test.each(['is applied', 'is only proposed', 'predates disabling the feature gate'])(
    'that %s is cleared through the log before a renewal',
    async (state) => {
      const takesCheckpoints = state.startsWith('is');
      const { table, leader, timekeeper, checkpointsAfter } = setUp({
        ttl: 1000,
        takesCheckpoints,
      });
      if (state === 'is only proposed') checkpointsAfter(300_000);
      else table.checkpoint(1n, 100);
      const renewal = timekeeper.renew(1n);
      expect(await Promise.race([renewal, settled()])).toBeUndefined();
      leader.apply();
      expect(await renewal).toBe(1000);
      expect([timekeeper.renewNow(1n), timekeeper.totals.renewed]).toEqual([1000, 2]);
      timekeeper.startTerm(0);
      expect(await timekeeper.timeLeft(1n, false)).toMatchObject({ ttl: 1000 });
    },
  );

  test('whose lease expires while it is cleared fails the renewal', async () => {
    const { table, leader, timekeeper, expiredAfter } = setUp(options);
    table.checkpoint(1n, 1);
    const renewal = timekeeper.renew(1n);
    await settled();
    expect(await expiredAfter(1_000_000)).toEqual([1n]);
    leader.apply(1);
    await settled();
    leader.apply();
    await expect(renewal).rejects.toMatchObject(NOT_FOUND);
  });
});

test('a lease lasts for its TTL after each successful renewal, and then expires', async () => {
  const kind = fc.constantFrom('renew', 'wait', 'wait', 'apply', 'elect');
  const steps = fc.array(fc.tuple(kind, fc.nat(3)), { maxLength: 40, size: 'max' });
  await fc.assert(
    fc.property(steps, async (actions) => {
      const { clock, table, leader, timekeeper } = setUp({
        ttl: 900,
        count: 2,
        takesCheckpoints: true,
      });
      const promisedMs = new Map([1n, 2n].map((id) => [id, clock.monotonicMs() + 900_000]));
      for (const [action, amount] of [...actions, ['wait', 9], ['apply', Infinity]] as const) {
        const id = BigInt(1 + (amount & 1));
        const sentMs = clock.monotonicMs();
        if (action === 'renew')
          timekeeper.renew(id).then(
            (ttl) => promisedMs.set(id, sentMs + 1000 * ttl),
            () => {},
          );
        else if (action === 'wait') clock.advance(amount * 110_000);
        else leader.apply(amount);
        if (action === 'elect') {
          for (const lost of leader.proposals.splice(0)) lost.reject(new Error('lost'));
          timekeeper.startTerm(0);
        }
        timekeeper.poll().catch(() => {});
        await settled();
        for (const [one, untilMs] of promisedMs)
          expect(table.lookup(one)?.expiryMs ?? clock.monotonicMs()).toBeGreaterThanOrEqual(
            untilMs,
          );
      }
      expect(table.leaseCount).toBe(0);
    }),
  );
});

test('a retired lease is never renewed, and expires one TTL after the start of the term', async () => {
  const step = fc.constantFrom('now', 'waiting', 'peer', 'unconfirmed');
  const renewal = fc.tuple(step, fc.integer({ min: 0, max: 900 }));
  await fc.assert(
    fc.asyncProperty(fc.array(renewal, { maxLength: 5 }), async (renewals) => {
      const backend = new MemoryBackend();
      const before = new LeaseTable(backend, { minTtlSeconds: 2 });
      before.grant(1n, 5);
      before.checkpoint(1n, 1);
      retireLeases(backend);
      const clock = new FakeClock();
      const endMs = clock.monotonicMs() + 5000;
      const table = new LeaseTable(backend, { minTtlSeconds: 2 });
      const leader = new FakeLeader(table, clock);
      const { timekeeper } = leader;
      for (const [how, afterMs] of renewals) {
        clock.advance(afterMs);
        leader.isConfirmedLeader = how !== 'unconfirmed';
        if (how === 'now') expect(timekeeper.renewNow(1n)).toBeUndefined();
        else if (how === 'peer') expect(await timekeeper.renewForPeer([1n])).toEqual(['missing']);
        else await expect(timekeeper.renew(1n)).rejects.toMatchObject(NOT_FOUND);
      }
      clock.advance(endMs - 1 - clock.monotonicMs());
      expect(await leader.expired()).toEqual([]);
      clock.advance(1);
      expect(await leader.expired()).toEqual([1n]);
      leader.apply();
      table.grant(1n, 5);
      expect(await timekeeper.renew(1n)).toBe(5);
    }),
  );
});
