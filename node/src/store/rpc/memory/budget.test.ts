// The rules of the queue. test/integration/isolation checks the promises with whole calls.
import { Socket } from 'node:net';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { FakeClock } from '../../../foundation/base/testing/fake-clock.ts';
import { MemoryAccount } from './account.ts';
import { ProcessBudget } from './budget.ts';
import { Reservation } from './reservation.ts';
import { expectBalanced } from './testing/balanced.ts';
import { Charge } from './charge.ts';
import { SharedParts } from './shared-parts.ts';

const MB = 1_000_000;
const times = <T>(count: number, make: () => T): T[] => Array.from({ length: count }, make);

/** 60 MB are common, and 10 MB can be borrowed. */
function setUp(headroomBytes?: () => number, measureFreeBytes = () => Infinity) {
  const clock = new FakeClock();
  const budget = new ProcessBudget({ clock, minBytes: 80 * MB, headroomBytes, measureFreeBytes });
  const evicted: string[] = [];
  const open = (host: string, unsentBytes = 0): MemoryAccount => {
    const socket = new Socket();
    socket.destroy = () => {
      evicted.push(host);
      return socket;
    };
    const account = new MemoryAccount(budget, socket, { remoteAddress: `${host}:1` });
    account.addResponse(unsentBytes);
    return account;
  };
  return { budget, evicted, open, pass: (seconds: number) => clock.run(seconds * 1000, 1000) };
}

function reserve(account: MemoryAccount, bytes: number, isUpload = false): Reservation {
  const reservation = new Reservation(account);
  account.onEvicted = () => reservation.close();
  reservation.setReceiving(isUpload);
  void reservation.reserve(bytes);
  return reservation;
}

const granted = (all: Reservation[]) => all.filter(({ isWaiting }) => !isWaiting);

test('the budget follows the headroom, and small calls proceed when it has shrunk', async () => {
  let headroomBytes = 1000 * MB;
  const { open, pass } = setUp(() => headroomBytes);
  expect(granted(times(7, () => reserve(open('a'), 100 * MB)))).toHaveLength(7);
  headroomBytes = 0;
  const small = reserve(open('b'), MB);
  const large = reserve(open('c'), 20 * MB);
  expect([small.isWaiting, large.isWaiting, open('d').tryCharge(MB) !== undefined]).toEqual([
    false,
    true,
    true,
  ]);
  headroomBytes = 1000 * MB;
  await pass(2);
  expect(large.isWaiting).toBe(false);
});

test('only stalled clients that hold much are evicted, and only when another call waits', async () => {
  const { open, pass, evicted } = setUp();
  const [slow] = [open('slow', 30 * MB), open('stalled', 25 * MB), open('little', MB)];
  await pass(100);
  expect(evicted).toEqual([]);
  const call = reserve(open('b'), 40 * MB);
  for (let i = 0; i < 100; i++, await pass(1)) slow.reading.onMoved(1000);
  expect([evicted, call.isWaiting]).toEqual([['stalled'], true]);
});

test('a client with many connections delays no call of the same size by another', async () => {
  const { open, pass } = setUp();
  const flood = times(200, () => reserve(open('a'), MB / 2));
  await pass(1);
  expect(reserve(open('b'), MB / 2).isWaiting).toBe(false);
  const large = reserve(open('c'), 5 * MB);
  for (const one of flood.slice(0, 25)) one.close();
  await pass(1);
  expect(large.isWaiting).toBe(false);
});

test('slow calls that overtake a large one delay it only once, and block no small ones', async () => {
  const { open, pass } = setUp();
  const earlier = reserve(open('a'), 30 * MB);
  const large = reserve(open('b'), 50 * MB);
  const start = async (bytes: number) => {
    const call = reserve(open('c'), bytes);
    await pass(1);
    return call;
  };
  // Until these have used up its lead in the queue, smaller calls go first anyway.
  for (let i = 0; i < 12; i++) (await start(5 * MB)).close();
  const first = await start(25 * MB);
  earlier.close();
  const second = await start(25 * MB);
  const small = await start(5 * MB);
  expect(granted([large, first, second, small])).toEqual([first, small]);
  first.close();
  await pass(1);
  expect(granted([large, second])).toEqual([large]);
});

test('a flood of streams is charged as requests, and rejected', () => {
  const { open, budget } = setUp();
  const account = open('a');
  const { totals } = budget.ledger;
  for (let charge; (charge = account.tryCharge(4000));) charge.keep();
  expect([totals.streamBytes, budget.heldBytes < 200 * MB]).toEqual([160 * MB, true]);
  account.close();
  expect([totals.streamBytes, totals.requestBytes, budget.heldBytes]).toEqual([0, 0, 0]);
});

