import { expect, test } from 'vitest';
import { NO_MEMBER, type CallContext, type MemberId } from '../../../foundation/base/index.ts';
import { FakeCall } from '../../api/testing/fake-call.ts';
import { learnerGuard } from './learner-guard.ts';

function refusal(path: string, isLocalLearner: boolean, leader: MemberId, headers = {}) {
  const call: CallContext = Object.create(new FakeCall(headers), { path: { value: path } });
  return learnerGuard({ membership: { isLocalLearner }, isLeaderless: leader === NO_MEMBER })(call)
    ?.code;
}

test('a learner serves only a few methods and fails load balancer health checks', () => {
  const paths = [
    '/etcdserverpb.KV/Range',
    '/etcdserverpb.Maintenance/Status',
    '/etcdserverpb.KV/Put',
    '/grpc.health.v1.Health/Check',
    '/grpc.health.v1.Health/Watch',
  ];
  const refused = 'NotSupportedForLearner';
  expect(paths.map((path) => refusal(path, true, 1n))).toEqual([
    undefined,
    undefined,
    refused,
    refused,
    refused,
  ]);
  for (const path of paths) expect(refusal(path, false, 1n)).toBeUndefined();
});

test('without a leader, only calls that require one are rejected', () => {
  const path = '/etcdserverpb.KV/Range';
  expect(refusal(path, false, NO_MEMBER, { hasleader: 'true' })).toBe('NoLeader');
  expect(refusal(path, false, NO_MEMBER)).toBeUndefined();
});
