import { expect, test } from 'vitest';
import { describeRatios, verdictOf } from './verdict.ts';

test.each([
  [[], 'undecided'],
  [[3], 'undecided'],
  [[1.02, 0.97], 'passed'],
  [[1.2, 1.22], 'failed'],
  [[1.15, 1], 'undecided'],
  [[1.15, 1, 1.01, 0.99], 'passed'],
  [[1.05, 1.2, 1.25, 1.19], 'failed'],
  [[1, 1.2, 1, 1.2, 1, 1.2, 1], 'passed'],
  [[1, 1.2, 1, 1.2, 1, 1.2, 1.2], 'failed'],
  [[NaN, NaN], 'failed'],
])('the ratios %j are %s', (ratios, verdict) => {
  expect(verdictOf(ratios)).toBe(verdict);
});

test('the description has the median and every round', () => {
  expect(describeRatios([1.3, 1.2, 1])).toBe(
    '1.20 × the baseline’s CPU per request (rounds: 1.30, 1.20, 1.00)',
  );
});
