import { expect, test } from 'vitest';
import { decodeMembership, encodeMembership } from './membership-json.ts';

const RESPONSE = {
  clusterId: 0xc1n,
  generation: 1,
  isConfirmed: true,
  isRemoved: false,
  leader: 0xa1n,
  commitIndex: 7,
  appliedIndex: 6,
  members: [
    { id: 0xa1n, name: 'm', peerUrls: ['http://a:2380'], clientUrls: [], isLearner: false },
  ],
};

test('a response survives a round trip', () => {
  expect(decodeMembership(encodeMembership(RESPONSE))).toEqual(RESPONSE);
});

const changed = (change: (text: string) => string): string => change(encodeMembership(RESPONSE));

test.each([
  ['null', 'not a JSON object'],
  ['{}', 'has no members'],
  [changed((text) => text.replace('"m"', '{"toString":1}')), 'is not a string'],
  [changed((text) => text.replace(':7', ':1e400')), 'is not an integer'],
  [changed((text) => text.replace('"c1"', '{"toString":1}')), 'is not a valid ID'],
  [changed((text) => text.replace('["http://a:2380"]', '[1]')), 'is not a list of strings'],
])('%s is refused', (text, message) => {
  expect(() => decodeMembership(text)).toThrow(message);
});
