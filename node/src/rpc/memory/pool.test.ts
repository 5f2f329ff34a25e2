import type { Socket } from 'node:net';
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { FakeClock } from '../../base/testing/fake-clock.ts';
import { ProcessBudget, type MemoryAccount } from '../budget.ts';
import { Upload } from './upload.ts';

const MB = 1_000_000;
const CALL = { onCancel: () => () => {} };

/** Responses wait above 30 MB, or 20 MB on one connection. */
function setUp() {
  const clock = new FakeClock();
  const budget = new ProcessBudget(100 * MB, clock);
  const evicted: string[] = [];
  const open = (host: string, unsentBytes = 0): MemoryAccount => {
    const destroy = () => evicted.push(host);
    // An account uses only these members.
    const socket = {
      destroy,
      isPaused: () => false,
      bytesRead: 0,
      bytesWritten: 0,
      writableLength: 0,
    } as unknown as Socket;
    const account = budget.open(40 * MB, socket, { remoteAddress: `${host}:1` });
    account.responses.add(unsentBytes);
    return account;
  };
  /** Lets time pass, in which `readers` read 50 kB per second. */
  const pass = async (seconds: number, readers: readonly MemoryAccount[] = []): Promise<void> => {
    for (let step = 0; step < seconds * 4; step++) {
      for (const { responses } of readers) responses.movedBytes += 12_500;
      await clock.run(250);
    }
  };
  return { clock, budget, evicted, open, pass };
}

async function respond(account: MemoryAccount, bytes: number): Promise<void> {
  for (let hasWaited = false; !account.responses.admits(bytes, hasWaited); hasWaited = true)
    await account.responses.wait(CALL);
  expect(account.tryAddResponse(bytes)).toBe(true);
}

const times = <T>(count: number, make: () => T): T[] => Array.from({ length: count }, make);

test('any responses are all sent, in bounded memory, to clients that read', async () => {
  const calls = fc.array(fc.tuple(fc.nat(9), fc.constantFrom(500, 50_000, MB, 8 * MB, 30 * MB)), {
    minLength: 50,
    maxLength: 200,
  });
  const holds = async (wanted: [number, number][]): Promise<void> => {
    const { clock, budget, evicted, open } = setUp();
    const accounts = times(10, () => open('a'));
    let left = wanted.length;
    for (const [at, bytes] of wanted) void respond(accounts[at]!, bytes).then(() => left--);
    for (let step = 0; step < 2000 && (left > 0 || budget.heldBytes > 0); step++) {
      await clock.run(250);
      expect(budget.heldBytes).toBeLessThan(105 * MB);
      for (const { responses } of accounts) {
        responses.movedBytes += MB;
        responses.release(Math.min(responses.bytes, 5 * MB));
      }
    }
    expect([left, budget.heldBytes, evicted]).toEqual([0, 0, []]);
  };
  await fc.assert(fc.asyncProperty(calls, holds), { numRuns: 20 });
});

test('clients that have stopped reading are evicted only when another call waits', async () => {
  const { budget, evicted, open, pass } = setUp();
  const reader = open('reader', 10 * MB);
  for (const [host, bytes] of Object.entries({ large: 14 * MB, small: 7 * MB })) open(host, bytes);
  await pass(100, [reader]);
  expect(evicted).toEqual([]);
  await Promise.all([respond(open('new'), MB), pass(1, [reader])]);
  expect([evicted, budget.evictions.not_reading]).toEqual([['large'], 1]);
});

test('neither slow readers nor a stalled client that holds little are evicted', async () => {
  const { evicted, open, pass } = setUp();
  const readers = times(16, () => open('a', 2 * MB));
  open('a', MB);
  void respond(open('a'), MB);
  await pass(100, readers);
  expect(evicted).toEqual([]);
});

test('small responses and other clients overtake the client that fills the pool', async () => {
  const { open, pass } = setUp();
  const readers = times(16, () => open('a', 2 * MB));
  const [same, small, other] = [open('a'), open('a'), open('b')];
  void Promise.all([respond(same, MB), respond(small, 9_000), respond(other, MB)]);
  await pass(1, readers);
  expect([same, small, other].map(({ heldBytes }) => heldBytes)).toEqual([0, 9_000, MB]);
});

test('a new call does not wait for each of many stalled clients in turn', async () => {
  const { open, pass } = setUp();
  void times(500, () => respond(open('a'), 2 * MB).catch(() => {}));
  await pass(1);
  const late = open('a');
  void respond(late, MB);
  await pass(3);
  expect(late.heldBytes).toBe(MB);
});

test('a buffer that many responses share counts once', () => {
  const { budget, open } = setUp();
  const event = new Uint8Array(MB);
  const watchers = times(600, () => open('a', MB));
  for (const { responses } of watchers) responses.refer(event, 1);
  expect(budget.heldBytes).toBe(MB);
  for (const { responses } of watchers) {
    responses.refer(event, -1);
    responses.release(MB);
  }
  expect(budget.heldBytes).toBe(0);
});

test('one response of any size delays nothing, and a second only large ones', () => {
  const { open } = setUp();
  const accounts = [open('a', 300 * MB), open('a')];
  const admitted = (bytes: number) => accounts.map((one) => one.responses.admits(bytes, false));
  expect(admitted(MB)).toEqual([true, true]);
  open('a', 300 * MB);
  expect([admitted(MB), admitted(9_000)]).toEqual([
    [false, false],
    [true, true],
  ]);
});

test('a response that had its turn causes no rejection on its connection', () => {
  const account = setUp().open('a', 19 * MB);
  account.responses.built(20 * MB);
  expect([20 * MB, 100].map((bytes) => account.tryAddResponse(bytes))).toEqual([true, true]);
});

test('responses that become ready together are built a few at a time', async () => {
  const { open, pass } = setUp();
  const [first, second] = [open('a'), open('a')];
  first.responses.built(9 * MB);
  void respond(second, MB);
  expect(second.heldBytes).toBe(0);
  await pass(0.25);
  expect(second.heldBytes).toBe(MB);
});

test('uploads take turns, and those that never arrive make way', async () => {
  const { budget, open, pass } = setUp();
  const uploads = times(16, () => new Upload(open('a').uploads, MB, () => {}));
  const granted = () => uploads.filter(({ isGranted }) => isGranted).length;
  expect(granted()).toBe(13);
  await pass(11);
  expect(granted()).toBe(16);
  expect(budget.evictions.not_sending).toBeGreaterThan(0);
});

test('unfinished requests that fill the budget are evicted', async () => {
  const { open, pass } = setUp();
  times(100, () => open('a').tryAdd(MB));
  await pass(11);
  expect([open('a').tryAdd(100), open('a').tryAdd(MB)]).toEqual([true, false]);
  await pass(1);
  expect(open('a').tryAdd(MB)).toBe(true);
});
