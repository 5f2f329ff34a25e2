import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { runInSlices, sortInSteps, textOrder, type Steps } from './steps.ts';
import { FakeClock } from './testing/fake-clock.ts';

function resultOf<T>(steps: Steps<T>): { readonly result: T; readonly count: number } {
  for (let count = 0; ; count++) {
    const step = steps.next();
    if (step.done === true) return { result: step.value, count };
  }
}

test('sorts like Array.sort, a few thousand items per step', async () => {
  const text = fc.string({ minLength: 1, maxLength: 2 });
  await fc.assert(
    fc.property(
      fc.array(text, { maxLength: 40 }),
      fc.integer({ min: 1, max: 400 }),
      (some, times) => {
        const texts = Array.from({ length: times }, (_, i) =>
          some.map((one) => one + (i % 7)),
        ).flat();
        const { result, count } = resultOf(sortInSteps(texts, textOrder));
        expect(result).toEqual(texts.toSorted());
        expect(count).toBeGreaterThanOrEqual(Math.floor(texts.length / 2048));
      },
    ),
    { numRuns: 50 },
  );
});

test('yields to the event loop when a slice’s time is up', async () => {
  const clock = new FakeClock();
  const happened: string[] = [];
  clock.yieldNow = async () => void happened.push('pause');
  function* work(): Steps<string> {
    for (let i = 0; i < 5; i++) {
      clock.advance(2);
      happened.push(String(i));
      yield;
    }
    return 'done';
  }
  expect(await runInSlices(work(), clock, 4, (ms) => void happened.push(`after ${ms}`))).toBe(
    'done',
  );
  expect(happened.join(' ')).toBe('0 1 after 4 pause 2 3 after 4 pause 4');
});
