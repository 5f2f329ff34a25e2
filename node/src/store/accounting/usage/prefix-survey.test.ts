import { expect, test } from 'vitest';
import { longText, retainedBytes } from '../../../foundation/platform/testing/retained-memory.ts';
import { QUICK_CLOCK } from '../../storage/mvcc/testing/quick-clock.ts';
import { PrefixSurveys } from './prefix-survey.ts';

test('a survey does not keep deleted keys in memory', async () => {
  let keys: string[] = [];
  const store = {
    keysFrom: (from: string) => keys.filter((key) => key >= from),
    sizeOf: () => ({ keys: 1, liveBytes: 1, historyBytes: 0 }),
  };
  const surveys = new PrefixSurveys(store, 2, QUICK_CLOCK);
  const bytes = await retainedBytes(async () => {
    keys = Array.from({ length: 40 }, (_, i) => longText(`/applications/${10 + i}/`, 500_000));
    await surveys.current();
    await new Promise(setImmediate);
    keys = [];
  });
  expect(bytes).toBeLessThan(2_000_000);
  expect((await surveys.current()).isComplete).toBe(true);
});