test('one connection leaves common memory for others, and for its own watches', async () => {
  const { open, pass } = setUp();
  const account = open('a');
  expect(granted(times(50, () => reserve(account, 10 * MB)))).toHaveLength(3);
  await pass(1);
  expect(granted([reserve(account, MB), reserve(open('b'), 20 * MB)])).toHaveLength(2);
});

test('a new call does not wait for each of many stalled uploads in turn', async () => {
  const { open, pass, budget } = setUp();
  times(300, () => reserve(open('a'), 2 * MB, true));
  const call = reserve(open('a'), 2 * MB);
  await pass(12);
  expect(call.isWaiting).toBe(false);
  expect(budget.evictions.not_sending).toBeLessThanOrEqual(30);
});

test('calls that hold all the memory and need more finish one at a time', async () => {
  const { open, pass, budget } = setUp();
  const calls = new Set(times(30, () => reserve(open('a'), 2 * MB)));
  for (const call of calls) void call.reserve(9 * MB);
  for (let i = 0; i < 30; i++, await pass(1)) {
    expect(budget.heldBytes).toBeLessThan(70 * MB);
    for (const call of granted([...calls])) if (calls.delete(call)) call.close();
  }
  expect(calls.size).toBe(0);
});

test('a buffer that many responses share counts once', () => {
  const { open, budget } = setUp();
  const event = new Uint8Array(MB);
  const accounts = times(100, () => open('a', MB));
  const queues = accounts.map((account) => ({ account, shared: new SharedParts(budget.ledger) }));
  for (const { shared } of queues) shared.add(event);
  for (const { account, shared } of queues) {
    expect(budget.heldBytes).toBe(MB);
    shared.sent(event);
    shared.release();
    account.addResponse(-MB);
  }
  expect(budget.heldBytes).toBe(0);
});

test('unfinished requests that fill the budget are evicted, and idle watches are not', async () => {
  const { open, pass, evicted } = setUp();
  times(3000, () => open('watcher').tryCharge(3000));
  while (open('a').tryCharge(MB));
  for (let i = 0; i < 12; i++, await pass(1)) open('b').tryCharge(2 * MB);
  expect(new Set(evicted)).toEqual(new Set(['a']));
});

test('calls wait while the process is near its limit, whatever the estimate says', () => {
  const { open } = setUp(
    () => 1000 * MB,
    () => 25 * MB,
  );
  expect(granted(times(9, () => reserve(open('a'), 20 * MB)))).toHaveLength(1);
});

test('the accounts add up after every step, and to zero at the end', async () => {
  const step = fc.record({
    action: fc.nat(10),
    at: fc.nat(),
    bytes: fc.constantFrom(100, 4000, MB, 9 * MB, 70 * MB),
  });
  await fc.assert(
    fc.property(fc.array(step, { minLength: 30, maxLength: 80 }), async (steps) => {
      const { budget, open, pass } = setUp();
      const accounts = ['a', 'a', 'b', 'c'].map((host) => open(host));
      const calls = [...accounts, ...accounts].map((account) => new Reservation(account));
      const charges = calls.map(({ account }) => new Charge(account));
      for (const { action, at, bytes } of steps) {
        const call = calls[at % calls.length]!;
        const { account } = call;
        const charge = charges[at % calls.length]!;
        await [
          () => void call.reserve(bytes),
          () => void call.reserve(call.bytes + bytes),
          () => call.tryReserve(bytes),
          () => call.release(),
          () => call.setReceiving(bytes < MB),
          () => charge.tryAdd(bytes) && charge.keep(bytes),
          () => (bytes < MB ? charge.shrink(bytes) : charge.release()),
          () => account.tryAddResponse(bytes, call.bytes),
          () => account.addResponse(-Math.min(bytes, account.balance.responseBytes)),
          () => bytes === MB && account.evict(),
          () => pass(6),
        ][action]!();
        expectBalanced(budget, accounts);
      }
      for (const charge of [...charges, ...charges]) charge.release();
      expect(budget.ledger.totals).toMatchObject({ requestBytes: 0, streamBytes: 0 });
      for (const one of [...calls, ...accounts]) one.close();
      expectBalanced(budget);
      expect([budget.heldBytes, budget.queue.size, budget.accounts.size]).toEqual([0, 0, 0]);
    }),
    { numRuns: 50 },
  );
});
