// Which of several nodes archives and takes backups, and when.
import { describe, expect, test } from 'vitest';
import { parseSchedule, type Schedule } from '../../../operations/kubernetes/schedule.ts';
import { ArchiverDuty, HANDOVER_MS, TAKEOVER_MS } from './archiver-duty.ts';
import { BackupDuty, STANDBY_MS } from './backup-duty.ts';

const HOUR_MS = 3_600_000;

describe('archiving', () => {
  /** Three nodes that poll every second. */
  function cluster() {
    const duties = [0, 1, 2].map(() => new ArchiverDuty());
    const state = { term: 1, leader: 0 as number | undefined, broken: new Set<number>() };
    let nowMs = 0;
    let active = [] as number[];
    /** Returns the nodes that archive at the end, and for how long none did. */
    const pass = (ms: number) => {
      let pauseMs = 0;
      for (const endMs = nowMs + ms; nowMs < endMs; nowMs += 1_000) {
        const { term, leader, broken } = state;
        const order = [leader, ...[0, 1, 2].filter((node) => node !== leader)];
        const isArchiving = active.length > 0;
        active = [0, 1, 2].filter((node) => {
          const view =
            leader === undefined ? undefined : { term, rank: order.indexOf(node), isArchiving };
          return !broken.has(node) && duties[node]!.isOnDuty(view, nowMs);
        });
        if (active.length === 0) pauseMs += 1_000;
      }
      return { active, pauseMs };
    };
    return { state, pass };
  }

  test('follows the leader without a pause, and continues without one', () => {
    const { state, pass } = cluster();
    expect(pass(HOUR_MS)).toEqual({ active: [0], pauseMs: 0 });
    state.leader = undefined;
    expect(pass(HOUR_MS)).toEqual({ active: [0], pauseMs: 0 });
    state.term = 2;
    state.leader = 2;
    expect(pass(2_000).active).toEqual([0, 2]);
    expect(pass(HANDOVER_MS)).toEqual({ active: [2], pauseMs: 0 });
  });

  test.each([
    [[0], 1],
    [[0, 1], 2],
  ])('without the pods of nodes %j, only node %i steps in', (broken, node) => {
    const { state, pass } = cluster();
    pass(5_000);
    state.broken = new Set(broken);
    expect(pass(HOUR_MS)).toEqual({ active: [node], pauseMs: node * TAKEOVER_MS + 1_000 });
  });
});

describe('scheduled backups', () => {
  function cluster(text: string) {
    const schedule = parseSchedule(text) as Schedule;
    const state = { nowMs: HOUR_MS, fails: false, listings: 0, attempts: 0 };
    const taken: { node: number; atMs: number }[] = [];
    const start = (node: number) =>
      new BackupDuty({
        schedule,
        nowMs: () => state.nowMs,
        findNewestMs: async () => (state.listings++, taken.at(-1)?.atMs),
        async takeBackup() {
          state.attempts++;
          if (!state.fails) taken.push({ node, atMs: state.nowMs });
          return !state.fails;
        },
      });
    const pass = async (ms: number, duties: readonly (BackupDuty | undefined)[]) => {
      for (const endMs = state.nowMs + ms; state.nowMs < endMs; state.nowMs += 30_000)
        for (const [rank, duty] of [...duties.entries()].reverse()) await duty?.step(rank);
    };
    return { state, taken, start, pass };
  }

  test("the leader's node takes one at once and one at each scheduled time, also across restarts", async () => {
    const { state, taken, start, pass } = cluster('0 */6 * * *');
    await pass(12 * HOUR_MS, [0, 1, 2].map(start));
    await pass(12 * HOUR_MS, [0, 1, 2].map(start));
    expect(taken).toEqual([1, 6, 12, 18, 24].map((hour) => ({ node: 0, atMs: hour * HOUR_MS })));
    expect(state.listings).toBeLessThanOrEqual(3 * (taken.length + 2));
  });

  test('the others also stand by when the schedule is shorter than their delay', async () => {
    const { taken, start, pass } = cluster('*/5 * * * *');
    await pass(HOUR_MS, [0, 1, 2].map(start));
    expect(taken.map(({ node }) => node)).toEqual(Array.from({ length: 12 }, () => 0));
  });

  test("one other node steps in for the leader's, and missed times are made up for once", async () => {
    const { state, taken, start, pass } = cluster('0 */6 * * *');
    await pass(HOUR_MS, [0, 1, 2].map(start));
    state.nowMs = 25 * HOUR_MS;
    await pass(HOUR_MS, [undefined, start(1), start(2)]);
    expect(taken.slice(1)).toEqual([{ node: 1, atMs: 25 * HOUR_MS + STANDBY_MS }]);
  });

  test('a failed backup is retried at growing intervals', async () => {
    const { state, taken, start, pass } = cluster('@yearly');
    const duties = [start(0)];
    state.fails = true;
    await pass(6 * HOUR_MS, duties);
    expect(state.attempts).toBe(12);
    state.fails = false;
    await pass(6 * HOUR_MS, duties);
    expect(taken).toHaveLength(1);
  });
});
