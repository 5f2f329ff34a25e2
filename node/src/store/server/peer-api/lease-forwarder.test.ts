import { describe, expect, test } from 'vitest';
import { EtcdError, NO_MEMBER } from '../../../foundation/base/index.ts';
import { FakeClock } from '../../../foundation/base/testing/fake-clock.ts';
import { NotPrimaryError } from '../../lease/index.ts';
import { LeaseTimeToLiveResponse } from '../../../foundation/wire/gen/rpc.ts';
import { LeaseForwarder } from './lease-forwarder.ts';

const TIMEOUT_MS = 7_000;
const THIS = 1n;
const OTHER = 2n;
const PEER = { id: OTHER, name: 'm2', peerUrls: [], clientUrls: [], isLearner: false };
const CALLER = { remoteAddress: '10.0.0.1:4000', onCancel: () => () => {} };

/** A member whose leases and leader responses the test controls. */
function setUp() {
  const clock = new FakeClock();
  const happened: string[] = [];
  const is = {
    leader: THIS as bigint,
    isCertain: false,
    renew: (): number | Promise<number> => 10,
    renewThere: async (): Promise<number> => 20,
  };
  const member = {
    world: { clock },
    requestTimeoutMs: TIMEOUT_MS,
    get isLeader() {
      return is.leader === THIS;
    },
    get leader() {
      return is.leader;
    },
    membership: { get: (id: bigint) => (id === OTHER ? PEER : undefined) },
    onFirstCommit() {},
    linearizableRead: async () => void happened.push('read index'),
    leases: { mustFind: () => ({ sortedKeys: () => happened.slice(-1) }) },
    caughtUp: async () => void happened.push('caught up'),
    timekeeper: {
      renew: async () => is.renew(),
      renewNow: () => (is.isCertain ? 30 : undefined),
      timeLeft: async () => ({ ttl: 5, grantedTtl: 10, keys: ['here'] }),
    },
  };
  const calls = {
    // Like etcd, which does not support batches.
    renewLeases: async () => undefined,
    renewLease: (leader: { id: bigint }, id: bigint) => {
      happened.push(`asked ${leader.id} for ${id}`);
      return is.renewThere();
    },
    leaseTimeToLive: async (_: unknown, id: bigint) =>
      LeaseTimeToLiveResponse.create({ ttl: 6, grantedTtl: 12, id }),
  };
  const leases = new LeaseForwarder(member, calls);
  const told = (result: unknown) => {
    const outcome: { value: unknown } = { value: 'waiting' };
    Promise.resolve(result).then(
      (value) => (outcome.value = value),
      (error: Error) => (outcome.value = error instanceof EtcdError ? error.code : error.name),
    );
    return outcome;
  };
  return { clock, happened, is, leases, told, calls };
}

const failing = (...errors: Error[]) => {
  const left = [...errors];
  return async () => {
    const error = left.shift();
    if (error !== undefined) throw error;
    return 30;
  };
};

describe('on the leader', () => {
  test('requests are served locally, and synchronously if possible', async () => {
    const { happened, is, leases } = setUp();
    expect(await leases.renew(7n)).toBe(10);
    expect(await leases.timeToLive(7n, true, CALLER)).toMatchObject({ ttl: 5, grantedTtl: 10 });
    is.isCertain = true;
    expect(leases.renew(7n)).toBe(30);
    expect(happened).toEqual([]);
  });

  test('a revoked lease fails immediately', async () => {
    const { clock, is, leases, told } = setUp();
    is.renew = () => {
      throw new EtcdError('LeaseNotFound');
    };
    const outcome = told(leases.renew(7n));
    await clock.run(0);
    await clock.run(1);
    expect(outcome.value).toBe('LeaseNotFound');
  });

  test('that fails to confirm its leadership, the renewal is forwarded to its successor', async () => {
    const { clock, happened, is, leases, told } = setUp();
    is.renew = async () => {
      is.leader = OTHER;
      throw new NotPrimaryError();
    };
    const outcome = told(leases.renew(7n));
    await clock.run(100, 50);
    expect(outcome.value).toBe(20);
    expect(happened).toEqual(['asked 2 for 7']);
  });

  test('that is not yet the primary, the renewal is retried', async () => {
    const { clock, is, leases, told } = setUp();
    is.renew = failing(new NotPrimaryError(), new EtcdError('LeaderChanged'));
    const outcome = told(leases.renew(7n));
    await clock.run(49, 49);
    expect(outcome.value).toBe('waiting');
    await clock.run(100, 50);
    expect(outcome.value).toBe(30);
  });
});

describe('on a follower', () => {
  test('requests are forwarded to the leader', async () => {
    const { happened, is, leases } = setUp();
    is.leader = OTHER;
    expect(await leases.renew(7n)).toBe(20);
    expect(happened).toEqual(['asked 2 for 7']);
    // The keys are this member's own, once it has caught up.
    const keys = ['read index'];
    expect(await leases.timeToLive(7n, true, CALLER)).toEqual({ ttl: 6, grantedTtl: 12, keys });
    expect(await leases.timeToLive(7n, false, CALLER)).toEqual({
      ttl: 6,
      grantedTtl: 12,
      keys: [],
    });
  });

  test('an unreachable leader is retried, but LeaseNotFound is not', async () => {
    const { clock, happened, is, leases, told } = setUp();
    is.leader = OTHER;
    is.renewThere = failing(new Error('connection refused'), new EtcdError('LeaseNotFound'));
    const outcome = told(leases.renew(7n));
    await clock.run(100, 50);
    expect(outcome.value).toBe('LeaseNotFound');
    expect(happened).toHaveLength(2);
  });

  test('without a leader, it waits for one until the timeout', async () => {
    const { clock, happened, is, leases, told } = setUp();
    is.leader = NO_MEMBER;
    const found = told(leases.renew(7n));
    await clock.run(500, 50);
    is.leader = OTHER;
    await clock.run(50);
    expect(found.value).toBe(20);
    expect(happened).toHaveLength(1);

    is.leader = NO_MEMBER;
    const lost = told(leases.timeToLive(7n, false, CALLER));
    await clock.run(TIMEOUT_MS - 50, 50);
    expect(lost.value).toBe('waiting');
    await clock.run(100, 50);
    expect(lost.value).toBe('Timeout');
    expect(clock.pendingTimers).toBe(0);
  });

  test('it also waits if the leader’s address is unknown', async () => {
    const { clock, is, leases, told } = setUp();
    is.leader = 9n;
    const outcome = told(leases.renew(7n));
    await clock.run(TIMEOUT_MS + 50, 50);
    expect(outcome.value).toBe('Timeout');
  });
});

test('a flood of TTL queries uses half of the connections to the leader, and times out together', async () => {
  const { clock, is, leases, told, calls } = setUp();
  is.leader = OTHER;
  let sent = 0;
  calls.leaseTimeToLive = () => {
    sent++;
    return new Promise((_, reject) => clock.after(TIMEOUT_MS, () => reject(new Error('silent'))));
  };
  const flood = Array.from({ length: 100 }, () => told(leases.timeToLive(7n, false, CALLER)));
  await clock.run(TIMEOUT_MS + 100, 10);
  await expect.poll(() => flood.every(({ value }) => value === 'Timeout')).toBe(true);
  expect(sent).toBe(32);
});
