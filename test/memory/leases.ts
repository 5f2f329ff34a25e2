// Draws leases with keys, which are then listed, revoked or left to expire.
import { setTimeout as sleep } from 'node:timers/promises';
import { eventually } from '../../node/src/foundation/platform/testing/waiting.ts';
import { LeaseService } from '../../node/src/foundation/wire/gen/rpc.ts';
import type { SimRandom } from '../simulation/world/random.ts';
import { CALL_TIMEOUT_MS, callOf } from '../support/paced-client.ts';
import { TTL_SECONDS, inParallel } from '../support/requests.ts';
import { count } from '../support/tally.ts';
import { entriesOf, putAll } from './bulk.ts';
import { LEASE, MIB } from './data.ts';
import type { Site } from './site.ts';
import { alongside, type Steps, type Task } from './steps.ts';

const PREFIX = 'leased';
/** By docs/reference/memory.md. A list of these keys is too small to be rejected. */
const SIZING_BYTES = 16 * MIB;
const WORKERS = 32;

function drawLeases(random: SimRandom, leases: number) {
  const keyBytes = random.pick([20, 80, 1000, 20_000]);
  const most = SIZING_BYTES / (430 + 3 * keyBytes) / leases;
  const keysEach = Math.ceil(most / random.pick([1, 1, 10]));
  const ids = Array.from({ length: leases }, (_, at) => LEASE + BigInt(at));
  const grant = async (site: Site, ttl: number): Promise<number> => {
    using client = site.connect();
    let granted = 0;
    await inParallel(ids, WORKERS, async (id) => {
      granted = Number((await client.unary(callOf(LeaseService.leaseGrant, { id, ttl })))['ttl']);
    });
    return granted;
  };
  const attach = async (site: Site): Promise<void> => {
    using client = site.connect();
    const entries = ids.flatMap((lease, at) =>
      entriesOf({ name: PREFIX, keyBytes, valueBytes: 10, lease }, keysEach, at * keysEach),
    );
    await putAll(client, entries);
  };
  return {
    name: `${leases} × ${keysEach} keys of ${keyBytes} bytes`,
    ids,
    keysEach,
    grant,
    attach,
  };
}

export function keyListing(random: SimRandom): Task {
  const { name, keysEach, grant, attach } = drawLeases(random, 1);
  const calls = random.pick([1, 8, 40]);
  const list = async (site: Site): Promise<void> => {
    const { items } = count(
      await site.call(LeaseService.leaseTimeToLive, { id: LEASE, keys: true }),
    );
    if (items !== keysEach) throw new Error(`${items} keys were listed, not ${keysEach}`);
  };
  const prepare = async ({ site }: Steps) => {
    await grant(site, TTL_SECONDS);
    await attach(site);
    return () => Promise.all(Array.from({ length: calls }, () => list(site)));
  };
  return { name: `${calls} lease queries of ${name}`, prepare };
}

export function revocation(random: SimRandom): Task {
  const { name, ids, grant, attach } = drawLeases(random, random.pick([1, 200]));
  const prepare = async (steps: Steps) => {
    await grant(steps.site, TTL_SECONDS);
    await attach(steps.site);
    return async () => {
      await inParallel(ids, WORKERS, (id) => steps.site.call(LeaseService.leaseRevoke, { id }));
      await steps.expectKeys(PREFIX, 0);
    };
  };
  return { name: `revocation of ${name}`, prepare };
}

export function expiry(random: SimRandom): Task {
  const { name, ids, grant, attach } = drawLeases(random, random.pick([1, 200]));
  const renew = async (site: Site, isOver: () => boolean): Promise<void> => {
    using client = site.connect();
    const renewals = callOf(LeaseService.leaseKeepAlive, ...ids.map((id) => ({ id })));
    for (; !isOver(); await sleep(500)) await client.unary(renewals);
  };
  const prepare = async (steps: Steps) => {
    // The member raises the TTL to its minimum.
    const ttl = await grant(steps.site, 1);
    await alongside(attach(steps.site), (isOver) => renew(steps.site, isOver));
    await sleep(1000 * (ttl - 1));
    const isEmpty = async (): Promise<boolean> => (await steps.countKeys(PREFIX)) === 0;
    return () => eventually('the leases to expire', isEmpty, CALL_TIMEOUT_MS);
  };
  return { name: `expiry of ${name}`, prepare };
}
