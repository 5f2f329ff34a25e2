import { setImmediate as turn } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { LoadMeter, afterBatch } from './load.ts';

test('the load is that of the last complete window, and startup counts as busy', () => {
  let nowMs = 0;
  let idleMs = 0;
  const meter = new LoadMeter({ nowMs: () => nowMs, idleMs: () => idleMs });
  const isLightAfter = (spanMs: number, busyMs: number): boolean => {
    nowMs += spanMs;
    idleMs += spanMs - busyMs;
    return meter.isLight;
  };
  expect(isLightAfter(50, 0)).toBe(false);
  expect(isLightAfter(50, 20)).toBe(true);
  expect(isLightAfter(99, 99)).toBe(true);
  expect(isLightAfter(1, 1)).toBe(false);
  expect(isLightAfter(1_000, 290)).toBe(true);
  expect(isLightAfter(1_000, 310)).toBe(false);
});

test.each([
  [true, ['promises', 'batch', 'next event']],
  [false, ['promises', 'next event', 'batch']],
])(
  'a batch waits for promises, and for other events only under load (light: %s)',
  async (isLight, order) => {
    const happened: string[] = [];
    setImmediate(() => happened.push('next event'));
    afterBatch(() => happened.push('batch'), { isLight });
    void Promise.resolve()
      .then()
      .then()
      .then(() => happened.push('promises'));
    await turn();
    expect(happened).toEqual(order);
  },
);
