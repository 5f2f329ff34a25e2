// The ways in which transactions share keys. The benchmark compares releases on them, and
// test/integration/client/transaction-shapes.integration.test.ts bounds their runs per commit.
import { setTimeout as sleep } from 'node:timers/promises';
import type { Transaction } from '../../node/src/foundation/client/index.ts';

/** @param caller the number of one of the concurrent callers */
export type Shape = (tx: Transaction, caller: number) => Promise<unknown>;

const SLOW_MS = 100;

async function increment(tx: Transaction, key: string): Promise<void> {
  tx.put(key, String(Number((await tx.get(key)) ?? 0) + 1));
}

export const SHAPES = {
  'one hot key': (tx) => increment(tx, 'hot'),
  /** Every tenth caller changes the key that the others read. */
  'readers of a hot key': async (tx, caller) =>
    caller % 10 === 0 ? increment(tx, 'hot') : tx.put(`own/${caller}`, (await tx.get('hot')) ?? ''),
  'disjoint keys': (tx, caller) => increment(tx, `own/${caller}`),
  'a shared key, only read': async (tx, caller) => {
    await tx.get('shared');
    await increment(tx, `own/${caller}`);
  },
  'a shared key, only written': async (tx, caller) => {
    await increment(tx, `own/${caller}`);
    tx.put('shared', `${caller}`);
  },
  'two keys in either order': async (tx, caller) => {
    for (const key of caller % 2 === 0 ? ['x', 'y'] : ['y', 'x']) await increment(tx, key);
  },
  'a slow function': async (tx) => {
    await increment(tx, 'hot');
    await sleep(SLOW_MS);
  },
} satisfies Record<string, Shape>;
