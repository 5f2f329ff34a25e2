import { getEventListeners } from 'node:events';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { KVService, LeaseService } from '../wire/gen/rpc.ts';
import { Client } from './client.ts';
import { LeaseLostError } from './errors.ts';
import { KeepAliver } from './keep-alive.ts';
import { Mutex } from './locks/index.ts';
import { FakeServer } from './testing/fake-server.ts';
import { FakeStore } from './testing/fake-store.ts';
import { Transport } from './transport.ts';

let server: FakeServer;

beforeEach(async () => {
  const store = new FakeStore();
  server = await FakeServer.start();
  server.on(LeaseService.leaseGrant, ({ request }) => ({ id: request.id, ttl: 60 }));
  server.on(KVService.txn, ({ request }) => store.txn(request));
});
afterEach(() => server.stop());

test('closing the client notifies the holders of leases and locks', async () => {
  const client = new Client({ endpoints: [server.endpoint] });
  const lease = await client.leases.hold(60);
  const lock = await new Mutex(await client.session(), 'l').lock();
  const lost: unknown[] = [];
  lease.on('lost', (error) => lost.push(error));
  client.close();
  expect(lease.signal.reason).toBeInstanceOf(LeaseLostError);
  expect(String(lock.signal.reason)).toContain('is lost: the client is closed');
  expect(lost).toEqual([lease.signal.reason]);
});

test('a lease granted while the client is closing is lost immediately', () => {
  const transport = new Transport({ endpoints: [server.endpoint] });
  const keeper = new KeepAliver(transport);
  keeper.close();
  transport.close();
  const reasons: unknown[] = [];
  const times = { ttl: 60, nextSendMs: 0, deadlineMs: Infinity, askedMs: undefined };
  keeper.add({
    id: 1n,
    ...times,
    onRenewed: () => {},
    onLost: (reason) => reasons.push(reason),
  });
  expect(reasons.map(String)).toEqual([expect.stringContaining('the client is closed')]);
});

test('adding a lease does not visit the others', () => {
  const transport = new Transport({ endpoints: [server.endpoint] });
  const keeper = new KeepAliver(transport);
  let visits = 0;
  const lease = { ttl: 60, nextSendMs: 0, askedMs: undefined, onRenewed() {}, onLost() {} };
  for (let id = 1n; id <= 1000n; id++)
    keeper.add({
      ...lease,
      id,
      get deadlineMs() {
        visits++;
        return Infinity;
      },
    });
  keeper.close();
  transport.close();
  expect(visits).toBeLessThan(5000);
});

test('calls and watches that share a signal add one listener to it, and all are canceled', async () => {
  using client = new Client({ endpoints: [server.endpoint] });
  const stop = new AbortController();
  const { signal } = stop;
  const keys = Array.from({ length: 100 }, (_, i) => `k${i}`);
  const calls = keys.map((key) => client.get(key, { signal }).catch(String));
  const watches = keys.map((key) => client.watch(key, { signal })[Symbol.asyncIterator]().next());
  expect(getEventListeners(signal, 'abort')).toHaveLength(1);
  stop.abort(new Error('stop'));
  expect(new Set(await Promise.all(calls))).toEqual(new Set(['Error: stop']));
  expect((await Promise.all(watches)).every(({ done }) => done)).toBe(true);
});
