import { expect, test } from 'vitest';
import { placementRisks, toleratedFailures, zonesOf } from './failure-domains.ts';

/** One character per member for its node, and one for its zone. `-` is none. */
const placed = (nodes: string, zones = '') =>
  nodes.split('').map((node, i) => ({
    name: `m${i}`,
    node: node.replace('-', ''),
    zone: (zones[i] ?? '').replace('-', ''),
  }));

test.each(['a', 'ab', 'abc', 'aabbc', 'a--', '---'])('no warning for nodes %s', (nodes) => {
  expect(placementRisks(placed(nodes))).toEqual([]);
});

test.each([
  ['aaa', '', 'warning', 'node a runs 3 of 3 members'],
  ['abb', '', 'warning', 'node b runs 2 of 3 members (m1, m2)'],
  ['aabc', '', 'warning', 'node a runs 2 of 4 members'],
  ['abbcb', '', 'warning', 'node b runs 3 of 5 members'],
  ['abc', '112', 'warning', 'zone 1 runs 2 of 3 members (m0, m1)'],
  ['abcde', '12223', 'warning', 'zone 2 runs 3 of 5 members'],
  ['abc', '111', 'note', 'zone 1 runs 3 of 3 members'],
])('nodes %s in zones %s lose quorum with one failure', (nodes, zones, severity, text) => {
  expect(placementRisks(placed(nodes, zones))).toMatchObject([
    { severity, what: expect.stringContaining(text) },
  ]);
});

test.each([
  ['abc', '123', 'node or zone'],
  ['abcde', '11223', 'node or zone'],
  ['abc', '112', 'node'],
  ['abc', '12-', 'node'],
  ['abc', '', 'node'],
])('nodes %s in zones %s tolerate the loss of a %s', (nodes, zones, domains) => {
  expect(toleratedFailures(placed(nodes, zones))).toContain(`no single ${domains} runs`);
});

test.each([
  ['a', '1'],
  ['ab', '12'],
  ['aab', '112'],
  ['ab-', '12-'],
])('nothing is promised for nodes %s in zones %s', (nodes, zones) => {
  expect(toleratedFailures(placed(nodes, zones))).toBeUndefined();
});

test('zones come from the EndpointSlices', () => {
  const endpoints = [{ targetRef: { name: 'm0' }, zone: 'a' }, { targetRef: { name: 'm1' } }, {}];
  const slices = [
    { metadata: {}, endpoints },
    { metadata: {}, endpoints: null },
  ];
  expect([...zonesOf(slices)]).toEqual([['m0', 'a']]);
});
