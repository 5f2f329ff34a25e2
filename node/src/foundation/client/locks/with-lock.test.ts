import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { GrpcStatus } from '../../base/errors.ts';
import { KVService, LeaseService } from '../../wire/gen/rpc.ts';
import { Client } from '../client.ts';
import { pause } from '../retry.ts';
import { Failure, FakeServer } from '../testing/fake-server.ts';
import { FakeStore } from '../testing/fake-store.ts';

let server: FakeServer;
let client: Client;
let store: FakeStore;

beforeEach(async () => {
  server = await FakeServer.start();
  client = new Client({ endpoints: [server.endpoint] });
  store = new FakeStore();
  server.on(LeaseService.leaseGrant, ({ request }) => ({ id: request.id, ttl: 60 }));
  server.on(LeaseService.leaseRevoke, () => ({}));
  server.on(KVService.range, ({ request }) => store.range(request));
  server.on(KVService.txn, ({ request }) => store.txn(request));
});
afterEach(() => {
  client.close();
  server.stop();
  vi.restoreAllMocks();
});

test('the wait gets only the time that opening the session has left', async () => {
  store.put('q/other');
  const now = vi.spyOn(performance, 'now').mockReturnValue(0);
  server.on(LeaseService.leaseGrant, ({ request }) => {
    now.mockReturnValue(3_600_000 - 50);
    return { id: request.id, ttl: 7_200 };
  });
  const call = client.withLock('q', () => {}, { timeoutMs: 3_600_000 });
  await expect(call).rejects.toMatchObject({ status: GrpcStatus.DeadlineExceeded });
});

test('the timeout does not apply to the function', async () => {
  await client.get('connect');
  const call = client.withLock('q', ({ signal }) => pause(600, signal), { timeoutMs: 500 });
  await expect(call).resolves.toBeUndefined();
});

test('an abort during an outage returns before the revocation, which continues', async () => {
  store.put('q/other');
  const abort = new AbortController();
  const call = client.withLock('q', () => {}, { signal: abort.signal });
  await expect.poll(() => server.watches).toHaveLength(1);
  for (const method of [KVService.txn, LeaseService.leaseRevoke])
    server.on<unknown, unknown>(method, () => {
      throw new Failure(GrpcStatus.Unavailable, 'etcdserver: no leader');
    });
  abort.abort(new Error('enough'));
  await expect(call).rejects.toThrow('enough');
  const revoke = vi.fn(() => ({}));
  server.on(LeaseService.leaseRevoke, revoke);
  await expect.poll(() => revoke.mock.calls).toHaveLength(1);
});
