import { expect, test } from 'vitest';
import { FakeClock } from '../../../foundation/base/testing/fake-clock.ts';
import { InternalRaftRequest } from '../../../foundation/wire/gen/raft-internal.ts';
import { LeaseRevokeRequest, PutRequest } from '../../../foundation/wire/gen/rpc.ts';
import { ApplyTimes, operationOf } from './apply-times.ts';

test('operations have etcd’s names', () => {
  const put = InternalRaftRequest.create({ put: PutRequest.create() });
  const leaseRevoke = InternalRaftRequest.create({ leaseRevoke: LeaseRevokeRequest.create() });
  expect([put, leaseRevoke].map(operationOf)).toEqual(['Put', 'LeaseRevoke']);
});

test('consecutive entries of one kind share their time, excluding other entries', () => {
  const clock = new FakeClock();
  const times = new ApplyTimes(clock);
  const apply = (operation: string, tookMs: number, isSuccess = true): void => {
    times.next(operation);
    clock.advance(tookMs);
    times.applied(isSuccess);
  };
  for (let batch = 0; batch < 2; batch++) {
    times.begin(clock.monotonicMs());
    apply('Put', 1);
    apply('Put', 3);
    times.next('ConfChange');
    clock.advance(1000);
    apply('Txn', 10);
    apply('Txn', 30, false);
    times.end(clock.monotonicMs());
    clock.advance(5000);
  }
  const seen = [...times.byOperation].map(([operation, { succeeded, failed }]) => {
    const count = (counts: Float64Array): number => counts.reduce((sum, one) => sum + one, 0);
    return [operation, count(succeeded.counts), succeeded.sum, count(failed.counts), failed.sum];
  });
  expect(seen).toEqual([
    ['Put', 4, expect.closeTo(0.008), 0, 0],
    ['Txn', 2, expect.closeTo(0.04), 2, expect.closeTo(0.04)],
  ]);
});
