// The promises of docs/design/requests.md#backpressure, under random mixes of clients.
import { describe, expect, test } from 'vitest';
import { expectBalanced } from '../../../node/src/store/rpc/memory/testing/balanced.ts';
import { isFullRun } from '../../../node/src/foundation/platform/testing/variants.ts';
import type { Call, Client, Protocol } from './clients.ts';
import { BUDGET_BYTES, RATES, World, type Kind } from './world.ts';

const RUNS = Number(process.env['BINNACLE_SIMULATION_RUNS'] ?? (isFullRun ? 3 : 1));
const MB = 1_000_000;
/** About what the stream of a watch is charged. */
const WATCH_BYTES = 2_600;
const KINDS: Kind[] = ['list', 'skewedList', 'readTxn', 'put', 'writeTxn'];
const UNKNOWN_OUTCOMES = ['etcdserver: request timed out', 'disconnected', 'canceled'];

/** Adds clients until they have asked for `totalBytes`. Some share an address. */
function crowd(world: World, totalBytes: number, rates: number[], kinds = KINDS): Client[] {
  const first = world.clients.length;
  for (let askedBytes = 0; askedBytes < totalBytes;) {
    const protocol = world.pick('grpc', 'grpc', 'json', 'websocket');
    const client = world.connect(protocol, world.pick(...rates), world.pick(0, undefined));
    for (let calls = protocol === 'grpc' ? world.pick(1, 3) : 1; calls > 0; calls--) {
      const bytes = world.pick(300_000, 500_000, 900_000);
      world.call(client, world.pick(...kinds), bytes);
      askedBytes += bytes;
    }
  }
  return world.clients.slice(first);
}

/** A fast client reads, writes and watches, and needs no more time than on an idle member. */
async function expectServed(world: World, bytes: number) {
  const start = (kind: Kind) =>
    world.call(world.connect(world.pick('grpc', 'json', 'websocket'), RATES.fast), kind, bytes);
  const watch = start('watch');
  const watcher = world.clients.at(-1)!;
  const put = world.call(world.connect('grpc', RATES.fast), 'put', bytes);
  expect(await world.finish([put, start('tinyList'), start('put')], 1)).toEqual(['ok']);
  await world.member.put('event', 'v'.repeat(bytes));
  await world.tick();
  expect(watch.receivedBytes).toBeGreaterThan(bytes);
  watcher.cancel(watch);
}

const callsOf = (clients: Client[]) => clients.flatMap(({ calls }) => calls);
const isOpen = ({ outcome }: Call) => outcome === undefined;

