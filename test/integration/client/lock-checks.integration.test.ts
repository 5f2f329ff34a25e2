// The periodic check of locks and elections, when permissions or limits reject some of its reads.
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import {
  Client,
  Election,
  LockLostError,
  Mutex,
  type Session,
} from '../../../node/src/foundation/client/index.ts';
import { sleep } from '../../../node/src/foundation/platform/testing/waiting.ts';
import { BINARY } from '../../support/binary.ts';
import { startCluster, type TestCluster } from '../../support/cluster.ts';
import { oracle } from '../../support/paths.ts';
import { APP, enableAuth, ROOT } from '../../support/prefix-user.ts';

const TTL = 3;

const lock = (session: Session, name: string) => new Mutex(session, name).lock();
const abortOf = (signal: AbortSignal) => expect.poll(() => signal.reason as unknown);

async function renewals({ lease }: Session, count: number): Promise<void> {
  let seen = 0;
  lease.on('renewed', () => seen++);
  await expect.poll(() => seen >= count || lease.signal.reason).toBe(true);
}

describe.each([
  ['Binnacle', BINARY],
  ['etcd', oracle('etcd')],
])('%s', (server, binary) => {
  let cluster: TestCluster;
  let root: Client;
  beforeAll(async () => {
    const flags = ['--bcrypt-cost', '4'];
    cluster = await startCluster({ flags, place: () => ({ launch: () => ({ binary }) }) });
    await enableAuth(cluster.endpoints, 'app/');
    root = new Client({ endpoints: cluster.endpoints, ...ROOT });
  });
  afterAll(() => (root.close(), cluster.stop()));

  const connect = () => new Client({ endpoints: cluster.endpoints, ...APP });
  const grant = (access: 'write' | 'readwrite', prefix: string) =>
    root.auth.grantPermission('app', access, prefix, { prefix: true });

  test('a lock that was denied hides none of 150 others, in any namespace', async () => {
    using client = connect();
    const plain = await client.session({ ttl: TTL });
    const nested = await client.namespace('app/').namespace('inner/').session({ ttl: TTL });
    await expect(lock(plain, 'other/job')).rejects.toThrow('permission denied');
    const held = await Promise.all(
      Array.from({ length: 150 }, (_, i) => lock(plain, `app/many/${i}`)),
    );
    const [lost, kept] = [await lock(nested, 'lost'), await lock(nested, 'kept')];
    await root.delete(held[149]!.key);
    await root.delete(`app/inner/${lost.key}`);
    await abortOf(held[149]!.signal).toBeInstanceOf(LockLostError);
    await abortOf(lost.signal).toBeInstanceOf(LockLostError);
    expect([...held, kept].filter(({ signal }) => signal.aborted)).toHaveLength(1);
  });

  test('an unreadable key hides no other, and is lost only after a whole TTL', async () => {
    using client = connect();
    await grant('readwrite', 'blind/');
    const session = await client.session({ ttl: TTL });
    const released = await Promise.all(
      Array.from({ length: 40 }, (_, i) => lock(session, `app/released/${i}`)),
    );
    await Promise.all(released.map((each) => each.release()));
    const blind = await lock(session, 'blind/lock');
    const leader = await new Election(session, 'blind/leader').campaign('me');
    const [lost, kept] = [await lock(session, 'app/lost'), await lock(session, 'app/kept')];
    const deniedMs = performance.now();
    await grant('write', 'blind/');
    const lossesMs: number[] = [];
    for (const signal of [blind.signal, leader.ended])
      signal.addEventListener('abort', () => lossesMs.push(performance.now() - deniedMs));
    await root.delete(lost.key);
    await root.put(released[0]!.key, '', { lease: session.lease });

    await abortOf(lost.signal).toBeInstanceOf(LockLostError);
    await expect.poll(() => root.get(released[0]!.key)).toBeUndefined();
    await expect.poll(() => lossesMs).toHaveLength(2);
    expect(Math.min(...lossesMs)).toBeGreaterThanOrEqual(TTL * 1000);
    expect(String(blind.signal.reason)).toContain('permission to read it was denied');
    expect([kept.signal.aborted, session.signal.aborted]).toEqual([false, false]);
    await grant('readwrite', 'blind/');
    await expect.poll(() => root.count('blind/', { prefix: true })).toBe(0);
  });

  test('a role that is revoked and granted again costs no lock or leadership', async () => {
    using client = connect();
    const session = await client.session({ ttl: 6 });
    const held = await lock(session, 'app/regranted');
    const { ended } = await new Election(session, 'app/reelected').campaign('me');
    await root.auth.revokeRole('app', 'app');
    // The first renewal is due after two seconds.
    await sleep(2_300);
    await root.auth.grantRole('app', 'app');
    await renewals(session, 1);
    expect([held.signal.reason, ended.reason]).toEqual([undefined, undefined]);
    await root.delete(held.key);
    await abortOf(held.signal).toBeInstanceOf(LockLostError);
  });

  test('a session that loses its permission for good ends no other', async () => {
    using client = connect();
    await grant('readwrite', 'revoked/');
    const [first, second] = [
      await client.session({ ttl: TTL }),
      await client.session({ ttl: TTL }),
    ];
    const [lost, kept] = [await lock(first, 'revoked/job'), await lock(second, 'app/bystander')];
    await root.auth.revokePermission('app', 'revoked/', { prefix: true });
    await expect.poll(() => String(lost.signal.reason)).toContain('denied');
    await renewals(second, 1);
    expect(kept.signal.reason).toBeUndefined();
  });

  // etcd has no limits.
  if (server === 'etcd') return;

  test('an exhausted limit costs no lock, hides no other prefix, and warns once', async () => {
    const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
    onTestFinished(() => warn.mockRestore());
    using client = connect();
    const session = await client.session({ ttl: TTL });
    const held = await lock(session, 'app/limited/lock');
    const leadership = await new Election(session, 'app/limited/leader').campaign('me');
    const outside = await lock(session, 'app/unlimited');
    await root.put('app/limited/large', 'x'.repeat(100_000));
    await root.put('_binnacle/limits/prefix/app/limited/', '{"bytesPerSecond":10,"watchers":1}');
    await expect.poll(() => client.get('app/limited/large').catch(String)).toMatch('limit');
    const { ended } = leadership;

    await root.delete(outside.key);
    await abortOf(outside.signal).toBeInstanceOf(LockLostError);
    await expect.poll(() => warn.mock.calls).toHaveLength(1);
    await renewals(session, 2);
    expect(warn.mock.calls).toEqual([[expect.stringContaining('is reached'), 'BinnacleWarning']]);
    expect([held.signal.reason, ended.reason]).toEqual([undefined, undefined]);
    await held.release();
  });

  test('a leader whose watcher exceeds a limit keeps leading until its key is deleted', async () => {
    using client = connect();
    await root.put('_binnacle/limits/prefix/app/watched/', '{"watchers":1}');
    await client.watch('app/watched/other').created;
    const session = await client.session({ ttl: TTL });
    const { key, ended } = await new Election(session, 'app/watched/leader').campaign('me');
    await renewals(session, 1);
    expect(ended.reason).toBeUndefined();
    await root.delete(key);
    await expect.poll(() => ended.aborted).toBe(true);
  });
});
