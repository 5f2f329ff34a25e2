import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { KeyIndex } from './key-index.ts';
import { NO_RECORD } from './revision-pool.ts';

const step = fc.record({
  action: fc.constantFrom('put', 'put', 'read', 'read', 'compact'),
  amount: fc.nat(300),
});

test('a key is found at every revision, whatever was written, read and compacted before', async () => {
  const property = fc.property(fc.array(step, { maxLength: 40 }), (steps) => {
    const index = new KeyIndex();
    let [oldest, newest] = [1, 0];
    for (const { action, amount } of steps) {
      const main = oldest + Math.floor(((newest - oldest) * amount) / 300);
      if (action === 'put')
        for (let i = 0; i < amount; i++) {
          newest++;
          for (const sub of [0, 1]) index.put('key', newest, sub);
        }
      else if (newest === 0) continue;
      else if (action === 'compact') index.compact('key', (oldest = main));
      else expect(index.isRecordOf(index.at('key', main), main, 1)).toBe(true);
      expect(index.at('key', 0)).toBe(NO_RECORD);
    }
  });
  await fc.assert(property, { numRuns: 200 });
});

test('reading the whole history of a busy key takes a bounded number of steps for each revision', () => {
  const index = new KeyIndex();
  const revisions = 20_000;
  for (let main = 1; main <= revisions; main++) index.put('key', main, 0);
  let steps = 0;
  const olderOf = index.pool.olderOf.bind(index.pool);
  index.pool.olderOf = (record) => (steps++, olderOf(record));
  for (let main = 1; main <= revisions; main++) {
    index.put('key', revisions + main, 0);
    index.at('key', main);
  }
  expect(steps / revisions).toBeLessThan(200);
});
