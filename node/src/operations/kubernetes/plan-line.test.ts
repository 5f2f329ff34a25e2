import { expect, test } from 'vitest';
import { planIn, planLine } from './plan-line.ts';

const PLAN = { text: 'restore a\n', warnings: [], selection: ['--name', 'a'] };

test('a plan is read from its line, and other lines are ignored', () => {
  expect(planIn(planLine(PLAN))).toEqual(PLAN);
  expect(planIn('downloading a')).toBeUndefined();
});

test('a truncated or incomplete plan is not used', () => {
  const line = JSON.stringify({ plan: { ...PLAN, selection: undefined } });
  expect(planIn(line)).toBeUndefined();
  expect(planIn(planLine(PLAN).slice(0, 20))).toBeUndefined();
});
