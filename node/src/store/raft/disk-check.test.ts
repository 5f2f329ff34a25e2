// The rules of the stale-disk check, one condition at a time.
import { expect, test, vi } from 'vitest';
import { SILENT_LOGGER, type MemberId } from '../../foundation/base/index.ts';
import { ConfChange, ConfChangeType, Entry, EntryType } from '../../foundation/wire/gen/raft.ts';
import { encode } from '../../foundation/wire/index.ts';
import { DiskCheck } from './disk-check.ts';
import { Log } from './log.ts';
import { acknowledgementLoss, isStranger, positionLoss } from './lost-state.ts';
import type { ReplicaOptions } from './options.ts';
import type { PeerReport } from './peer-report.ts';
import { State } from './state.ts';
import { testOptions } from './testing.ts';

const LAST = { term: 2, index: 5 };
const AHEAD = { term: 2, index: 9 };
const TIMEOUT_TICKS = 3;
/** Three election timeouts. */
const ABSENCE_TICKS = 30;

/** Member 1, with a log that ends at LAST. */
const stateOf = (voters: MemberId[], options: Partial<ReplicaOptions> = {}) =>
  new State(
    testOptions(1n, voters, {
      log: new Log(LAST),
      hardState: { term: 2, vote: 0n },
      diskCheck: { peers: voters.slice(1), timeoutTicks: TIMEOUT_TICKS },
      ...options,
    }),
  );

const reportOf = (from: MemberId, more: Partial<PeerReport> = {}): PeerReport => ({
  from,
  term: 2,
  last: LAST,
  mayBeCommitted: more.last ?? LAST,
  commitIndex: 5,
  isElectable: true,
  voters: [1n, 2n, 3n],
  appliedIndex: 5,
  acknowledged: undefined,
  ...more,
});

/** One of three members, with these reports. */
function checkWith(reports: PeerReport[], options: Partial<ReplicaOptions> = {}) {
  const state = stateOf([1n, 2n, 3n], options);
  const check = new DiskCheck(state);
  for (const report of reports) check.add(report, []);
  const tick = (count: number) => {
    for (; count > 0; count--) check.tick(false);
  };
  return { state, check, tick };
}

const RECORDED = { diskCheck: { peers: [2n, 3n], timeoutTicks: TIMEOUT_TICKS, loss: 'recorded' } };

test('a peer that has seen a later term or index has evidence', () => {
  const lossAt = (term: number, index: number) =>
    positionLoss(reportOf(2n, { seen: { term, index } }), stateOf([1n, 2n]));
  expect([lossAt(2, 5), lossAt(3, 5), lossAt(2, 6)].map(Boolean)).toEqual([false, true, true]);
});

test('an acknowledgement is evidence only if both terms are known and differ', () => {
  const lossAt = (term: number | undefined, index: number) =>
    acknowledgementLoss(reportOf(2n, { acknowledged: { term, index } }), stateOf([1n, 2n]));
  const losses = [lossAt(1, 5), lossAt(undefined, 5), lossAt(1, 4)];
  expect(losses.map(Boolean)).toEqual([true, false, false]);
});

test('only the sole voter has strangers, and neither a learner nor a pending member is one', () => {
  const change = ConfChange.create({ type: ConfChangeType.ConfChangeAddLearnerNode, nodeId: 3n });
  const data = encode(ConfChange, change);
  const entry = Entry.create({ term: 2, index: 6, type: EntryType.EntryConfChange, data });
  const members = { voters: [1n], learners: [2n] };
  const alone = stateOf([1n], { members, log: new Log(LAST, [entry]) });
  expect([2n, 3n, 4n].map((id) => isStranger(id, alone))).toEqual([false, false, true]);
  expect(isStranger(4n, stateOf([2n]))).toBe(false);
});

test('a stranger suspends the timeout, until it turns out to be of another cluster', () => {
  const check = new DiskCheck(stateOf([1n]));
  check.addCaller(4n);
  expect([check.phase, check.isIndefinite]).toEqual(['collecting', true]);
  check.addUnable(4n, 'foreign');
  expect([check.loss, check.isIndefinite, check.conclude()]).toEqual([undefined, false, true]);
});

test('a caller changes nothing for one of several voters, or for a disk that is declared the newest', () => {
  for (const state of [stateOf([1n, 2n]), stateOf([1n], { diskCheck: undefined })]) {
    const check = new DiskCheck(state);
    check.addCaller(4n);
    expect(check.missingPeers).not.toContain(4n);
  }
});

