// Locks whose keys change behind their session's back, and the conveniences, on Binnacle and on
// etcd.
import { once } from 'node:events';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { z } from 'zod';
import {
  Client,
  Election,
  InvalidValueError,
  LeaseLostError,
  LockLostError,
  Mutex,
  type Session,
} from '../../../node/src/foundation/client/index.ts';
import { BINARY } from '../../support/binary.ts';
import { startCluster, type TestCluster } from '../../support/cluster.ts';
import { startCuttingProxy } from '../../support/cutting-proxy.ts';
import { oracle } from '../../support/paths.ts';
import { runBinnacle } from '../../support/run-binnacle.ts';

/** Runs the check that follows each renewal, without waiting a third of the TTL for it. */
const audit = (session: Session) => session.lease.emit('renewed', session.lease.ttl);
const afterAudits = <T>(session: Session, read: () => T) =>
  expect.poll(() => (audit(session), read()));

describe.each([
  ['Binnacle', BINARY],
  ['etcd', oracle('etcd')],
])('%s', (_, binary) => {
  let cluster: TestCluster;
  let client: Client;
  beforeAll(async () => {
    const flags = ['--max-txn-ops', '16'];
    cluster = await startCluster({ flags, place: () => ({ launch: () => ({ binary }) }) });
    client = new Client({ endpoints: cluster.endpoints, timeoutMs: 60_000 }).namespace('app/');
  });
  afterAll(() => (client.close(), cluster.stop()));

  const watchers = async () =>
    Number(
      /^etcd_debugging_mvcc_watcher_total (\d+)/m.exec(
        await cluster.get(cluster.member(0), '/metrics'),
      )![1],
    );

  test('only a leadership whose `ended` is read uses a watcher', async () => {
    await using session = await client.session();
    await new Mutex(session, 'quiet').lock();
    const leadership = await new Election(session, 'quiet-leader').campaign('me');
    using probe = client.watch('probe');
    await probe.created;
    expect(await watchers()).toBe(1);
    expect(leadership.ended.aborted).toBe(false);
    await expect.poll(watchers).toBe(2);
  });

  test.each([1, 40])('released keys that come back are deleted, among %i names', async (count) => {
    await using session = await client.session();
    const { lease } = session;
    const keys: string[] = [];
    for (let i = 0; i < count; i++) {
      await using lock = await new Mutex(session, `back/${i}`).lock();
      keys.push(lock.key);
    }
    const held = await new Mutex(session, 'back/held').lock();
    // The program's own key has the same form as that of a lock.
    const own = `back/service/${lease.id.toString(16)}`;
    for (const key of [...keys, own]) await client.put(key, '', { lease });
    const stored = async () =>
      (await client.range('back/', { prefix: true })).kvs.map((kv) => kv.keyText());
    await afterAudits(session, stored).toEqual([held.key, own]);
    expect([held.signal.aborted, session.signal.aborted]).toEqual([false, false]);
  });

  test('a holder and a waiter are told that their keys were replaced', async () => {
    await using first = await client.session();
    await using second = await client.session();
    const held = await new Mutex(first, 'told').lock();
    const waiting = new Mutex(second, 'told').lock().catch((error: unknown) => error);
    await expect.poll(() => client.count('told/', { prefix: true })).toBe(2);
    await client.delete(`told/${second.lease.id.toString(16)}`);
    audit(second);
    expect(await waiting).toBeInstanceOf(LockLostError);

    await client.delete(held.key);
    await client.put(held.key, '', { lease: first.lease });
    await afterAudits(first, () => held.signal.reason).toBeInstanceOf(LockLostError);
    await expect.poll(() => client.count('told/', { prefix: true })).toBe(0);
    expect(await new Mutex(first, 'told').tryLock()).toBeDefined();
  });

  test('closing a lost session succeeds, and closing without a connection fails', async () => {
    const session = await client.session();
    await client.leases.revoke(session.lease);
    await session.close();
    const other = new Client({ endpoints: cluster.endpoints });
    const cutOff = await other.session({ ttl: 2 });
    other.close();
    await expect(cutOff.close()).rejects.toThrow('the client is closed');
  });

  test('withLock excludes other calls, fences writes, and releases however it ends', async () => {
    let inside = 0;
    const revisions = await Promise.all(
      [1, 2, 3].map(() =>
        client.withLock('with', async ({ isHeld, revision }) => {
          expect(++inside).toBe(1);
          await client.transaction((tx) => tx.require(isHeld()));
          inside--;
          return revision;
        }),
      ),
    );
    expect(new Set(revisions).size).toBe(3);

    const cancel = new AbortController();
    const canceled = client.withLock(
      'with',
      async ({ signal }) => {
        await expect(client.withLock('with', () => {}, { timeoutMs: 300 })).rejects.toThrow(
          'deadline',
        );
        cancel.abort(new Error('enough'));
        signal.throwIfAborted();
      },
      { signal: cancel.signal },
    );
    await expect(canceled).rejects.toThrow('enough');
    const lost = client.withLock(
      'with',
      async ({ key, signal }) => {
        const { lease } = (await client.get(key))!;
        await Promise.all([once(signal, 'abort'), client.leases.revoke(lease)]);
        signal.throwIfAborted();
      },
      { ttl: 5 },
    );
    await expect(lost).rejects.toThrow(/is lost|has lost/);
    expect(await client.count('with/', { prefix: true })).toBe(0);
  });

  test('putWithTtl expires its key, and revokes its lease only after a refusal', async () => {
    await client.putWithTtl('brief', 'v', 2);
    await expect.poll(() => client.get('brief')).toBeUndefined();

    const before = await client.leases.list();
    await expect(client.putWithTtl('large', 'x'.repeat(3e6), 600)).rejects.toThrow(
      'larger than max',
    );
    expect(before).toEqual(expect.arrayContaining(await client.leases.list()));

    const proxy = await startCuttingProxy(Number(new URL(cluster.member(0).clientUrl).port));
    onTestFinished(() => proxy.close());
    using cut = new Client({ endpoints: [`127.0.0.1:${proxy.port}`] });
    const grant = cut.leases.grant.bind(cut.leases);
    const revoked: unknown[] = [];
    cut.leases.grant = (...args) => grant(...args).finally(() => proxy.cutAfter('down', 1));
    cut.leases.revoke = async (lease) => void revoked.push(lease);
    await expect(cut.putWithTtl('app/uncertain', 'v', 600)).rejects.toThrow();
    expect(revoked).toEqual([]);
  });

  test('getJson and putJson validate, and an invalid value is not written', async () => {
    const Job = z.object({ tries: z.int().default(0) });
    expect(await client.getJson('job', Job)).toBeUndefined();
    await client.putJson('job', Job, {});
    await expect(client.putJson('job', Job, { tries: 0.5 })).rejects.toThrow(InvalidValueError);
    expect(await client.getJson('job', Job)).toEqual({ tries: 0 });
    await client.put('job', '{');
    await expect(client.getJson('job', Job)).rejects.toThrow('"job" is invalid');
  });
});

