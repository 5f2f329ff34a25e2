// What the transactions of one client cost each other, for each way of sharing keys.
import { afterAll, afterEach, beforeAll, expect, test, vi } from 'vitest';
import { Client, type Transaction } from '../../../node/src/foundation/client/index.ts';
import { LocalTurns } from '../../../node/src/foundation/client/local-turns.ts';
import { SHAPES } from '../../support/transaction-shapes.ts';
import { startCluster, type TestCluster } from '../../support/cluster.ts';

const CALLS = 30;

let cluster: TestCluster;
let client: Client;
beforeAll(async () => {
  cluster = await startCluster({ members: 1 });
  client = new Client({ endpoints: cluster.endpoints, timeoutMs: 100_000 });
});
afterAll(() => (client.close(), cluster.stop()));
afterEach(() => void vi.restoreAllMocks());

const callAll = (prefix: string, work: (tx: Transaction, caller: number) => unknown) =>
  Promise.all(
    Array.from({ length: CALLS }, (_, caller) =>
      client.namespace(`${prefix}/`).transaction((tx) => work(tx, caller)),
    ),
  );

// Racing would cost about CALLS / 2 runs per commit. The bounds above 2 leave room for turns that
// expire on a slow machine.
test.each<[keyof typeof SHAPES, number]>([
  ['one hot key', 4],
  ['readers of a hot key', 4],
  ['disjoint keys', 1],
  ['a shared key, only read', 1],
  ['a shared key, only written', 1],
  ['two keys in either order', 4],
  ['a slow function', 4],
])('%s: at most %i runs per commit', async (name, bound) => {
  let runs = 0;
  await callAll(name, (tx, caller) => {
    runs++;
    return SHAPES[name](tx, caller);
  });
  expect(runs / CALLS).toBeLessThanOrEqual(bound);
});

test('calls that only write a shared key do not wait for each other', async () => {
  const take = vi.spyOn(LocalTurns.prototype, 'take');
  await callAll('blind', (tx, caller) => {
    tx.put(`orders/${caller}`, 'new');
    tx.put('last-updated', `${caller}`);
  });
  expect(take).not.toHaveBeenCalled();
});

test('calls that have read a key before it changed run again without waiting for each other', async () => {
  const take = vi.spyOn(LocalTurns.prototype, 'take');
  const allHaveRead = Promise.withResolvers<void>();
  const changed = allHaveRead.promise.then(() => client.put('setting/limit', 'new'));
  let runs = 0;
  await callAll('setting', async (tx, caller) => {
    const limit = await tx.get('limit');
    if (++runs === CALLS) allHaveRead.resolve();
    await changed;
    tx.put(`orders/${caller}`, limit ?? 'old');
  });
  expect(take).not.toHaveBeenCalled();
  expect(runs).toBe(2 * CALLS);
  const { kvs } = await client.range('setting/orders/', { prefix: true });
  expect(kvs.map((kv) => kv.text())).toEqual(Array(CALLS).fill('new'));
});
