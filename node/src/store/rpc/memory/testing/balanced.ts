// Checks that the budget's totals match its accounts. A running member never does, because a wrong
// count must not stop it.
import { deepStrictEqual, ok, strictEqual } from 'node:assert/strict';
import type { MemoryAccount } from '../account.ts';
import type { ProcessBudget } from '../budget.ts';
import { Balance } from '../ledger.ts';

/** @param accounts must include the closed ones that still have reservations */
export function expectBalanced(
  { ledger, queue, accounts: open }: ProcessBudget,
  accounts: Iterable<MemoryAccount> = open,
): void {
  const all = [...accounts];
  const sumOf = (get: (account: MemoryAccount) => number): number =>
    all.reduce((sum, account) => sum + get(account), 0);
  const sums = new Balance();
  for (const key of Object.keys(sums) as (keyof Balance)[]) {
    sums[key] = sumOf(({ balance }) => balance[key]);
    ok(
      all.every(({ balance }) => balance[key] >= 0),
      `an account has negative ${key}`,
    );
  }
  deepStrictEqual(ledger.totals, sums);

  let duplicateBytes = 0;
  for (const [buffer, count] of ledger.references) duplicateBytes += (count - 1) * buffer.length;
  strictEqual(ledger.heldBytes, sumOf(({ heldBytes }) => heldBytes) - duplicateBytes);
  strictEqual(
    queue.size,
    sumOf(({ waiters }) => waiters),
  );
  ok(ledger.loans.total <= sumOf(({ ownBytes }) => ownBytes), 'more is lent than is held');
  ok(ledger.uploads.total <= sums.reservedBytes, 'uploads exceed the reservations');
}
