import { describe, expect, test } from 'vitest';
import { EtcdError, SILENT_LOGGER } from '../../../foundation/base/index.ts';
import { FakeClock } from '../../../foundation/base/testing/fake-clock.ts';
import type { InternalRaftRequest } from '../../../foundation/wire/gen/raft-internal.ts';
import { AutoCompactor } from './auto-compactor.ts';

const MINUTE_MS = 60_000;

/**
 * Simulates a store that writes one revision per minute, and records the compacted revisions by
 * minute.
 */
function setUp(mode: 'periodic' | 'revision', retention: number) {
  const clock = new FakeClock();
  const startMs = clock.monotonicMs();
  const minute = () => (clock.monotonicMs() - startMs) / MINUTE_MS;
  const compactions: [minute: number, revision: number][] = [];
  const state = { isLeader: true, compacted: -1, error: undefined as EtcdError | undefined };
  const member = {
    world: { clock },
    config: { autoCompactionMode: mode, autoCompactionRetention: retention },
    logger: SILENT_LOGGER,
    store: {
      get revision() {
        return 1 + Math.floor(minute());
      },
      get compactRevision() {
        return state.compacted;
      },
    },
    state: { stepDown: { current: undefined } },
    get isLeader() {
      return state.isLeader;
    },
    propose: async (request: Partial<InternalRaftRequest>) => {
      compactions.push([minute(), request.compaction?.revision ?? 0]);
      return state.error === undefined ? {} : { error: state.error };
    },
  };
  const compactor = new AutoCompactor(member);
  compactor.start();
  return { clock, compactions, state, compactor };
}

describe('periodic compaction', () => {
  test('keeps at least the retention and runs once per period', async () => {
    const { clock, compactions } = setUp('periodic', 10 * MINUTE_MS);
    await clock.run(40 * MINUTE_MS, MINUTE_MS / 2);
    expect(compactions).toEqual([
      [10, 1],
      [20, 10],
      [30, 20],
      [40, 30],
    ]);
  });

  test('with a long retention first runs after it, then hourly', async () => {
    const { clock, compactions } = setUp('periodic', 180 * MINUTE_MS);
    await clock.run(302 * MINUTE_MS, MINUTE_MS);
    expect(compactions).toEqual([
      [180, 1],
      [240, 55],
      [300, 115],
    ]);
  });

  test('runs only on the leader', async () => {
    const { clock, compactions, state } = setUp('periodic', 10 * MINUTE_MS);
    state.isLeader = false;
    await clock.run(25 * MINUTE_MS, MINUTE_MS / 2);
    expect(compactions).toEqual([]);
    state.isLeader = true;
    await clock.run(MINUTE_MS, MINUTE_MS / 2);
    expect(compactions).toHaveLength(1);
  });

  test('is retried soon after a failure', async () => {
    const { clock, compactions, state } = setUp('periodic', 10 * MINUTE_MS);
    state.error = new EtcdError('NoLeader');
    await clock.run(12 * MINUTE_MS, MINUTE_MS / 2);
    expect(compactions.length).toBeGreaterThanOrEqual(2);
    state.error = new EtcdError('Compacted');
    const before = compactions.length;
    await clock.run(6 * MINUTE_MS, MINUTE_MS / 2);
    expect(compactions).toHaveLength(before + 1);
  });
});

test('revision compaction keeps that many revisions and runs every five minutes', async () => {
  const { clock, compactions } = setUp('revision', 7);
  await clock.run(20 * MINUTE_MS, MINUTE_MS);
  expect(compactions).toEqual([
    [10, 4],
    [15, 9],
    [20, 14],
  ]);
});

test('history that a client has compacted is not compacted again', async () => {
  const { clock, compactions, state } = setUp('revision', 7);
  state.compacted = 9;
  await clock.run(20 * MINUTE_MS, MINUTE_MS);
  expect(compactions).toEqual([[20, 14]]);
});

test('nothing is compacted without a retention or after stopping', async () => {
  const off = setUp('periodic', 0);
  expect(off.clock.pendingTimers).toBe(0);
  const { clock, compactions, compactor } = setUp('revision', 1);
  compactor.stop();
  await clock.run(60 * MINUTE_MS, MINUTE_MS);
  expect(compactions).toEqual([]);
});

test('sets no timer if it is stopped during a compaction', async () => {
  const { clock, compactions, compactor } = setUp('revision', 1);
  clock.advance(5 * MINUTE_MS);
  expect(compactions).toHaveLength(1);
  compactor.stop();
  await new Promise((resolve) => setImmediate(resolve));
  expect(clock.pendingTimers).toBe(0);
});
