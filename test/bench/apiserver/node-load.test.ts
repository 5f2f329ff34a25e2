import { afterEach, expect, test, vi } from 'vitest';
import type { Request } from '../../support/api-server.ts';
import { latenciesOf, longestGapMs, NodeLoad, type Write } from './node-load.ts';

afterEach(() => vi.useRealTimers());

const succeeded = (sentMs: number, endedMs: number): Write => ({ sentMs, endedMs });
const failed = (sentMs: number, endedMs: number): Write => ({ sentMs, endedMs, error: 'lost' });

test('500 nodes renew 500 leases and run 20 pods in ten seconds', async () => {
  vi.useFakeTimers();
  const sent: Request[] = [];
  const running = new NodeLoad({ send: async (request) => String(sent.push(request)) }).run(
    500,
    10,
  );
  await vi.runAllTimersAsync();
  expect(await running).toHaveLength(500 + 20 * 6);
  const paths = (part: string): Set<string> =>
    new Set(sent.map(({ path }) => path).filter((path) => path.includes(part)));
  expect([paths('/leases/').size, paths('/status').size]).toEqual([500, 20]);
});

test('a failed write does not end a gap', () => {
  const writes = [succeeded(0, 5), failed(10, 500), succeeded(20, 1005), succeeded(1010, 1015)];
  expect(longestGapMs(writes)).toBe(1000);
});

test('an outage that lasts until the end is a gap, but one straggler is not', () => {
  expect(longestGapMs([succeeded(0, 5), failed(10, 700), failed(20, 905)])).toBe(900);
  expect(longestGapMs([succeeded(0, 7000), succeeded(10, 15), succeeded(20, 25)])).toBe(15);
});

test('latencies are percentiles, and an idle cluster has none', () => {
  const writes = Array.from({ length: 200 }, (_, n) => succeeded(1000, 1200 - n));
  expect(latenciesOf(writes)).toEqual({ p50Ms: 101, p99Ms: 199, maxMs: 200 });
  expect(latenciesOf([])).toEqual({});
});
