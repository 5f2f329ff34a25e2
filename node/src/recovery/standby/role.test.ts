import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import {
  NEW_PRIMARY,
  NEW_STANDBY,
  type CopyPosition,
  type StandbyState,
} from '../../base/index.ts';
import { isForcedDue, promoted, withRequestUsed, type StandbySettings } from './role.ts';

const members = { m1: 'http://m1:2380', m2: 'http://m2:2380', m3: 'http://m3:2380' };
const FORCED: StandbySettings = { promote: 'forced', discardSuccessor: '', members };

const positionAt = (index: number, isAtEnd = false): CopyPosition => ({
  source: 'east',
  sourceId: 'abc',
  formerMembers: [],
  epoch: 0,
  timeline: '0001-00000000',
  index,
  contentId: `${index}`,
  completeUntilMs: 0,
  revision: index,
  highestRevision: index,
  isAtEnd,
});

const decide = (candidates: StandbyState['candidates'], name: string, waitedMs: number) =>
  promoted({ ...NEW_STANDBY, candidates }, FORCED, {
    id: 'a',
    kind: 'forced',
    cluster: 'west',
    installation: 'w',
    discarded: undefined,
    name,
    waitedMs,
  })?.promotion;

test('a promotion starts on equal copies, and passes over no candidate that may be up', async () => {
  const position = fc
    .tuple(fc.integer({ min: 1, max: 3 }), fc.boolean())
    .map((args) => positionAt(...args));
  const name = fc.constantFrom(...Object.keys(members));
  await fc.assert(
    fc.property(
      fc.dictionary(name, position),
      name,
      fc.nat(29_999),
      (candidates, proposer, waitedMs) => {
        const promotion = decide(candidates, proposer, waitedMs);
        if (promotion === undefined) return;
        const furthest = Math.max(...Object.values(candidates).map(({ index }) => index));
        const atFurthest = Object.keys(members).filter(
          (one) => candidates[one]?.index === furthest,
        );
        expect([promotion.position.index, Object.keys(promotion.voters)]).toEqual([
          furthest,
          atFurthest,
        ]);
      },
    ),
  );
});

test('a single member is promoted only if it has read the archive to its end', () => {
  expect(decide({ m1: positionAt(5) }, 'm1', 3_600_000)).toBeUndefined();
  expect(decide({ m1: positionAt(5, true) }, 'm1', 15_000)?.absent).toEqual(['m2', 'm3']);
});

test('a candidate that is ahead and down is passed over, and the plan allows for later writes', () => {
  const candidates = { m1: positionAt(5, true), m2: positionAt(5, true), m3: positionAt(9) };
  const { position, revisionBump } = decide(candidates, 'm1', 30_000)!;
  expect(position).toMatchObject({ index: 5, isAtEnd: false });
  expect(position.revision + revisionBump).toBe(1_000_000_009);
});

test('a forced promotion applies again only after it was unset, and never for an old revision', () => {
  const use = (state: StandbyState, settings: Partial<StandbySettings>) =>
    withRequestUsed(state, { ...FORCED, ...settings }) ?? state;
  const used = use(use(NEW_PRIMARY, { requestId: '3' }), { requestId: '4' });
  expect(isForcedDue(used, { ...FORCED, requestId: '5' })).toBe(false);
  const unset = use(used, { promote: 'none' });
  const isDue = (requestId?: string) => isForcedDue(unset, { ...FORCED, requestId });
  expect([isDue('3'), isDue('4'), isDue('6'), isDue()]).toEqual([false, false, true, true]);
});

test('naming a successor is a new request, and removing the name is not', () => {
  const named = { ...FORCED, discardSuccessor: 'west@1' };
  const refused = withRequestUsed(NEW_STANDBY, FORCED)!;
  expect([isForcedDue(refused, FORCED), isForcedDue(refused, named)]).toEqual([false, true]);
  const used = withRequestUsed(NEW_STANDBY, named)!;
  expect([isForcedDue(used, FORCED), isForcedDue(used, named)]).toEqual([false, false]);
});
