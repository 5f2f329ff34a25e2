// A client that knows the endpoints of a primary and of its standby.
import { once } from 'node:events';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { GrpcStatus } from '../base/errors.ts';
import { NOT_CONNECTED } from '../base/resend.ts';
import { ArchiveService } from '../wire/gen/archive.ts';
import {
  AuthService,
  KVService,
  LeaseService,
  ResponseHeader,
  WatchResponse,
} from '../wire/gen/rpc.ts';
import { Client } from './client.ts';
import { FakeServer, Failure } from './testing/fake-server.ts';

const INVALID_TOKEN = 'etcdserver: invalid auth token';
const headerOf = (clusterId: bigint) => ResponseHeader.create({ clusterId });

let promoted: FakeServer;

beforeEach(async () => {
  promoted = await FakeServer.start();
  promoted.clusterId = 0xbn;
});
afterEach(() => promoted.stop());

describe('a session that is renewed by another cluster', () => {
  /** Cluster `a` grants the lease, and its first renewal is due after a second. */
  function openSession(client: Client) {
    promoted.on(LeaseService.leaseGrant, ({ request: { id } }) => {
      return { header: headerOf(0xan), id, ttl: 3 };
    });
    return client.session();
  }
  const reportPromotion = (promotion: object, clusterId = 'b') =>
    promoted.on(ArchiveService.origin, () => {
      return { promotion: JSON.stringify({ ...promotion, clusterId }) };
    });

  test('continues after a planned move', async () => {
    reportPromotion({ kind: 'planned', sourceId: 'a' });
    using client = new Client({ endpoints: [promoted.endpoint] });
    const { lease, signal } = await openSession(client);
    await Promise.race([once(lease, 'renewed'), once(lease, 'lost')]);
    expect(signal.reason).toBeUndefined();
  });

  test.each([
    ['a forced promotion', () => reportPromotion({ kind: 'forced', sourceId: 'a' })],
    ['a move from a third cluster', () => reportPromotion({ kind: 'planned', sourceId: 'c' })],
    ['a move and a restore', () => reportPromotion({ kind: 'planned', sourceId: 'a' }, 'c')],
    ['a restore', () => promoted.on(ArchiveService.origin, () => ({ header: headerOf(0xbn) }))],
    ['a restore of etcd, which has no such call', () => {}],
  ])('ends after %s', async (_, arrange) => {
    arrange();
    using client = new Client({ endpoints: [promoted.endpoint] });
    const { lease, signal } = await openSession(client);
    await Promise.race([once(lease, 'renewed'), once(lease, 'lost')]);
    expect(String(signal.reason)).toContain('the cluster was restored');
  });
});

describe('a login, while the former primary still issues tokens,', () => {
  let former: FakeServer[];
  let client: Client;

  beforeEach(async () => {
    former = await Promise.all(Array.from({ length: 5 }, () => FakeServer.start()));
    for (const server of former) {
      server.on(AuthService.authenticate, () => ({ token: 'former' }));
      server.on(KVService.put, () => {
        throw new Failure(GrpcStatus.Unavailable, NOT_CONNECTED);
      });
      server.onWatchRequest = (call) => call.fail(GrpcStatus.Unavailable, NOT_CONNECTED);
    }
    promoted.on(AuthService.authenticate, () => ({ token: 'promoted' }));
    const endpoints = [...former, promoted].map(({ endpoint }) => endpoint);
    client = new Client({ endpoints, user: 'shop', password: 'secret' });
    for (const server of [...former, promoted]) {
      server.on(KVService.range, () => ({}));
      await client.range('connects', { endpoint: server.endpoint });
    }
    // The next call goes to the promoted member, and the one after it to the former primary.
    client.setEndpoints([promoted.endpoint, ...endpoints.slice(0, -1)]);
  });
  afterEach(() => {
    client.close();
    for (const server of former) server.stop();
  });
  const logins = (server: FakeServer) =>
    server.calls.filter((path) => path === AuthService.authenticate.path).length;

  test('is repeated at the member that rejected the token of a call', async () => {
    promoted.on(KVService.put, ({ token }) => {
      if (token !== 'promoted') throw new Failure(GrpcStatus.Unauthenticated, INVALID_TOKEN);
      return {};
    });
    await client.put('key', 'value');
    expect([former.map(logins), logins(promoted)]).toEqual([[1, 0, 0, 0, 0], 1]);
  });

  test('is repeated at the member that rejected the token of a watch', async () => {
    promoted.onWatchRequest = (call) => {
      const rejection = call.token !== 'promoted' && {
        canceled: true,
        cancelReason: `rpc error: code = Unauthenticated desc = ${INVALID_TOKEN}`,
      };
      call.send(WatchResponse.create({ created: true, ...rejection }));
    };
    await client.watch('key').created;
    expect([former.map(logins), logins(promoted)]).toEqual([[1, 0, 0, 0, 0], 1]);
  });
});
