import { expect, test } from 'vitest';
import { voteOn } from './vote.ts';

const DOWN = undefined;
const STATES = [1, 2, 3, DOWN];

/** Every combination of states for this many voters. */
function clusters(voters: number): (number | undefined)[][] {
  if (voters === 0) return [[]];
  return clusters(voters - 1).flatMap((rest) => STATES.map((state) => [state, ...rest]));
}

test.each([1, 2, 3, 4, 5])('of %i voters, a quorum remains whenever one is outvoted', (voters) => {
  for (const states of clusters(voters)) {
    const hashes = states.filter((state) => state !== DOWN);
    const votes = hashes.map((own) => voteOn(own, hashes, voters));
    const agreeing = hashes.filter((_, at) => votes[at] === 'agrees');
    if (!votes.includes('outvoted') && agreeing.length === 0) continue;
    expect(agreeing.length).toBeGreaterThan(voters / 2);
    expect(new Set(agreeing).size).toBe(1);
    expect(votes.filter((vote) => vote === 'outvoted')).toHaveLength(
      hashes.length - agreeing.length,
    );
  }
});

test.each([
  ['a single member', 1, [1], 1, 'agrees'],
  ['two members that differ', 1, [1, 2], 2, 'disputed'],
  ['two of three that differ', 1, [1, 2], 3, 'disputed'],
  ['two of five that agree', 1, [1, 1], 5, 'unknown'],
  ['the odd one of three', 2, [2, 1, 1], 3, 'outvoted'],
  ['a learner that differs from the only voter', 2, [1], 1, 'outvoted'],
  ['a learner that reaches nobody', 2, [], 3, 'unknown'],
])('%s', (_, own, hashes, voters, vote) => {
  expect(voteOn(own, hashes, voters)).toBe(vote);
});
