// RECOVERY_SEEDS=N repeats the enumeration with N orders of events and outcomes of power failures.
import { expect, test } from 'vitest';
import { interrupt } from './interrupt.ts';
import { FURTHER_RECOVERIES, RECOVERIES } from './recoveries.ts';

const isAll = Boolean(process.env['REPETITIONS']);
const seeds = Number(process.env['RECOVERY_SEEDS'] ?? (isAll ? 2 : 1));
/** Odd, so that the variants alternate. */
const STRIDE = isAll ? 1 : 5;

const VARIANTS = [
  { how: 'power', peers: 'cut off' },
  { how: 'process', peers: 'reachable' },
  { how: 'power', peers: 'reachable' },
  { how: 'process', peers: 'cut off' },
] as const;

/** By default, every fifth operation gets both kinds of stop and both kinds of start, in two trials. */
function variantsAt(operation: number) {
  if (isAll) return VARIANTS;
  return operation % 2 === 0 ? VARIANTS.slice(0, 2) : VARIANTS.slice(2);
}

test.for(Object.entries({ ...RECOVERIES, ...(isAll ? FURTHER_RECOVERIES : {}) }))(
  'no interruption loses a write or prevents the recovery: %s',
  async ([, recovery], { annotate }) => {
    for (let seed = 1; seed <= seeds; seed++) {
      let points = 0;
      for (let hasMore = true; hasMore;) {
        const afterOperation = points * STRIDE + 1;
        for (const variant of variantsAt(afterOperation))
          hasMore &&= await interrupt(recovery, { seed, afterOperation, ...variant });
        if (hasMore) points++;
      }
      await annotate(`${points} interruption points with seed ${seed}`);
      expect(points * STRIDE).toBeGreaterThan(5);
    }
  },
);
