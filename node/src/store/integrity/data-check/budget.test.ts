import { expect, test } from 'vitest';
import { FakeClock } from '../../../foundation/base/testing/fake-clock.ts';
import { Budget } from './budget.ts';

test.each([0, 5, 80])(
  'jobs of %i ms use under 2% of the time, even if they fail',
  async (costMs) => {
    const clock = new FakeClock();
    const budget = new Budget(clock);
    let jobs = 0;
    for (let i = 0; i < 1_000; i++) {
      const job = budget.run(async (spend) => {
        spend(costMs);
        if (++jobs % 2 === 0) throw new Error('failed');
      });
      job.catch(() => undefined);
    }
    await clock.run(60_000, 200);
    expect(jobs).toBeGreaterThan(5);
    expect(jobs * Math.max(costMs, 3)).toBeLessThan(0.02 * 60_000);
  },
);
