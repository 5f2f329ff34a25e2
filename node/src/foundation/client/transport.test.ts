import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { GrpcStatus } from '../base/errors.ts';
import { AuthService, KVService, LeaseService } from '../wire/gen/rpc.ts';
import { Client } from './client.ts';
import { FakeServer, Failure } from './testing/fake-server.ts';
import { op } from './txn.ts';

let server: FakeServer;
let client: Client;
const others: { stop(): void }[] = [];

beforeEach(async () => {
  server = await FakeServer.start();
  client = new Client({ endpoints: [server.endpoint] });
});
afterEach(() => {
  vi.useRealTimers();
  client.close();
  server.stop();
  for (const other of others.splice(0)) other.stop();
});

/** Fails the first `count` calls of a method, then succeeds. */
function failing(count: number, code: number, text: string): () => object {
  let left = count;
  return () => {
    if (left-- > 0) throw new Failure(code, text);
    return {};
  };
}

describe('a failed call', () => {
  test.each([
    'etcdserver: request timed out',
    'etcdserver: leader changed',
    'etcdserver: no leader',
    'the connection was reset',
  ])('that reads is retried after Unavailable: %s', async (text) => {
    server.on(KVService.range, failing(2, GrpcStatus.Unavailable, text));
    await client.range('a');
    expect(server.calls).toHaveLength(3);
  });

  test('is not reported as not executed if an earlier attempt may have been', async () => {
    vi.useFakeTimers({ toFake: ['Date'] });
    server.on(LeaseService.leaseRevoke, () => {
      if (server.calls.length === 1)
        throw new Failure(GrpcStatus.Unavailable, 'etcdserver: request timed out');
      vi.setSystemTime(Date.now() + 3_600_000); // past the deadline
      throw new Failure(GrpcStatus.Unavailable, 'there is no connection available');
    });
    await expect(client.leases.revoke(1n)).rejects.toThrow('request timed out');
    expect(server.calls).toHaveLength(2);
  });

  test.each([
    'etcdserver: request timed out',
    'etcdserver: leader changed',
    'etcdserver: server stopped',
    'the connection was reset',
  ])('that writes is not retried, because it may have been executed: %s', async (text) => {
    const response = failing(1, GrpcStatus.Unavailable, text);
    server.on(KVService.put, response);
    await expect(client.put('a', 'b')).rejects.toThrow(text);
    expect(server.calls).toHaveLength(1);
  });

  test.each([
    [GrpcStatus.DeadlineExceeded, 'context deadline exceeded'],
    [GrpcStatus.Canceled, 'context canceled'],
    [GrpcStatus.ResourceExhausted, 'etcdserver: too many requests'],
  ])('that writes is not resent after status %i before its own deadline', async (code, text) => {
    server.on(KVService.put, failing(1, code, text));
    await expect(client.put('a', 'b')).rejects.toThrow(text);
    expect(server.calls).toHaveLength(1);
  });

  test('that writes is not retried if the connection breaks', async () => {
    const second = await FakeServer.start();
    others.push(second);
    for (const each of [server, second]) {
      each.on(KVService.put, ({ hangUp }) => {
        hangUp();
        return {};
      });
    }
    const both = new Client({ endpoints: [server.endpoint, second.endpoint] });
    others.push({ stop: () => both.close() });
    await expect(both.put('a', 'b')).rejects.toMatchObject({ status: GrpcStatus.Unavailable });
    expect(server.calls.length + second.calls.length).toBe(1);
  });

  test('that was never sent is retried on another member', async () => {
    server.on(KVService.put, () => ({}));
    const half = new Client({ endpoints: ['127.0.0.1:1', server.endpoint] });
    others.push({ stop: () => half.close() });
    for (let i = 0; i < 4; i++) await half.put('a', String(i));
    expect(server.calls).toHaveLength(4);
  });

  test('that a learner rejects is retried on another member', async () => {
    const voter = await FakeServer.start();
    others.push(voter);
    const text = 'etcdserver: rpc not supported for learner';
    server.on(KVService.put, failing(100, GrpcStatus.FailedPrecondition, text));
    voter.on(KVService.put, () => ({}));
    await expect(client.put('a', 'b')).rejects.toMatchObject({ code: 'NotSupportedForLearner' });
    const both = new Client({ endpoints: [server.endpoint, voter.endpoint] });
    others.push({ stop: () => both.close() });
    for (let i = 0; i < 4; i++) await both.put('a', 'b');
    expect(voter.calls).toHaveLength(4);
  });

  test('of a transaction is retried only if it is read-only', async () => {
    const text = 'etcdserver: request timed out';
    server.on(KVService.txn, failing(1, GrpcStatus.Unavailable, text));
    await client.txn().thenDo(op.get('a')).commit();
    expect(server.calls).toHaveLength(2);
    server.on(KVService.txn, failing(1, GrpcStatus.Unavailable, text));
    await expect(client.txn().thenDo(op.put('a', 'b')).commit()).rejects.toThrow(text);
    expect(server.calls).toHaveLength(3);
  });

  test('stops retrying at its deadline', async () => {
    vi.useFakeTimers({ toFake: ['Date'] });
    server.on(KVService.range, () => {
      vi.setSystemTime(Date.now() + 40_000);
      throw new Failure(GrpcStatus.Unavailable, 'etcdserver: no leader');
    });
    await expect(client.get('a', { timeoutMs: 100_000 })).rejects.toThrow('no leader');
    expect(server.calls).toHaveLength(3);
  });
});

