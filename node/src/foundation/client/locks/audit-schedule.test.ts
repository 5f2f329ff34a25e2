import { EventEmitter } from 'node:events';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { GrpcStatus, StatusError } from '../../base/errors.ts';
import type { TxnRequest, TxnResponse } from '../../wire/gen/rpc.ts';
import { toBytes } from '../keys.ts';
import { KvClient } from '../kv.ts';
import type { Lease } from '../lease.ts';
import { FakeStore } from '../testing/fake-store.ts';
import type { Caller } from '../transport.ts';
import { op } from '../txn.ts';
import { AuditSchedule } from './audit-schedule.ts';

let schedule: AuditSchedule;
let requests: number;
let isAdmitted: () => boolean;

beforeEach(() => {
  vi.useFakeTimers();
  requests = 0;
  isAdmitted = () => true;
  const unary = async (_method: unknown, request: TxnRequest): Promise<TxnResponse> => {
    if (!isAdmitted()) throw new StatusError(GrpcStatus.ResourceExhausted, 'etcdserver: limit');
    requests++;
    return new FakeStore().txn(request);
  };
  schedule = new AuditSchedule(new KvClient({ unary } as Caller));
});
afterEach(() => vi.useRealTimers());

/** Starts a session that holds one lock. Returns the times of its start and of its checks. */
function hold(ttl: number): number[] {
  const lease = Object.assign(new EventEmitter(), { ttl, signal: new AbortController().signal });
  const timesMs = [performance.now()];
  const check = () => ({
    key: toBytes('key'),
    reads: [op.get('key'), op.get('older')],
    timeoutMs: 1_000,
    checkedMs: timesMs.at(-1)!,
    wasDenied: false,
    onRead: async () => void timesMs.push(performance.now()),
    onDenied() {},
    onFailed() {},
  });
  schedule.add(lease as Lease, { checks: () => [check()], furtherChecks: async () => [] });
  setInterval(() => lease.emit('renewed', ttl), (ttl * 1000) / 3);
  return timesMs;
}

const longestGapMs = (timesMs: number[]): number =>
  Math.max(...[...timesMs.slice(1), performance.now()].map((atMs, i) => atMs - timesMs[i]!));

test.each([0, 7, 10, 33])('100 sessions opened %i ms apart share two requests', async (apartMs) => {
  const sessions: number[][] = [];
  for (let i = 0; i < 100; i++) {
    sessions.push(hold(3));
    await vi.advanceTimersByTimeAsync(apartMs);
  }
  await vi.advanceTimersByTimeAsync(2_000);
  requests = 0;
  await vi.advanceTimersByTimeAsync(10_000);
  expect(requests).toBe(20);
  expect(Math.max(...sessions.map(longestGapMs))).toBeLessThanOrEqual(1_000);
});

test('a session with a long TTL is checked at most twice as often as it would be alone', async () => {
  const [short, long] = [hold(3), hold(60)];
  await vi.advanceTimersByTimeAsync(60_000);
  expect([longestGapMs(short), longestGapMs(long)]).toEqual([1_000, 10_000]);
});

test('a limit that admits one request per round starves no key', async () => {
  const sessions = Array.from({ length: 150 }, () => hold(3));
  isAdmitted = () => requests < performance.now() / 1_000 - sessions[0]![0]! / 1_000;
  await vi.advanceTimersByTimeAsync(10_000);
  expect(Math.max(...sessions.map(longestGapMs))).toBeLessThanOrEqual(3_000);
});
