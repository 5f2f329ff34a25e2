import { expect, test } from 'vitest';
import { leaderZoneRisks } from './leader-zones.ts';

const votersIn = (...zones: string[]) =>
  zones.map((zone, i) => ({ name: `b-${i}`, node: `n${i}`, zone }));

test('there is no warning without a preference, or if a voter is preferred', () => {
  expect(leaderZoneRisks([], votersIn('a', 'b'), 'db')).toEqual([]);
  expect(leaderZoneRisks(['b', 'x'], votersIn('a', 'b'), 'db')).toEqual([]);
});

test('a list that matches no voter is reported, with the zones that would match', () => {
  const [risk] = leaderZoneRisks(['x', 'y'], votersIn('b', 'a', 'b'), 'db');
  expect(risk?.what).toContain('none is known to run in x or y');
  expect(risk?.advice).toMatch(/^if x or y is drained or down, keep the setting.*zones: a, b$/);
});

test.for([
  ['', ''],
  ['b', ''],
])('new node labels need a change of the Service to take effect: %j', (zones) => {
  const [risk] = leaderZoneRisks(['a'], votersIn(...zones), 'db');
  expect(risk?.advice).toMatch(/n1\) with .*kubectl -n db annotate service b-headless --overwrite/);
});

test.for([{ node: '' }, { node: 'n2', isStarting: true }])(
  'the setting is not blamed while a member is drained or starting: %j',
  (pod) => {
    const voters = [...votersIn('b', 'c'), { name: 'b-2', zone: '', ...pod }];
    expect(leaderZoneRisks(['a'], voters, 'db')).toMatchObject([
      { severity: 'note', advice: expect.stringMatching(/^keep the setting.* b-2 /) },
    ]);
  },
);
