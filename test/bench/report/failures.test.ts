import { expect, test } from 'vitest';
import { FAILED, type Figures } from '../lib/statistics.ts';
import { failureCells, failureSection } from './failures.ts';

const GOOD = { failedRequests: 0, slowRequests: 20, eventDelayMs: 300, brokenWatches: 0 };
const etcd = { failedRequests: 9, slowRequests: 600, eventDelayMs: 15_000, brokenWatches: 1 };
const row = (ours: Figures, name = 'failure-all-link') => ({ name, rounds: [{ ours, etcd }] });

test.each([
  [GOOD, '0 / 20', '300 ms / 0'],
  [{}, '– / –', '– / –'],
  [FAILED, 'run failed', 'run failed'],
])('%j is shown as %s, and its watch as %s', (ours, cell, watch) => {
  expect(failureCells([row(ours)])[1]?.slice(2, 5)).toEqual([cell, '9 / 600', watch]);
});

test('the text says how many rounds the figures are from', () => {
  const once = row(GOOD);
  const thrice = { ...once, rounds: [...once.rounds, ...once.rounds, ...once.rounds] };
  expect(failureSection([once])[1]).toContain('in a single round');
  expect(failureSection([thrice])[1]).toContain('the median of 3 rounds');
});

test('nothing is shown that was not measured', () => {
  expect(failureSection([row(GOOD, 'put')])).toEqual([]);
});
