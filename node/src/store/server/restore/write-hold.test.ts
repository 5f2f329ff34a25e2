import { beforeEach, expect, test } from 'vitest';
import { SILENT_LOGGER } from '../../../foundation/base/index.ts';
import { FakeClock } from '../../../foundation/base/testing/fake-clock.ts';
import { WriteHold } from './write-hold.ts';

let clock: FakeClock;
let events: string[];
let hold: WriteHold;

beforeEach(() => {
  clock = new FakeClock();
  events = [];
  hold = new WriteHold({
    clock,
    logger: SILENT_LOGGER,
    writes: {
      resume: () => events.push('resume'),
    },
    dropStaged: () => {
      events.push('drop');
      return Promise.resolve();
    },
  });
});

test('if the hold is not renewed, the staged data is dropped and writes resume', async () => {
  expect(hold.begin('a', 1_000)).toBe(true);
  expect(hold.begin('b', 1_000)).toBe(false);
  await clock.advance(900);
  expect(hold.renew('a', 1_000)).toBe(true);
  await clock.advance(900);
  expect(events).toEqual([]);
  await clock.advance(200);
  expect(events).toEqual(['drop', 'resume']);
  expect([hold.renew('a', 1_000), hold.isHeldBy('a')]).toEqual([false, false]);
});

test('writes never resume once the restore is committed', async () => {
  hold.begin('a', 1_000);
  expect(await hold.decide('a', () => Promise.resolve(true))).toBe(true);
  await hold.end('a');
  await clock.advance(60_000);
  expect(events).toEqual([]);
});

test('a rejected commit keeps the hold, which still expires', async () => {
  hold.begin('a', 1_000);
  expect(await hold.decide('a', () => Promise.resolve(false))).toBe(false);
  await clock.advance(60_000);
  expect(events).toEqual(['drop', 'resume']);
});
