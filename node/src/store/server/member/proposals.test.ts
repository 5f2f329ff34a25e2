import { describe, expect, test } from 'vitest';
import { EtcdError } from '../../../foundation/base/index.ts';
import { FakeClock } from '../../../foundation/base/testing/fake-clock.ts';
import { Entry } from '../../../foundation/wire/gen/raft.ts';
import { RequestIds, Waiter, Waiters } from './proposals.ts';

const wait = (waiters: Waiters, id: bigint) =>
  new Promise((applied, failed) =>
    waiters.open(new Waiter(id, Entry.create(), 1n, { applied, failed })),
  );

describe('request IDs', () => {
  test('never repeat across members that start together or restart', () => {
    const seen = new Set<bigint>();
    const startMs = 1_700_000_000_123;
    const count = 5_000;
    const starts: [bigint, number][] = [
      [0xbdae9bbc11dd390dn, startMs],
      [0x8425f172696c3d59n, startMs],
      [0xbdae9bbc11dd390dn, startMs + 60],
    ];
    for (const [memberId, ms] of starts) {
      const ids = new RequestIds(memberId, ms);
      for (let i = 0; i < count; i++) seen.add(ids.next());
    }
    expect(seen.size).toBe(starts.length * count);
  });

  test('carry the member in the upper 16 bits and fit in a uint64', () => {
    const ids = new RequestIds(0xffff_ffff_ffff_390dn, 2 ** 40 * 3 + 2 ** 40 - 1);
    for (let i = 0; i < 600; i++) {
      const id = ids.next();
      expect(id >> 48n).toBe(0x390dn);
      expect(id < 2n ** 64n).toBe(true);
    }
  });
});

describe('waiters', () => {
  const timeout = () => new EtcdError('Timeout');
  const outcomeOf = (promise: Promise<unknown>) => {
    const told = { value: 'waiting' };
    promise.then(
      () => (told.value = 'applied'),
      (error: EtcdError) => (told.value = error.code),
    );
    return told;
  };

  test('receive only their own result, once', async () => {
    const waiters = new Waiters(new FakeClock(), 1000, timeout);
    const first = wait(waiters, 1n);
    const second = outcomeOf(wait(waiters, 2n));
    waiters.resolve(1n, {});
    waiters.resolve(1n, {});
    waiters.resolve(9n, {});
    expect(await first).toEqual({});
    expect(second.value).toBe('waiting');
    expect(waiters.size).toBe(1);
  });

  test('time out in arrival order, each after the full timeout', async () => {
    const clock = new FakeClock();
    const waiters = new Waiters(clock, 1000, timeout);
    const first = outcomeOf(wait(waiters, 1n));
    waiters.get(1n)!.term = 4;
    await clock.run(400);
    const second = outcomeOf(wait(waiters, 2n));
    waiters.get(2n)!.term = 4;
    await clock.run(599);
    expect([first.value, second.value]).toEqual(['waiting', 'waiting']);
    await clock.run(1);
    expect([first.value, second.value]).toEqual(['Timeout', 'waiting']);
    await clock.run(400);
    expect(second.value).toBe('Timeout');
    expect(waiters.size).toBe(0);
    expect(waiters.failed).toBe(2);
    expect(clock.pendingTimers).toBe(0);
  });

  test('fail when the leader that had their request is replaced', async () => {
    const waiters = new Waiters(new FakeClock(), 1000, timeout);
    const outcomes = [1n, 2n, 3n].map((id) => outcomeOf(wait(waiters, id)));
    waiters.get(1n)!.term = 4;
    waiters.get(2n)!.term = 5;
    waiters.failBeforeTerm(5);
    await Promise.resolve();
    // The third has not been proposed yet.
    expect(outcomes.map((one) => one.value)).toEqual([
      'TimeoutDueToLeaderFail',
      'waiting',
      'waiting',
    ]);
    expect(waiters.failed).toBe(1);
  });

  test('fail when the member stops', async () => {
    const clock = new FakeClock();
    const waiters = new Waiters(clock, 1000, timeout);
    const outcome = outcomeOf(wait(waiters, 1n));
    waiters.stop();
    await Promise.resolve();
    expect(outcome.value).toBe('Stopped');
    expect(clock.pendingTimers).toBe(0);
  });
});