describe.each(Array.from({ length: RUNS }, (_, i) => i + 1))('seed %d', (seed) => {
  test('a write that is reported as rejected was not applied', async () => {
    await using world = await World.start(seed);
    for (let i = 0; i < 100; i++)
      world.call(
        world.connect(world.pick('grpc', 'grpc', 'grpc', 'json', 'websocket'), 500_000),
        'growingTxn',
        20_000,
      );
    const outcomes = await world.finish(world.calls);
    const applied = world.calls.filter((call) => world.isApplied(call));
    for (const { outcome } of applied) expect(['ok', ...UNKNOWN_OUTCOMES]).toContain(outcome);
    expect(outcomes).toContain(UNKNOWN_OUTCOMES[0]);
    expect(world.peakBytes).toBeLessThan(BUDGET_BYTES);
  });

  test.each<Kind>(['list', 'put'])(
    'while there is memory, no slow %s delays others',
    async (kind) => {
      await using world = await World.start(seed);
      for (let i = 0; i < 10; i++) world.call(world.connect('grpc', RATES.slow), kind, 800_000);
      await world.tick();
      for (let round = 0; round < 3; round++) await expectServed(world, 600_000);
    },
  );

  test('when memory runs out, small and large work both get their turn', async () => {
    await using world = await World.start(seed);
    crowd(world, 2 * BUDGET_BYTES, [RATES.slow]);
    await world.tick();
    const large = world.call(world.connect('grpc', RATES.fast), 'list', 0.55 * BUDGET_BYTES);
    for (let round = 0; round < 300 && isOpen(large); round++) {
      if (round % 5 === 0) await expectServed(world, 10_000);
      while (world.calls.filter(isOpen).length < 40) crowd(world, 1, [4 * RATES.slow]);
      await world.tick();
    }
    expect(large.outcome).toBe('ok');
  });

  test.each<[Protocol, number]>([
    ['grpc', 0.3],
    ['grpc', 0.9],
    ['json', 0.7],
  ])(
    'a list above the budget spares small calls, and idle %s watches that take %d of it',
    async (protocol, share) => {
      const budgetBytes = 2 * MB;
      await using world = await World.start(seed, budgetBytes);
      const watchers: Client[] = [];
      while (world.calls.length * WATCH_BYTES < share * budgetBytes) {
        const shared = world.connect('grpc', RATES.fast);
        watchers.push(shared);
        world.call(shared, 'watch');
        for (let i = world.pick(10, 40); i > 0; i--)
          world.call(protocol === 'grpc' ? shared : world.connect(protocol, RATES.fast), 'watch');
        await world.tick();
      }
      const watches = [...world.calls];
      const listBytes = world.pick(1.2, 3) * budgetBytes;
      const reader = world.connect(world.pick('grpc', 'json'), listBytes / 40);
      const list = world.call(reader, 'list', listBytes);
      for (let round = 0; round < 100 && isOpen(list); round++) {
        const client = world.pick(...watchers);
        const puts = Array.from({ length: world.pick(1, 20) }, () => world.call(client, 'put', 1));
        expect(await world.finish(puts, 1)).toEqual(['ok']);
      }
      expect(list.outcome).toBe('ok');
      expect(await world.finish(watches, 1)).toEqual([undefined]);
    },
  );

  test.each([
    { largeBytes: 8 * MB, pageBytes: 0.5 * MB, isShared: false },
    { largeBytes: 10 * MB, pageBytes: 2 * MB, isShared: false },
    { largeBytes: 8 * MB, pageBytes: 0.5 * MB, isShared: true },
  ])('a waiting list blocks no smaller ones, and is not starved: %o', async (sizes) => {
    const { largeBytes, pageBytes, isShared } = sizes;
    await using world = await World.start(seed, 12 * MB);
    // A client can also read one of its streams slowly, and the others at full speed.
    const reader = world.connect('grpc', isShared ? RATES.fast : RATES.slow);
    const slow = world.call(reader, 'list', 2.5 * MB);
    if (isShared) slow.rateBytes = RATES.slow;
    await world.tick();
    const large = world.call(world.connect('grpc', RATES.fast), 'list', largeBytes);
    await world.tick();
    for (let round = 0; round < 30; round++) {
      const client = isShared ? reader : world.connect(world.pick('grpc', 'json'), RATES.fast);
      expect(await world.finish([world.call(client, 'list', pageBytes)], 1)).toEqual(['ok']);
    }
    expect([slow.outcome, large.outcome]).toEqual([undefined, undefined]);

    // These overlap, so their memory is never all free.
    for (let round = 0; round < 80 && isOpen(large); round++) {
      if (world.calls.filter(isOpen).length < 12)
        world.call(world.connect('grpc', pageBytes / world.pick(5, 10)), 'list', pageBytes);
      await world.tick();
    }
    expect(large.outcome).toBe('ok');
  });

  test.each([10_000, 60_000])(
    'behind kernel buffers, readers of %d bytes per second stay, and stopped ones go',
    async (rateBytes) => {
      await using world = await World.start(seed, 24 * MB);
      const start = () => {
        const client = world.connect(world.pick('json', 'json', 'websocket'), rateBytes);
        client.link.sendBufferBytes = world.pick(3, 4) * MB;
        world.call(client, 'list', 4 * MB);
        return client;
      };
      const stopped = start();
      await world.tick();
      stopped.link.rateBytes = 0;
      const steady = Array.from({ length: 6 }, start);
      expect(await world.finish(stopped.calls, 45)).toEqual(['disconnected']);
      await world.finish(callsOf(steady), 100);
      for (const { link } of steady) link.rateBytes = RATES.fast;
      expect(await world.finish(callsOf(steady))).toEqual(['ok']);
    },
  );

  test('a bulk import of three times the budget waits', async () => {
    await using world = await World.start(seed);
    const clients = Array.from({ length: world.pick(1, 2, 10) }, () =>
      world.connect('grpc', RATES.fast),
    );
    for (let i = 0; i < 700; i++) world.call(world.pick(...clients), 'put', 70_000);
    expect(await world.finish(world.calls)).toEqual(['ok']);
    expect(world.peakBytes).toBeLessThan(BUDGET_BYTES);
  });

  test('every call of a client that makes progress succeeds, within the budget', async () => {
    await using world = await World.start(seed);
    const rates = Object.values(RATES);
    const unreliable = crowd(world, 2 * BUDGET_BYTES, [RATES.slow], [...KINDS, 'watch']);
    const healthy = crowd(world, 2 * BUDGET_BYTES, rates);
    for (let round = 0; round < 10; round++) {
      await world.tick();
      await world.member.put('event', 'v'.repeat(100_000));
      for (const client of unreliable) {
        if (world.random() < 0.2) client.link.rateBytes = 0;
        if (world.random() < 0.05) client.cancel(world.pick(...client.calls));
      }
    }
    expect(await world.finish(callsOf(healthy))).toEqual(['ok']);
    expect(callsOf(healthy).filter((call) => call.key && !world.isApplied(call))).toEqual([]);
    expect(world.peakBytes).toBeLessThan(BUDGET_BYTES);

    for (const client of unreliable) {
      client.link.rateBytes = RATES.fast;
      for (const call of client.calls) if (call.method === 'Watch') client.cancel(call);
    }
    expect(await world.finish(world.calls)).not.toContain(undefined);
    await world.tick();
    // A socket's last bytes are counted again only when the figure matters.
    const { accounts, ledger, queue } = world.server.budget;
    for (const account of accounts) account.recount();
    expect([world.server.heldBytes, ledger.totals.streamBytes, queue.size]).toEqual([0, 0, 0]);
    expect([...ledger.loans, ...ledger.uploads, ...ledger.references]).toEqual([]);
    expectBalanced(world.server.budget);
  });
});
