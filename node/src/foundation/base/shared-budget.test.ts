import { expect, test } from 'vitest';
import { resourceShares } from './resource-shares.ts';
import { SharedBudget, holderOf } from './shared-budget.ts';

/** Takes units until the budget rejects one, and returns how many it got. */
function fill(budget: SharedBudget, addressOf: (count: number) => string): number {
  for (let count = 0; ; count++) {
    const holder = holderOf({ remoteAddress: addressOf(count) });
    if (!budget.admits(holder, 1)) return count;
    budget.add(holder, 1);
  }
}

test('a connection leaves a share for its address, and an address for other clients', () => {
  const budget = new SharedBudget(160);
  expect(fill(budget, () => 'a:1')).toBe(140);
  expect(fill(budget, (count) => `a:${2 + count}`)).toBe(10);
  expect(fill(budget, (count) => `host${count}:1`)).toBe(10);
  budget.add(holderOf({ remoteAddress: 'a:1' }), -140);
  expect(fill(budget, () => 'a:1')).toBe(120);
});

test('tryRun returns its unit even if the work fails', async () => {
  const budget = new SharedBudget(1);
  const failing = budget.tryRun(holderOf(), () => Promise.reject(new Error('broken')));
  expect(budget.tryRun(holderOf(), async () => 'second')).toBeUndefined();
  await expect(failing).rejects.toThrow('broken');
  expect(await budget.tryRun(holderOf(), async () => 'third')).toBe('third');
});

test('the shares follow the container, even if the heap may be larger', () => {
  const totalBytes = 256 * 1024 ** 2;
  const { requestBytes, watcherBytes } = resourceShares({ totalBytes, heapBytes: 8 * totalBytes });
  expect(requestBytes + watcherBytes).toBeLessThan(totalBytes / 4);
});
