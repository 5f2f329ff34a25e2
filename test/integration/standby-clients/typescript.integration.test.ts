// The TypeScript client, with the endpoints of both sites and the credentials of one.
import { once } from 'node:events';
import { expect, test } from 'vitest';
import {
  Client,
  Election,
  Mutex,
  WatchCompactedError,
  type Watch,
} from '../../../node/src/foundation/client/index.ts';
import { sleep } from '../../../node/src/foundation/platform/testing/waiting.ts';
import { createSites, move, startSites, untilServing } from '../../support/sites.ts';

const TIMEOUT_MS = 240_000;
const TTL = 30;
const settings = { clients: { shop: { permissions: [{ prefix: 'shop/', access: 'readwrite' }] } } };

/** Writes one key after the other. */
function startWriter(client: Client) {
  const acknowledged: string[] = [];
  const uncertain: string[] = [];
  let isStopped = false;
  const ended = (async () => {
    for (let count = 0; !isStopped; count++) {
      const key = `shop/keys/${count}`;
      await client.put(key, '').then(
        () => acknowledged.push(key),
        () => uncertain.push(key),
      );
      await sleep(5);
    }
  })();
  return {
    acknowledged,
    uncertain,
    async continues(): Promise<void> {
      const before = acknowledged.length;
      await expect.poll(() => acknowledged.length).toBeGreaterThan(before + 20);
    },
    stop: () => ((isStopped = true), ended),
  };
}

async function collect(watch: Watch, keys: string[]): Promise<void> {
  for await (const { events } of watch) keys.push(...events.map(({ kv }) => kv.keyText()));
}

test.each(['mutual', 'plain'] as const)(
  'with tls.mode %s, writes, a watch, a lock and a leader continue through a planned move',
  async (mode) => {
    await using sites = await createSites({ members: 1, mode, settings });
    const { east, west, endpoints } = sites;
    await startSites(sites);
    using client = new Client({ ...east.credentials('shop'), endpoints, timeoutMs: 60_000 });
    const session = await client.session({ ttl: TTL });
    const lock = await new Mutex(session, 'shop/lock').lock();
    const leadership = await new Election(session, 'shop/leader').campaign('me');
    const watch = client.watch('shop/keys/', { prefix: true });
    const seen: string[] = [];
    const watching = collect(watch, seen).catch((error: unknown) => error);
    await watch.created;
    const writer = startWriter(client);
    await writer.continues();

    await move(east, west);
    await writer.continues();
    await writer.stop();
    await Promise.race([once(session.lease, 'renewed'), once(session.signal, 'abort')]);

    expect([lock.signal.reason, leadership.ended.reason]).toEqual([undefined, undefined]);
    await using rival = await client.session({ ttl: TTL });
    expect(await new Mutex(rival, 'shop/lock').tryLock()).toBeUndefined();
    const { kvs } = await client.range('shop/keys/', { prefix: true, sort: { by: 'create' } });
    const stored = kvs.map((kv) => kv.keyText());
    expect(stored.filter((key) => !writer.uncertain.includes(key))).toEqual(writer.acknowledged);
    await expect.poll(() => seen).toEqual(stored);
    watch.cancel();
    expect(await watching).toBeUndefined();

    // The promoted cluster's tools and archiver log in, and it issues credentials that work.
    await west.settle();
    await expect.poll(() => west.binnacle('status').catch(String)).toMatch(/restorable until/);
    using issued = new Client(west.credentials('shop'));
    expect(await issued.get(writer.acknowledged[0]!)).toBeDefined();
  },
  TIMEOUT_MS,
);

test(
  'a forced promotion ends sessions and watches, as a restore does',
  async () => {
    await using sites = await createSites({ members: 1, mode: 'plain', settings });
    const { east, west, endpoints } = sites;
    await startSites(sites);
    using client = new Client({ ...east.credentials('shop'), endpoints, timeoutMs: 60_000 });
    const session = await client.session({ ttl: TTL });
    const lock = await new Mutex(session, 'shop/lock').lock();
    const watch = client.watch('shop/keys/', { prefix: true });
    const watching = collect(watch, []).catch((error: unknown) => error);
    await watch.created;
    await west.catchUpWith(east);

    await east.binnacle('stop');
    west.write({ standby: { from: east.asSource, promote: 'forced' } });
    await untilServing(west);

    expect(await watching).toBeInstanceOf(WatchCompactedError);
    await expect.poll(() => lock.signal.aborted).toBe(true);
    expect(String(session.signal.reason)).toContain('restored');
    await using next = await client.session({ ttl: TTL });
    expect((await new Mutex(next, 'shop/lock').lock()).revision).toBeGreaterThan(lock.revision);
  },
  TIMEOUT_MS,
);
