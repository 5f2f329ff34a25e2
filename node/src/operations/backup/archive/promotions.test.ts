import { describe, expect, test } from 'vitest';
import type { PromotionMark } from '../../../foundation/base/index.ts';
import { MemoryDestination } from '../testing/memory-destination.ts';
import { Promotions, announce, supersedingOf } from './promotions.ts';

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
const EAST = {
  name: 'east',
  installation: { id: 'e', epoch: 0 },
  clusterId: 'a',
  formerMembers: [],
  promotion: undefined,
};
const RESTORED = { clusterId: 'c', formerMembers: ['a1'] };
const OTHER = { installation: { id: 'x', epoch: 0 }, clusterId: 'c' };

describe.each([
  ['0.10', TO_WEST],
  ['0.11', { ...TO_WEST, installation: 'w', sourceInstallation: 'e' }],
])('an announcement of %s', (_, announced) => {
  test.each([
    ['the source', {}, true],
    ['the source after a restore', RESTORED, true],
    ['the source, installed again from its backups', { ...OTHER, ...RESTORED }, true],
    ['a new cluster with its name', OTHER, false],
    ['a clone with another name', { ...OTHER, ...RESTORED, name: 'test' }, false],
    ['the source after a move back', { ...RESTORED, installation: { id: 'e', epoch: 2 } }, false],
  ])('and %s', (_name, differences, isReplaced) => {
    expect(supersedingOf([announced], { ...EAST, ...differences }) !== undefined).toBe(isReplaced);
  });

  test('does not replace its own cluster, even with equal names and data from before it', () => {
    const promoted = { ...EAST, ...RESTORED, installation: { id: 'w', epoch: 1 } };
    expect(supersedingOf([{ ...announced, cluster: 'east' }], promoted)).toBeUndefined();
  });
});

test('an installation is replaced whatever its name and data have become', () => {
  const announced = { ...TO_WEST, installation: 'w', sourceInstallation: 'e' };
  expect(supersedingOf([announced], { ...EAST, name: 'other', clusterId: 'c' })).toBe(announced);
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
