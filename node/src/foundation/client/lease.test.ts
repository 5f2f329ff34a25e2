// When a lease counts as lost. A holder that overestimates this keeps acting after another has
// taken over.
import { getEventListeners } from 'node:events';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { GrpcStatus } from '../base/errors.ts';
import { LeaseService } from '../wire/gen/rpc.ts';
import { Client } from './client.ts';
import { KeepAliver } from './keep-alive.ts';
import { FakeServer, Failure } from './testing/fake-server.ts';

let server: FakeServer;
let client: Client;

beforeEach(async () => {
  server = await FakeServer.start();
  client = new Client({ endpoints: [server.endpoint] });
});
afterEach(() => {
  client.close();
  server.stop();
  vi.restoreAllMocks();
});

/** The deadline of a new lease, on the performance.now() clock. */
async function deadlineOfNew(): Promise<number> {
  const add = vi.spyOn(KeepAliver.prototype, 'add');
  const lease = await client.leases.hold(60);
  expect(lease.ttl).toBe(60);
  return add.mock.lastCall?.[0].deadlineMs ?? NaN;
}

test("a new lease's TTL counts from the request, not from the response", async () => {
  const now = vi.spyOn(performance, 'now').mockReturnValue(1_000);
  server.on(LeaseService.leaseGrant, ({ request }) => {
    now.mockReturnValue(6_000);
    return { id: request.id, ttl: 60 };
  });
  expect(await deadlineOfNew()).toBe(61_000);
});

test('a lease whose first response was lost gets only its remaining TTL', async () => {
  const responses = [
    new Failure(GrpcStatus.Unavailable, 'lost'),
    new Failure(GrpcStatus.FailedPrecondition, 'etcdserver: lease already exists'),
  ];
  server.on(LeaseService.leaseGrant, () => {
    throw responses.shift()!;
  });
  const now = vi.spyOn(performance, 'now').mockReturnValue(1_000);
  server.on(LeaseService.leaseTimeToLive, ({ request }) => {
    now.mockReturnValue(3_000);
    return { id: request.id, ttl: 7, grantedTtl: 60 };
  });
  expect(await deadlineOfNew()).toBe(8_000);
});

test('a revoke that is resent only for a new token still reports a missing lease', async () => {
  const errors = [
    new Failure(GrpcStatus.Unauthenticated, 'etcdserver: invalid auth token'),
    new Failure(GrpcStatus.NotFound, 'etcdserver: requested lease not found'),
  ];
  server.on(LeaseService.leaseRevoke, () => {
    throw errors.shift()!;
  });
  await expect(client.leases.revoke(1n)).rejects.toMatchObject({ code: 'LeaseNotFound' });
});

test('a renewal leaves no listener on its signal', async () => {
  const { signal } = new AbortController();
  await client.leases.keepAliveOnce(1n, { signal });
  expect(getEventListeners(signal, 'abort')).toEqual([]);
});