describe('a lease', () => {
  test('is granted once even if the first response is lost', async () => {
    const granted: bigint[] = [];
    server.on(LeaseService.leaseGrant, ({ request }) => {
      if (granted.includes(request.id)) throw new Failure(9, 'etcdserver: lease already exists');
      granted.push(request.id);
      throw new Failure(GrpcStatus.Unavailable, 'etcdserver: request timed out');
    });
    server.on(LeaseService.leaseTimeToLive, () => ({ ttl: 9, grantedTtl: 10 }));
    expect(await client.leases.grant(10)).toEqual({ id: granted[0], ttl: 10 });
    expect(granted).toHaveLength(1);
  });
});

describe('user and password', () => {
  test('are exchanged for a token once, and again when it is rejected', async () => {
    let tokens = 0;
    let refused = '';
    server.on(AuthService.authenticate, ({ request, token }) => {
      expect(request).toMatchObject({ name: 'root', password: 'secret' });
      expect(token).toBeUndefined();
      return { token: `token-${++tokens}` };
    });
    const used: (string | undefined)[] = [];
    server.on(KVService.put, ({ token }) => {
      used.push(token);
      if (token === refused) throw new Failure(16, 'etcdserver: invalid auth token');
      return {};
    });
    const user = new Client({ endpoints: [server.endpoint], user: 'root', password: 'secret' });
    others.push({ stop: () => user.close() });
    await Promise.all([user.put('a', '1'), user.put('a', '2')]);
    expect(used).toEqual(['token-1', 'token-1']);
    refused = 'token-1';
    await user.put('a', '3');
    expect(used.slice(2)).toEqual(['token-1', 'token-2']);
  });

  test('do not delay an aborted call, which then writes nothing', async () => {
    const user = new Client({ endpoints: [server.endpoint], user: 'root', password: 'x' });
    others.push({ stop: () => user.close() });
    const abort = new AbortController();
    server.on(AuthService.authenticate, () => {
      abort.abort(new Error('enough'));
      return { token: 'late' };
    });
    await expect(user.put('a', 'b', { signal: abort.signal })).rejects.toThrow('enough');
    expect(server.calls).toEqual([AuthService.authenticate.path]);
  });

  test('that are wrong fail the call', async () => {
    const text = 'etcdserver: authentication failed, invalid user ID or password';
    server.on(AuthService.authenticate, failing(1e6, GrpcStatus.InvalidArgument, text));
    const user = new Client({ endpoints: [server.endpoint], user: 'root', password: 'wrong' });
    others.push({ stop: () => user.close() });
    await expect(user.get('a')).rejects.toMatchObject({ code: 'AuthFailed' });
    expect(server.calls).toEqual([AuthService.authenticate.path]);
  });

  test('are ignored while authentication is disabled', async () => {
    const text = 'etcdserver: authentication is not enabled';
    server.on(AuthService.authenticate, failing(1e6, GrpcStatus.FailedPrecondition, text));
    server.on(KVService.range, ({ token }) => {
      expect(token).toBeUndefined();
      return {};
    });
    const user = new Client({ endpoints: [server.endpoint], user: 'root', password: 'x' });
    others.push({ stop: () => user.close() });
    expect(await user.get('a')).toBeUndefined();
  });

  test('a supplied token is sent unchanged and never refreshed', async () => {
    server.on(KVService.range, () => {
      throw new Failure(16, 'etcdserver: invalid auth token');
    });
    const user = new Client({ endpoints: [server.endpoint], token: 'mine' });
    others.push({ stop: () => user.close() });
    await expect(user.get('a')).rejects.toMatchObject({ code: 'InvalidAuthToken' });
    expect(server.calls).toHaveLength(1);
  });
});
