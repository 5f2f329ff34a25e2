import http2, { type ClientHttp2Session } from 'node:http2';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { KVService, ResponseHeader, WatchResponse } from '../wire/gen/rpc.ts';
import { Client } from './client.ts';
import { KeepAliver } from './keep-alive.ts';
import { FakeServer } from './testing/fake-server.ts';
import { Transport } from './transport.ts';
import { WatchHub } from './watch-hub.ts';

const WAIT = { timeout: 10_000, interval: 5 };
let server: FakeServer;
let client: Client;
let transport: Transport;
let connections: ClientHttp2Session[];

beforeEach(async () => {
  server = await FakeServer.start();
  server.on(KVService.put, () => ({}));
  server.onWatchRequest = (call, { createRequest }) => {
    const watchId = BigInt(call.requests.length - 1);
    if (createRequest) call.send(WatchResponse.create({ created: true, watchId }));
  };
  connections = [];
  const { connect } = http2;
  vi.spyOn(http2, 'connect').mockImplementation((authority, options) => {
    connections.push(connect(authority, options));
    return connections.at(-1)!;
  });
  client = new Client({ endpoints: [server.endpoint], keepAliveTimeMs: 20 });
  transport = new Transport({ endpoints: [server.endpoint] });
});
afterEach(() => {
  vi.restoreAllMocks();
  client.close();
  transport.close();
  server.stop();
});

const openConnections = (): number => connections.filter(({ destroyed }) => !destroyed).length;

/** Leaves the newest connection one stream ID. */
function skipToLastId(): void {
  // @types/node lacks this method.
  const session = connections.at(-1) as ClientHttp2Session & { setNextStreamID(id: number): void };
  session.setNextStreamID(2 ** 31 - 1);
}

/** Resolves once the lease is renewed. Removing it is up to the caller. */
const renew = (keeper: KeepAliver, id: bigint): Promise<unknown> =>
  new Promise((onRenewed, onLost) => {
    const times = { ttl: 60, nextSendMs: 0, deadlineMs: Infinity, askedMs: undefined };
    keeper.add({ id, ...times, onRenewed, onLost });
  });

describe('a connection without stream IDs', () => {
  test('is replaced and closed, and each write is sent exactly once', async () => {
    await client.put('a', 'b');
    for (let round = 1; round <= 3; round++) {
      skipToLastId();
      await Promise.all(Array.from({ length: 10 }, () => client.put('a', 'b')));
      expect(server.calls).toHaveLength(1 + 10 * round);
      expect(connections).toHaveLength(1 + round);
    }
    await vi.waitFor(() => expect(openConnections()).toBe(1), WAIT);
  });

  test('keeps serving its watch, and is closed when the watch ends', async () => {
    const watch = client.watch('k');
    await watch.created;
    skipToLastId();
    for (let i = 0; i < 3; i++) await client.put('a', 'b');
    const ping = vi.spyOn(connections[0]!, 'ping');
    await vi.waitFor(() => expect(ping.mock.calls.length).toBeGreaterThan(1), WAIT);
    expect(server.watches).toHaveLength(1);
    server.watches[0]!.send(
      WatchResponse.create({ header: ResponseHeader.create({ revision: 7 }) }),
    );
    for await (const { revision } of watch) {
      expect(revision).toBe(7);
      break;
    }
    await vi.waitFor(() => expect(connections[0]!.destroyed).toBe(true), WAIT);
    expect(openConnections()).toBe(1);
  });

  test('is closed with the client', async () => {
    await client.watch('k').created;
    skipToLastId();
    for (let i = 0; i < 3; i++) await client.put('a', 'b');
    client.close();
    await vi.waitFor(() => expect(openConnections()).toBe(0), WAIT);
  });

  describe('is replaced when it rejects', () => {
    beforeEach(async () => {
      const put = () => transport.unary(KVService.put, KVService.put.request.create(), once);
      const once = { retry: 'once' } as const;
      await put();
      skipToLastId();
      await put();
    });

    test.each([true, false])('a watch stream (resumes: %s)', async (resumes) => {
      const hub = new WatchHub(transport, { resumes });
      await hub.watch('k', {}).created;
      hub.close();
      expect(connections).toHaveLength(2);
    });

    test('a lease stream', async () => {
      const keeper = new KeepAliver(transport);
      await renew(keeper, 1n);
      keeper.close();
      expect(connections).toHaveLength(2);
    });
  });

  test('does not fail a snapshot', async () => {
    await client.put('a', 'b');
    skipToLastId();
    await client.put('a', 'b');
    // The fake server has no such method, so this error shows that the request arrived.
    await expect(client.maintenance.snapshot().next()).rejects.toThrow('does not implement');
  });
});

describe("a canceled stream leaves nothing in grpc-js's retry buffer", () => {
  async function expectEmptyBuffer(): Promise<void> {
    await transport.unary(KVService.put, KVService.put.request.create(), { retry: 'once' });
    const channel = (await transport.pool.ready(Infinity)).channel.grpc.getChannel();
    const size = 'internalChannel.retryBufferTracker.allocatedPerCall.size';
    await vi.waitFor(() => expect(channel).toHaveProperty(size, 0), WAIT);
  }

  test.each([0, 3])('after the only watch, with %i more being created', async (pending) => {
    const hub = new WatchHub(transport);
    for (let i = 0; i < 5; i++) {
      const first = hub.watch('k', {});
      await first.created;
      const others = Array.from({ length: pending }, () => hub.watch('k', {}));
      for (const watch of [first, ...others]) watch.cancel();
    }
    await expectEmptyBuffer();
  });

  test('after the last lease, whose renewal was just sent', async () => {
    const keeper = new KeepAliver(transport);
    await renew(keeper, 1n);
    void renew(keeper, 2n);
    for (const id of [1n, 2n]) keeper.remove(id);
    await expectEmptyBuffer();
  });
});
