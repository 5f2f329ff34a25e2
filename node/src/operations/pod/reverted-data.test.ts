import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { decideOnOlderData } from './reverted-data.ts';
import type { PeerState } from './situation.ts';
import { EMPTY, HOLDING, SILENT, codeOf, data, record, situation } from './testing/situations.ts';

const olderAt = (index: number, isLearner = false): PeerState => ({
  kind: 'holding',
  older: { term: 1, index, isLearner },
});

/** The decision of each pod that has older data. */
function decisions(states: PeerState[], voters = states.length, more = {}): string[] {
  const pods = states.map((state, ordinal) => ({ name: `b-${ordinal}`, state }));
  return pods.flatMap(({ state }, ordinal) => {
    if (state.kind !== 'holding' || state.older === undefined) return [];
    const peers = pods.toSpliced(ordinal, 1);
    const known = { ordinal, peers, replicas: pods.length, record: record(), disk: data() };
    const older = { log: state.older, ownVoters: voters, progress: { index: 100, voters } };
    return [codeOf(decideOnOlderData(situation({ ...known, waitedMs: 0, ...more }), older))];
  });
}

const WAIT = 'wait WaitingForNewerData';

test('the newest voter requests the recovery, and the first on a tie', () => {
  expect(decisions([olderAt(5), olderAt(7), olderAt(7)])).toEqual([WAIT, 'request-recovery', WAIT]);
  expect(decisions([olderAt(5), olderAt(6), olderAt(9, true)])).toEqual([
    WAIT,
    'request-recovery',
    WAIT,
  ]);
  expect(decisions([olderAt(5)])).toEqual(['request-recovery']);
});

test('a StatefulSet that was scaled down may have newer volumes', () => {
  expect(decisions([olderAt(5), olderAt(5)], 3)).toEqual([WAIT, WAIT]);
});

test('the only volume that is left starts, for a recovery or a restore', () => {
  expect(decisions([olderAt(5), EMPTY, EMPTY])).toEqual(['resume']);
});

test('a long wait needs a person', () => {
  expect(decisions([olderAt(5), SILENT, EMPTY], 3, { waitedMs: 60_000 })).toEqual([
    'refuse OlderData',
  ]);
});

test('older volumes never form a quorum, and are chosen only if no other can have data', async () => {
  const state = fc.oneof(
    { arbitrary: fc.integer({ min: 1, max: 3 }).map(olderAt), weight: 3 },
    { arbitrary: fc.constantFrom(EMPTY, HOLDING, SILENT), weight: 1 },
  );
  await fc.assert(
    fc.property(fc.array(state, { minLength: 1, maxLength: 5 }), (states) => {
      const all = decisions(states);
      const count = (kind: string) => all.filter((one) => one === kind).length;
      const mayHaveNewer = states.includes(HOLDING) || states.includes(SILENT);
      expect(count('resume')).toBeLessThanOrEqual(states.length / 2);
      expect(count('request-recovery')).toBe(
        Number(!mayHaveNewer && all.length > states.length / 2),
      );
    }),
  );
});
