// The leader's plan for reclaiming space, given the members' reports.
import { expect, test } from 'vitest';
import { planSpace, type MemberSpace, type SpaceView } from './plan.ts';

const MB = 1024 * 1024;

const member = (
  id: number,
  size: number,
  inUse: number,
  more: Partial<MemberSpace> = {},
): MemberSpace => ({
  id: BigInt(id),
  sizeBytes: size * MB,
  inUseBytes: inUse * MB,
  isDefragmenting: false,
  cannotDefragment: false,
  isTried: false,
  ...more,
});

/** The leader comes last. */
const view = (members: SpaceView['members'], more: Partial<SpaceView> = {}): SpaceView => ({
  members,
  quotaBytes: 2048 * MB,
  maxRequestBytes: 1.5 * MB,
  isFull: false,
  compactTo: undefined,
  isSettling: false,
  ...more,
});

test('a database that is half empty, or near its quota with free space, is defragmented; the leader last', () => {
  expect(planSpace(view([member(1, 400, 300), member(2, 400, 300)])).kind).toBe('nothing');
  expect(planSpace(view([member(1, 20, 1), member(2, 20, 1)])).kind).toBe('nothing');
  const wasteful = [member(1, 400, 100), member(2, 400, 100)];
  expect(planSpace(view(wasteful))).toEqual({ kind: 'defragment', id: 1n });
  expect(planSpace(view([member(1, 100, 100), member(2, 400, 100)]))).toEqual({
    kind: 'defragment',
    id: 2n,
  });
  expect(planSpace(view([member(1, 1700, 1200)])).kind).toBe('defragment');
});

test('one member at a time, only while all respond, and not repeatedly', () => {
  const busy = member(1, 400, 100, { isDefragmenting: true });
  expect(planSpace(view([busy, member(2, 400, 100)])).kind).toBe('nothing');
  expect(planSpace(view([undefined, member(2, 400, 100)])).kind).toBe('nothing');
  const tried = member(1, 400, 100, { isTried: true });
  expect(planSpace(view([tried])).kind).toBe('nothing');
});

test('a full database with a member down is reported', () => {
  expect(planSpace(view([undefined, member(2, 2048, 100)], { isFull: true })).kind).toBe('blocked');
});

test('recovers from NOSPACE by compacting, defragmenting and clearing the alarm', () => {
  const full = [member(1, 2048, 2040), member(2, 2048, 2040)];
  const isFull = true;
  expect(planSpace(view(full, { isFull, compactTo: 7 }))).toEqual({ kind: 'compact', revision: 7 });
  const compacted = [member(1, 2048, 900), member(2, 2048, 900)];
  expect(planSpace(view(compacted, { isFull, isSettling: true })).kind).toBe('nothing');
  expect(planSpace(view(compacted, { isFull }))).toEqual({ kind: 'defragment', id: 1n });
  const half = [member(1, 900, 900), member(2, 2048, 900)];
  expect(planSpace(view(half, { isFull }))).toEqual({ kind: 'defragment', id: 2n });
  const done = [member(1, 900, 900), member(2, 900, 900)];
  expect(planSpace(view(done, { isFull, compactTo: 9 })).kind).toBe('disarm');
});

test('a member below its quota is defragmented while writes continue', () => {
  const members = [member(1, 100, 100), member(2, 1835, 100)];
  expect(planSpace(view(members, { isFull: true })).kind).toBe('disarm');
  expect(planSpace(view(members))).toEqual({ kind: 'defragment', id: 2n });
});

test('reclaims space for the largest write, or else lets smaller ones continue', () => {
  const small = { quotaBytes: 64 * MB, maxRequestBytes: 20 * MB, isFull: true };
  expect(planSpace(view([member(1, 50, 50)], { ...small, compactTo: 7 })).kind).toBe('compact');
  expect(planSpace(view([member(1, 50, 10)], small))).toEqual({ kind: 'defragment', id: 1n });
  expect(planSpace(view([member(1, 40, 10)], { ...small, compactTo: 7 })).kind).toBe('disarm');
  expect(planSpace(view([member(1, 50, 50)], small)).kind).toBe('disarm');
});

test('a database full of live data stays read-only, and reports it', () => {
  const full = [member(1, 2048, 2040), member(2, 2048, 2040)];
  expect(planSpace(view(full, { isFull: true }))).toEqual({ kind: 'give-up', id: 1n });
});

test('a member whose file system cannot replace the database is not asked again', () => {
  const members = [member(1, 2000, 100, { cannotDefragment: true }), member(2, 2000, 100)];
  for (const isFull of [false, true])
    expect(planSpace(view(members, { isFull }))).toEqual({ kind: 'defragment', id: 2n });
});
