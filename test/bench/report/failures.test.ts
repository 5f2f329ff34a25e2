import { expect, test } from 'vitest';
import { FAILED, type Figures } from '../lib/statistics.ts';
import { failureCells, failureSection, mainFailures } from './failures.ts';

const GOOD = { failedRequests: 0, slowRequests: 20, eventDelayMs: 300, brokenWatches: 0 };
const etcd = { failedRequests: 9, slowRequests: 600, eventDelayMs: 15_000, brokenWatches: 1 };
const row = (ours: Figures, name = 'failure-all-link') => ({ name, rounds: [{ ours, etcd }] });

test.each([
  [GOOD, '0 / 20', 'met'],
  [{ ...GOOD, failedRequests: 1 }, '1 / 20', 'missed'],
  [{ ...GOOD, eventDelayMs: 2001 }, '0 / 20', 'missed'],
  [{}, '– / –', 'unknown'],
  [FAILED, 'run failed', 'unknown'],
])('%j is shown as %s, and its target is %s', (ours, cell, verdict) => {
  expect(failureCells([row(ours)])[1]?.slice(2, 5)).toEqual([
    cell,
    '9 / 600',
    `0 / 20, ${verdict}`,
  ]);
});

test('the README has only the main rows, and nothing is shown that was not measured', () => {
  expect(mainFailures([row(GOOD)]).join()).toContain('follower cut | 0 / 20 | 9 / 600 |');
  expect(mainFailures([row(GOOD, 'failure-local-link')])).toEqual([]);
  expect(failureSection([row(GOOD, 'put')])).toEqual([]);
});
