import { expect, test } from 'vitest';
import { NEW_PRIMARY, NEW_STANDBY, type CopyPosition } from '../standby-state/index.ts';
import { nextStep, requestOf, type Situation, type Step } from './next-step.ts';

const at = (index: number, timeline = '0001-00000000'): CopyPosition => ({
  source: 'east',
  sourceId: 'abc',
  formerMembers: [],
  epoch: 0,
  timeline,
  index,
  contentId: `${timeline}/${index}`,
  completeUntilMs: 0,
  revision: index,
  highestRevision: index,
  isAtEnd: true,
});

const offer = { kind: 'offering', position: at(5), sinceMs: 7 } as const;
const OFFERING: Situation = {
  name: 'm1',
  phase: offer,
  state: NEW_STANDBY,
  request: 'forced',
  qualifies: true,
  chased: undefined,
};
const listing = (candidates: Record<string, CopyPosition>) => ({
  state: { ...NEW_STANDBY, candidates },
});
const STARTING = { phase: { kind: 'starting' } } as const;
const FOLLOWING = { phase: { kind: 'following' } } as const;
const PROPOSE = { kind: 'propose', request: 'forced', offer, isListed: false } as const;
const WITHDRAW = { kind: 'withdraw' } as const;

test.each<[string, Partial<Situation>, Step]>([
  ['prepares first', STARTING, { kind: 'prepare' }],
  ['keeps the data of a primary', { ...STARTING, state: NEW_PRIMARY }, { kind: 'install' }],
  ['installs after a promotion', { state: NEW_PRIMARY }, { kind: 'install' }],
  ['waits while it follows', { ...FOLLOWING, ...listing({ m2: at(5) }) }, { kind: 'wait' }],
  ['withdraws a listed copy that changes', { ...FOLLOWING, ...listing({ m1: at(5) }) }, WITHDRAW],
  ['withdraws without a request', { request: undefined }, WITHDRAW],
  ['withdraws a copy that does not qualify', { qualifies: false }, WITHDRAW],
  ['lists its offer', {}, PROPOSE],
  ['replaces an older listing', listing({ m1: at(4) }), PROPOSE],
  ['lists an offer once', listing({ m1: at(5) }), { ...PROPOSE, isListed: true }],
  ['chases a member that is ahead', listing({ m2: at(6) }), { ...WITHDRAW, chase: at(6) }],
  ['chases a position once', { ...listing({ m2: at(6) }), chased: at(6) }, PROPOSE],
  ['does not chase another timeline', listing({ m2: at(6, '0002-00000000') }), PROPOSE],
])('a member %s', (_, change, step) => {
  expect(nextStep({ ...OFFERING, ...change })).toEqual(step);
});

test.each([
  ['none', {}, undefined],
  ['planned', {}, 'planned'],
  ['detached', {}, 'detached'],
  ['forced', {}, 'forced'],
  ['forced', { usedRequests: ['forced'] }, undefined],
  ['planned', { isPromotingItself: true }, 'forced'],
] as const)('promote: %s in the state %j requests %s', (promote, state, request) => {
  const settings = { promote, discardSuccessor: '', members: {} };
  expect(requestOf({ ...NEW_STANDBY, ...state }, settings)).toBe(request);
});