test('an in-place restore ends every lease, and a session deletes its keys at once', async () => {
  const cluster = await startCluster();
  onTestFinished(() => cluster.stop());
  using client = new Client({ endpoints: cluster.endpoints, timeoutMs: 60_000 });
  const backups = join(cluster.directory, 'backups');
  const binnacle = async (...args: string[]) => {
    const outcome = await runBinnacle([...args, '--endpoints', cluster.endpoints[0]!], {}, 100_000);
    expect(outcome).toMatchObject({ code: 0 });
  };
  const session = await client.session({ ttl: 30 });
  const lease = await client.leases.hold(30);
  const lock = await new Mutex(session, 'job').lock();
  await binnacle('backup', 'run', backups, '--status-file', `${backups}.json`);
  await lock.release();
  await binnacle('restore', '--from', backups, '--in-place', '--yes=binnacle');

  await expect.poll(() => session.signal.aborted && lease.signal.aborted).toBe(true);
  expect(session.signal.reason).toBeInstanceOf(LeaseLostError);
  expect(session.signal.reason.message).toContain('restored');
  await expect.poll(() => client.leases.list(), { timeout: 10_000 }).toEqual([lease.id]);
  await client.withLock('job', ({ revision }) => expect(revision).toBeGreaterThan(1e9));
});
