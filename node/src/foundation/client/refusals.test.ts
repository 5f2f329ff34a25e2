import { expect, test } from 'vitest';
import { EtcdError, GrpcStatus } from '../base/errors.ts';
import { errorFromStatus } from './errors.ts';
import { newAttempts, wasRefused } from './refusals.ts';

const sent = { attempts: { ...newAttempts(), count: 1 } };
const { ResourceExhausted, Unavailable, DeadlineExceeded } = GrpcStatus;

test.each([
  [ResourceExhausted, 'etcdserver: limit requests-per-second=5 of user "app" is reached', true],
  [ResourceExhausted, 'etcdserver: too many requests', true],
  [ResourceExhausted, 'write rejected: this member is low on memory', true],
  [ResourceExhausted, 'grpc: received message larger than max (3000000 vs. 2097152)', true],
  [ResourceExhausted, 'etcdserver: mvcc: database space exceeded', false],
  [ResourceExhausted, 'grpc: trying to send message larger than max (9 vs. 8)', false],
  [ResourceExhausted, 'Received message larger than max (9 vs 8)', false],
  [Unavailable, 'etcdserver: request timed out', false],
  [Unavailable, 'etcdserver: leader changed', false],
  [DeadlineExceeded, 'context deadline exceeded', false],
])('status %i, %j: %s', (status, text, isRefusal) => {
  expect(wasRefused(errorFromStatus(status, text), sent)).toBe(isRefusal);
});

test('a cancellation is definite only before the call is sent, whatever its reason', () => {
  const signal = AbortSignal.abort(new EtcdError('LeaseNotFound'));
  expect(wasRefused(signal.reason, { attempts: newAttempts(), signal })).toBe(true);
  expect(wasRefused(signal.reason, { ...sent, signal })).toBe(false);
});
