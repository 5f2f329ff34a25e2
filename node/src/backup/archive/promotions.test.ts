import { expect, test } from 'vitest';
import type { PromotionMark } from '../../base/index.ts';
import { MemoryDestination } from '../testing/memory-destination.ts';
import { Promotions, announce, supersedingOf, type Lineal } from './promotions.ts';

const TO_WEST: PromotionMark = {
  id: '0123456789abcdef',
  epoch: 1,
  kind: 'forced',
  cluster: 'west',
  clusterId: 'b',
  source: 'east',
  sourceId: 'a',
  formerMembers: ['a1'],
};
const EAST: Lineal = { name: 'east', clusterId: 'a', formerMembers: [], epoch: 0 };

test.each([
  ['the source', {}, true],
  ['a restore of the source', { clusterId: 'c', formerMembers: ['a1'] }, true],
  ['a new cluster with its name', { clusterId: 'c' }, false],
  ['a clone with another name', { name: 'test', clusterId: 'c', formerMembers: ['a1'] }, false],
  ['the source after a move back', { clusterId: 'c', formerMembers: ['a1'], epoch: 2 }, false],
])('a promotion and %s', (_, differences, isReplaced) => {
  expect(supersedingOf([TO_WEST], { ...EAST, ...differences }) !== undefined).toBe(isReplaced);
});

test('a cluster with the name of its source is not replaced by its own promotion', () => {
  const promoted = { name: 'east', clusterId: 'b', formerMembers: ['a1'], epoch: 1 };
  expect(supersedingOf([{ ...TO_WEST, cluster: 'east' }], promoted)).toBeUndefined();
});

test('only the last promotion applies, also on immutable storage', async () => {
  const destination = new MemoryDestination();
  destination.lockMs = 3_600_000;
  const back = { ...TO_WEST, epoch: 10, cluster: 'east', source: 'west', sourceId: 'b' };
  for (const one of [back, TO_WEST, back]) await announce(destination, one);
  const found = await new Promotions().list(destination);
  expect(found).toEqual([TO_WEST, back]);
  expect(supersedingOf(found, EAST)).toBeUndefined();
});

test('an announcement that cannot be read is an error', async () => {
  const destination = new MemoryDestination();
  await destination.put('promotion-000001-0123456789abcdef.json', Buffer.from('{}'));
  await expect(new Promotions().list(destination)).rejects.toThrow(
    'not a valid record of a promotion',
  );
});
