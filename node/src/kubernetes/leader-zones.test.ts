import { expect, test } from 'vitest';
import { leaderZoneRisks } from './leader-zones.ts';

const votersIn = (...zones: string[]) =>
  zones.map((zone, i) => ({ name: `b-${i}`, node: '', zone }));

test('there is no warning without a preference, or if a voter is preferred', () => {
  expect(leaderZoneRisks([], votersIn('a', 'b'))).toEqual([]);
  expect(leaderZoneRisks(['b', 'x'], votersIn('a', 'b'))).toEqual([]);
});

test('a list that matches no voter is reported, with the zones that would match', () => {
  const [risk] = leaderZoneRisks(['x', 'y'], votersIn('b', 'a', 'b'));
  expect(risk?.what).toContain('none is known to run in x or y');
  expect(risk?.advice).toMatch(/zones: a, b$/);
});

test('nodes without a zone are reported', () => {
  expect(leaderZoneRisks(['a'], votersIn('', ''))[0]?.advice).toContain('label the nodes');
});
