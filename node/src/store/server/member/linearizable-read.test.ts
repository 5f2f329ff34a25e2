import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { EtcdError } from '../../../foundation/base/index.ts';
import { FakeClock } from '../../../foundation/base/testing/fake-clock.ts';
import { LinearizableReads } from './linearizable-read.ts';

function setUp() {
  const clock = new FakeClock();
  const asked: Uint8Array[] = [];
  const state = { applied: 10, isCurrent: false };
  let id = 0n;
  const reads: LinearizableReads = new LinearizableReads({
    clock,
    timeoutMs: 7000,
    requestReadIndex: (context) => asked.push(context),
    wake: () => queueMicrotask(() => reads.gather()),
    appliedIndex: () => state.applied,
    isCurrent: () => state.isCurrent,
    nextId: () => ++id,
  });
  const read = () => {
    const told = { value: 'waiting' };
    reads.notify().then(
      () => (told.value = 'read'),
      (error: EtcdError) => (told.value = error.code),
    );
    return told;
  };
  return { clock, asked, state, reads, read };
}

const settle = async () => {
  for (let i = 0; i < 10; i++) await Promise.resolve();
};

describe('linearizable reads', () => {
  test('in one event-loop iteration share a request', async () => {
    const { asked, reads, read } = setUp();
    const all = [read(), read(), read()];
    await settle();
    expect(asked).toHaveLength(1);
    reads.onReadIndex(asked[0]!, 10);
    await settle();
    expect(all.map((one) => one.value)).toEqual(['read', 'read', 'read']);
  });

  test('on a sole voter that has applied everything send no request', async () => {
    const { asked, state, read } = setUp();
    state.isCurrent = true;
    const atOnce = read();
    await settle();
    expect(atOnce.value).toBe('read');
    state.isCurrent = false;
    const later = read();
    await settle();
    expect(later.value).toBe('waiting');
    expect(asked).toHaveLength(1);
  });

  test('that arrive after a request wait for the next one', async () => {
    const { asked, reads, read } = setUp();
    const early = read();
    await settle();
    const late = read();
    await settle();
    expect(asked).toHaveLength(1);
    reads.onReadIndex(asked[0]!, 10);
    await settle();
    expect([early.value, late.value]).toEqual(['read', 'waiting']);
    expect(asked).toHaveLength(2);
    reads.onReadIndex(asked[1]!, 10);
    await settle();
    expect(late.value).toBe('read');
  });

  test('in large numbers are woken in batches, so that their responses are not all built at once', async () => {
    const { asked, clock, reads, read } = setUp();
    let turn = 0;
    let goOn: () => void = () => {};
    clock.yieldNow = () => new Promise((resolve) => ((goOn = resolve), turn++));
    const all = Array.from({ length: 200 }, read);
    await settle();
    reads.onReadIndex(asked[0]!, 10);
    await settle();
    const first = all.filter((one) => one.value === 'read').length;
    expect(first).toBeGreaterThan(0);
    expect(first).toBeLessThan(100);
    for (let left = 10; left > 0; left--) {
      goOn();
      await settle();
    }
    expect(all.every((one) => one.value === 'read')).toBe(true);
    expect(turn).toBeLessThan(10);
  });

  test('wait until the index is applied', async () => {
    const { asked, reads, read, state } = setUp();
    const one = read();
    await settle();
    reads.onReadIndex(asked[0]!, 12);
    state.applied = 11;
    reads.onApplied();
    await settle();
    expect(one.value).toBe('waiting');
    state.applied = 12;
    reads.onApplied();
    await settle();
    expect(one.value).toBe('read');
  });

  test('ignore the response to a different request', async () => {
    const { asked, reads, read } = setUp();
    const one = read();
    await settle();
    const other = asked[0]!.slice();
    other[7] = 99;
    reads.onReadIndex(other, 0);
    reads.onReadIndex(new Uint8Array(3), 0);
    await settle();
    expect(one.value).toBe('waiting');
  });

  test('are requested again with a new context, and fail after the timeout', async () => {
    const { clock, asked, reads, read } = setUp();
    const one = read();
    await settle();
    for (let ticks = 1; ticks <= 100; ticks++) {
      clock.advance(100);
      reads.tick();
      reads.gather();
      await settle();
      expect(one.value).toBe(ticks < 70 ? 'waiting' : 'Timeout');
    }
    expect([asked.length, new Set(asked.map(String)).size]).toEqual([35, 35]);
  });

  test.each([
    [0, ['read', 'waiting']],
    [1, ['read', 'read']],
  ])('continue under a new leader, and response %i serves those before it', async (at, values) => {
    const { asked, reads, read } = setUp();
    const one = read();
    await settle();
    const next = read();
    reads.onLeaderChanged();
    reads.gather();
    reads.onReadIndex(asked[at]!, 10);
    await settle();
    expect([one.value, next.value]).toEqual(values);
  });

  test('fail when the member stops', async () => {
    const { clock, asked, reads, read } = setUp();
    const confirmed = read();
    await settle();
    reads.onReadIndex(asked[0]!, 99);
    const asking = read();
    await settle();
    const waiting = read();
    reads.stop();
    await settle();
    expect([confirmed, asking, waiting].map((one) => one.value)).toEqual([
      'Stopped',
      'Stopped',
      'Stopped',
    ]);
    const late = read();
    await settle();
    expect(late.value).toBe('Stopped');
    expect(clock.pendingTimers).toBe(0);
  });
});

test('no read completes until an index confirmed after it started has been applied', async () => {
  const step = fc.constantFrom('read', 'answer', 'commit', 'apply', 'lose', 'wait');
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 60 }), async (steps) => {
      const { clock, asked, state, reads } = setUp();
      let commit = state.applied;
      let responded = 0;
      /**
       * Completed reads, with the commit index at their start and the applied index at their end.
       */
      const ended: { readonly committed: number; readonly applied: number }[] = [];
      /** The commit index when each request was sent, which is all that raft guarantees. */
      const commitAtQuestion: number[] = [];
      const note = () => {
        while (commitAtQuestion.length < asked.length) commitAtQuestion.push(commit);
      };
      for (const one of steps) {
        if (one === 'read') {
          const committed = commit;
          reads.notify().then(
            () => ended.push({ committed, applied: state.applied }),
            () => undefined,
          );
        } else if (one === 'answer' && responded < asked.length) {
          reads.onReadIndex(asked[responded]!, commitAtQuestion[responded]!);
          responded++;
        } else if (one === 'commit') commit++;
        else if (one === 'apply' && state.applied < commit) {
          state.applied++;
          reads.onApplied();
        } else if (one === 'lose') reads.onLeaderChanged();
        else if (one === 'wait') {
          clock.advance(600);
          reads.tick();
        }
        reads.gather();
        await settle();
        note();
      }
      expect(ended.filter(({ committed, applied }) => applied < committed)).toEqual([]);
      reads.stop();
      await settle();
    }),
    { numRuns: 200 },
  );
});