test("a member's own report does not count", () => {
  expect(checkWith([reportOf(1n, { term: 9 })]).check.reportedTerm).toBeUndefined();
});

test('after a timeout, a peer is admitted once it has reported, or has sent for a whole timeout', () => {
  const { check, tick } = checkWith([reportOf(2n)]);
  expect(check.admits(2n)).toBe(false);
  tick(TIMEOUT_TICKS + 1);
  expect(check.conclude()).toBe(true);
  expect(check.admits(2n)).toBe(true);
  const admissions = [1, 2, 3, 4].map(() => (tick(1), check.admits(3n)));
  expect(admissions).toEqual([false, false, false, true]);
});

test('a peer that keeps sending is not admitted while the check collects', () => {
  const { check, tick } = checkWith([]);
  expect([1, 2, 3, 4, 5].map(() => (tick(1), check.admits(3n)))).not.toContain(true);
});

test('once every peer has responded, a new member is admitted at once', () => {
  const { check } = checkWith([reportOf(2n), reportOf(3n)]);
  check.conclude();
  expect(check.admits(4n)).toBe(true);
});

test('a foreign peer is excused only without evidence of lost state', () => {
  const concludes = (options: Partial<ReplicaOptions>) => {
    const { check } = checkWith([reportOf(2n)], options);
    check.addUnable(3n, 'foreign');
    return check.conclude();
  };
  expect([concludes({}), concludes(RECORDED)]).toEqual([true, false]);
});

test('a member that no list has does not conclude without a response', () => {
  const diskCheck = { peers: [], timeoutTicks: TIMEOUT_TICKS };
  expect(new DiskCheck(stateOf([], { diskCheck })).conclude()).toBe(false);
  const members = { voters: [], learners: [1n] };
  expect(new DiskCheck(stateOf([], { diskCheck, members })).conclude()).toBe(true);
});

test('no log covers the member while it collects, and any does once it has caught up', () => {
  const { check } = checkWith([reportOf(2n), reportOf(3n)]);
  expect(check.covers(AHEAD)).toBe(false);
  check.conclude();
  expect(check.covers({ term: 1, index: 1 })).toBe(true);
  expect(check.awaitedIndex).toBeUndefined();
});

test("a peer's uncommitted entries are awaited for a time, and giving them up is logged once", () => {
  const warn = vi.fn();
  const reports = [reportOf(2n, { last: AHEAD, commitIndex: 7 }), reportOf(3n, { commitIndex: 4 })];
  const { check, tick } = checkWith(reports, { logger: { ...SILENT_LOGGER, warn } });
  tick(TIMEOUT_TICKS);
  check.conclude();
  tick(ABSENCE_TICKS - 1);
  expect([check.awaitedIndex, warn.mock.calls.length]).toEqual([9, 0]);
  tick(5);
  expect([check.awaitedIndex, warn.mock.calls.length]).toEqual([7, 1]);
});

test('the first evidence stays until the entries and the vote are durable', () => {
  const seen = { term: 2, index: 9 };
  const { state, check } = checkWith([reportOf(2n, { seen }), reportOf(3n)], RECORDED);
  state.log.durable = 4;
  expect([check.conclude(), check.phase, check.loss]).toEqual([true, 'done', 'recorded']);
  state.log.durable = 5;
  state.vote = 1n;
  expect(check.loss).toBe('recorded');
  state.vote = 0n;
  expect(check.loss).toBeUndefined();
});

test('a peer that cannot report is admitted after the timeout', () => {
  const { check, tick } = checkWith([]);
  check.addUnable(2n, 'unsupported');
  tick(TIMEOUT_TICKS + 1);
  expect([check.conclude(), check.admits(2n)]).toEqual([true, true]);
});

test("without evidence, neither a leader's commit index nor a late report holds the member back", () => {
  const { check } = checkWith([reportOf(2n)]);
  check.addUnable(3n, 'unsupported');
  check.conclude();
  expect(check.phase).toBe('done');
  check.add(reportOf(3n), []);
  expect(check.phase).toBe('done');

  const other = checkWith([reportOf(2n), reportOf(3n)]).check;
  other.conclude();
  other.onLeader(AHEAD.term, AHEAD.index);
  expect(other.phase).toBe('done');
});
