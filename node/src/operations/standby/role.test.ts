import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import {
  NEW_PRIMARY,
  NEW_STANDBY,
  type CopyPosition,
  type StandbyState,
} from '../standby-state/index.ts';
import {
  comparePositions,
  isForcedDue,
  promoted,
  withCandidate,
  withRequestUsed,
  type Proposal,
  type StandbySettings,
} from './role.ts';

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

const PROPOSAL: Proposal = {
  id: 'a',
  kind: 'forced',
  cluster: 'west',
  installation: 'w',
  discarded: undefined,
  name: 'm1',
  waitedMs: 0,
};
const SUCCESSOR = {
  name: 'east',
  reference: 'east@3',
  installation: 'e',
  epoch: 3,
  isPromoted: true,
};
const LEVEL = { m1: positionAt(5), m2: positionAt(5), m3: positionAt(5) };

const promote = (state: Partial<StandbyState>, proposal: Partial<Proposal> = {}) =>
  promoted({ ...NEW_STANDBY, candidates: LEVEL, ...state }, FORCED, { ...PROPOSAL, ...proposal });

const decide = (candidates: StandbyState['candidates'], name: string, waitedMs: number) =>
  promote({ candidates }, { name, waitedMs })?.promotion;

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

test('a request is due only while it is set, and is recorded once', () => {
  const settings = { ...FORCED, requestId: '3' };
  expect(isForcedDue(NEW_STANDBY, { ...settings, promote: 'planned' })).toBe(false);
  expect(withRequestUsed(withRequestUsed(NEW_STANDBY, settings)!, settings)).toBeUndefined();
});

test.each([
  ['all members are level', LEVEL, 0],
  ['one is behind', { ...LEVEL, m3: positionAt(4) }, 1_500],
  ['a majority has everything', { m1: positionAt(5, true), m2: positionAt(5) }, 3_000],
  ['a majority may lack something', { m1: positionAt(5), m2: positionAt(5) }, 15_000],
  ['a minority has everything', { m1: positionAt(5, true) }, 15_000],
])('the wait for other members if %s', (_, candidates, graceMs) => {
  expect(decide(candidates, 'm1', graceMs - 1)).toBeUndefined();
  expect(decide(candidates, 'm1', graceMs)).toBeDefined();
});

test('only a configured member of a standby proposes', () => {
  expect(promote({ role: 'primary' })).toBeUndefined();
  expect(decide({ ...LEVEL, m4: positionAt(5) }, 'm4', 60_000)).toBeUndefined();
});

test('a planned promotion does not wait for a candidate that is ahead', () => {
  const candidates = { ...LEVEL, m3: positionAt(6) };
  expect(promote({ candidates }, { waitedMs: 1_500 })).toBeUndefined();
  expect(promote({ candidates }, { waitedMs: 1_500, kind: 'planned' })).toBeDefined();
});

test.each<[string, Partial<StandbyState>, Partial<Proposal>, epoch: number, bumps: number]>([
  ['a forced promotion', {}, {}, 1, 1],
  ['a planned one', {}, { kind: 'planned' }, 1, 0],
  ['a rehearsal', {}, { kind: 'detached' }, 0, 1],
  ['an undone step-down', { isPromotingItself: true }, {}, 2, 2],
  ['a discarded successor', {}, { discarded: SUCCESSOR }, 4, 2],
])('the epoch and the revision after %s', (_, state, proposal, epoch, bumps) => {
  const primary = promote(state, proposal);
  expect(primary?.promotion).toMatchObject({ epoch, revisionBump: bumps * 1_000_000_000 });
  expect(primary?.isStartCheckWaived === true).toBe(proposal.kind !== 'detached');
});

test('a member sets and withdraws only its own candidacy', () => {
  const state = { ...NEW_STANDBY, candidates: LEVEL };
  const m2 = positionAt(6);
  expect(withCandidate(state, 'm2', m2).candidates).toEqual({ ...LEVEL, m2 });
  expect(Object.keys(withCandidate(state, 'm2', undefined).candidates)).toEqual(['m1', 'm3']);
});

test('copies are ordered by epoch, timeline and index, unless their content is the same', () => {
  const ordered = [
    positionAt(9),
    { ...positionAt(8), timeline: '0002-00000000' },
    { ...positionAt(7), epoch: 1 },
  ];
  expect(ordered.toReversed().sort(comparePositions)).toEqual(ordered);
  expect(comparePositions(positionAt(5), { ...positionAt(5), index: 6 })).toBe(0);
});
