// Lists leases with their keys, and the locks and elections built on them.
import { formatId } from '../../foundation/base/ids.ts';
import { op, type Client, type KeyValue } from '../../foundation/client/index.ts';
import type { ClusterReads } from './cluster-reads.ts';
import { isDenied, needing } from './denials.ts';
import { keyBytes, keyText } from './key-text.ts';
import type { KeyText, LeaseFacts, Leases, Queue } from './messages.ts';
import { partsWithin, permittedRanges } from './rights.ts';

const CONCURRENCY = 32;
/** Each lease takes a request. */
const MAX_LEASES = 20_000;
const MAX_KEYS_IN_LIST = 5;
const MAX_NAMED = 200;
/** etcd allows 128 operations per transaction. */
const BATCH = 100;
const ALL_KEYS = { key: Uint8Array.of(0), rangeEnd: Uint8Array.of(0) };

/** @param wanted is read even if there are too many leases */
export async function leasesOf(
  reads: ClusterReads,
  { wanted, user }: { readonly wanted: bigint | undefined; readonly user: string },
  signal: AbortSignal,
): Promise<Leases> {
  const { client } = reads;
  let readable: Map<bigint, KeyText[]> | undefined;
  const ids = await client.leases.list({ signal }).catch(async (error: unknown) => {
    // The list is denied unless the user may read the keys of every lease.
    if (isDenied(error)) readable = await readableKeysByLease(reads, user, signal);
    return readable ? [...readable.keys()] : needing(['read'], 'the keys of all leases')(error);
  });
  const isWanted = (id: bigint): number => Number(id === wanted);
  const pending = ids.sort((a, b) => isWanted(b) - isWanted(a)).slice(0, MAX_LEASES);
  let unread = ids.length - pending.length;
  const leases: LeaseFacts[] = [];
  const queued: KeyText[] = [];
  const work = async (): Promise<void> => {
    for (let id = pending.pop(); id !== undefined; id = pending.pop()) {
      const lease = await leaseOf(client, id, signal, readable?.get(id)).catch((error: unknown) => {
        if (!isDenied(error)) throw error;
        unread++;
      });
      if (lease === undefined) continue;
      leases.push({ ...lease, keys: lease.keys.slice(0, MAX_KEYS_IN_LIST) });
      for (const key of namedAfter(lease)) queued.push(key);
    }
  };
  await Promise.all(Array.from({ length: CONCURRENCY }, work));
  const queues = await queuesOf(client, queued, signal);
  const shown = queues.slice(0, MAX_NAMED).map((queue) => withOlderKey(client, queue, signal));
  return {
    leases,
    unread,
    isRestricted: readable !== undefined,
    queues: await Promise.all(shown),
    queueCount: queues.length,
  };
}

/** Returns undefined if the user is not known to have any read permission. */
async function readableKeysByLease(
  reads: ClusterReads,
  user: string,
  signal: AbortSignal,
): Promise<Map<bigint, KeyText[]> | undefined> {
  const ranges = await permittedRanges(reads.client, user, 'read', signal);
  if (ranges.length === 0) return undefined;
  const view = await reads.view();
  const found = new Map<bigint, KeyText[]>();
  // A keys-only read does not return leases.
  for (const range of partsWithin(ALL_KEYS, ranges))
    for await (const kvs of reads.slices({ ...range, keysOnly: false, view, signal }))
      for (const { key, lease } of kvs.filter(({ lease }) => lease !== 0n)) {
        if (!found.has(lease)) found.set(lease, []);
        found.get(lease)!.push(keyText(key));
      }
  return found;
}

/**
 * Returns undefined if the lease has expired.
 * @param known its keys, for a user who may not be allowed to list all of them
 */
export async function leaseOf(
  client: Client,
  id: bigint,
  signal: AbortSignal,
  known?: KeyText[],
): Promise<LeaseFacts | undefined> {
  const lease = await client.leases.timeToLive(id, { keys: known === undefined, signal });
  const { ttl, grantedTtl } = lease;
  if (ttl < 0) return undefined;
  const keys = known ?? lease.keys.map(keyText).sort();
  return { id: formatId(id), ttl, grantedTtl, count: keys.length, keys };
}

/** In the locks and elections of etcd's clients, each participant's key ends with its lease ID. */
export const namedAfter = ({ id, keys }: LeaseFacts): KeyText[] =>
  keys.filter((key) => key.endsWith(`/${id}`));

export const queueName = (key: KeyText): KeyText => key.slice(0, key.lastIndexOf('/') + 1);

/** The longest first. */
async function queuesOf(client: Client, keys: KeyText[], signal: AbortSignal): Promise<Queue[]> {
  const found: KeyValue[] = [];
  for (let i = 0; i < keys.length; i += BATCH) {
    const gets = keys.slice(i, i + BATCH).map((key) => op.get(keyBytes(key)));
    const { results } = await client
      .txn()
      .thenDo(...gets)
      .commit({ signal });
    found.push(...results.flatMap(({ kvs }) => kvs));
  }
  found.sort((a, b) => a.createRevision - b.createRevision);
  const groups = Map.groupBy(found, (kv) => `${kv.value.length > 0} ${queueName(keyText(kv.key))}`);
  const queues = [...groups.values()].map((kvs) => ({
    name: queueName(keyText(kvs[0]!.key)),
    isLock: kvs[0]!.value.length === 0,
    count: kvs.length,
    entries: kvs.slice(0, MAX_NAMED).map(entryOf),
  }));
  return queues.sort((a, b) => b.count - a.count || (a.name < b.name ? -1 : 1));
}

const entryOf = ({ key, value, lease }: KeyValue): Queue['entries'][number] => ({
  key: keyText(key),
  lease: formatId(lease),
  value: keyText(value.subarray(0, 200)),
});

/** A lock waits for every older key under its name, such as that of a lock with a longer name. */
async function withOlderKey(client: Client, queue: Queue, signal: AbortSignal): Promise<Queue> {
  if (!queue.isLock) return queue;
  const query = { prefix: true, sort: { by: 'create' }, limit: 1, keysOnly: true, signal } as const;
  const result = await client.range(keyBytes(queue.name), query).catch((error: unknown) => {
    if (!isDenied(error)) throw error;
  });
  const [oldest] = result?.kvs.map(entryOf) ?? [];
  if (oldest === undefined || queue.entries.some(({ key }) => key === oldest.key)) return queue;
  return { ...queue, count: queue.count + 1, entries: [oldest, ...queue.entries] };
}
