// When deferred messages are sent, and how a member reports its waiting clients.
import { expect, test } from 'vitest';
import { FakeClock } from '../../base/testing/fake-clock.ts';
import { DeferredMessages } from './deferred-messages.ts';

function setUp() {
  const clock = new FakeClock();
  const told: [index: number, read: number][] = [];
  const node = {
    hasNoWatchers: false,
    deferredIndex: 0,
    deferredRead: 0,
    sendDeferred(index: number, read: number) {
      if (index >= this.deferredIndex) this.deferredIndex = 0;
      if (read >= this.deferredRead) this.deferredRead = 0;
      told.push([index, read]);
    },
  };
  const waiters = { size: 0 };
  const hub = { streamCount: 0 };
  let woken = 0;
  const wake = () => void woken++;
  const held = new DeferredMessages({ clock, node, waiters, hub, wake });
  return { clock, node, told, held, waiters, hub, woken: () => woken };
}

test('deferred messages are sent within 10 ms, and newer ones wait for the next timer', () => {
  const { clock, node, told, held, woken } = setUp();
  held.afterReady();
  expect(clock.pendingTimers).toBe(0);
  node.deferredIndex = 7;
  held.afterReady();
  clock.advance(3);
  node.deferredIndex = 9;
  node.deferredRead = 1;
  held.afterReady();
  expect(told).toEqual([]);
  clock.advance(2);
  expect(told).toEqual([[7, 0]]);
  expect(woken()).toBe(1);
  clock.advance(5);
  expect(told).toEqual([
    [7, 0],
    [9, 1],
  ]);
  expect(clock.pendingTimers).toBe(0);
});

test('a member reports whether it has watchers, and knows whether any client is waiting', () => {
  const { node, held, waiters, hub } = setUp();
  const stateWith = (writes: number, streams: number): boolean[] => {
    waiters.size = writes;
    hub.streamCount = streams;
    held.beforeStep();
    return [node.hasNoWatchers, held.isAwaited];
  };
  expect(stateWith(0, 0)).toEqual([true, false]);
  expect(stateWith(1, 0)).toEqual([true, true]);
  expect(stateWith(0, 1)).toEqual([false, true]);
  expect(stateWith(0, 0)).toEqual([true, false]);
});
