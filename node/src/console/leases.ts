// Lists leases with their keys, and the locks and elections built on them.
import { createHash } from 'node:crypto';
import { isEtcdError } from '../base/errors.ts';
import { formatId } from '../base/ids.ts';
import { op, type Client, type KeyValue } from '../client/index.ts';
import { keyBytes, keyText } from './key-text.ts';
import type { KeyText, LeaseFacts, LeasePreview, Leases, Queue } from './messages.ts';
import { RequestError } from './parameters.ts';

const CONCURRENCY = 32;
/** Each lease takes a request. */
const MAX_LEASES = 20_000;
const MAX_KEYS_IN_LIST = 5;
const MAX_NAMED = 200;
/** etcd allows 128 operations per transaction. */
const BATCH = 100;

/** @param wanted is read even if there are too many leases */
export async function leasesOf(
  client: Client,
  wanted: bigint | undefined,
  signal: AbortSignal,
): Promise<Leases> {
  const ids = await client.leases.list({ signal });
  const isWanted = (id: bigint): number => Number(id === wanted);
  const pending = ids.sort((a, b) => isWanted(b) - isWanted(a)).slice(0, MAX_LEASES);
  let unread = ids.length - pending.length;
  const leases: LeaseFacts[] = [];
  const queued: KeyText[] = [];
  const work = async (): Promise<void> => {
    for (let id = pending.pop(); id !== undefined; id = pending.pop()) {
      const lease = await leaseOf(client, id, signal).catch((error: unknown) => {
        if (!isEtcdError(error, 'PermissionDenied')) throw error;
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
  return { leases, unread, queues: await Promise.all(shown), queueCount: queues.length };
}

/** Returns undefined if the lease has expired. */
async function leaseOf(
  client: Client,
  id: bigint,
  signal: AbortSignal,
): Promise<LeaseFacts | undefined> {
  const { ttl, grantedTtl, keys } = await client.leases.timeToLive(id, { keys: true, signal });
  if (ttl < 0) return undefined;
  return { id: formatId(id), ttl, grantedTtl, count: keys.length, keys: keys.map(keyText).sort() };
}

/** In the locks and elections of etcd's clients, each participant's key ends with its lease ID. */
const namedAfter = ({ id, keys }: LeaseFacts): KeyText[] =>
  keys.filter((key) => key.endsWith(`/${id}`));

const queueName = (key: KeyText): KeyText => key.slice(0, key.lastIndexOf('/') + 1);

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
    if (!isEtcdError(error, 'PermissionDenied')) throw error;
  });
  const [oldest] = result?.kvs.map(entryOf) ?? [];
  if (oldest === undefined || queue.entries.some(({ key }) => key === oldest.key)) return queue;
  return { ...queue, count: queue.count + 1, entries: [oldest, ...queue.entries] };
}

/** @throws RequestError if the lease has expired */
export async function previewRevocation(
  client: Client,
  id: bigint,
  signal: AbortSignal,
): Promise<LeasePreview> {
  const lease = await leaseOf(client, id, signal);
  if (lease === undefined) throw new RequestError('changed', 'The lease no longer exists.');
  return {
    keys: lease.keys.slice(0, MAX_NAMED),
    count: lease.count,
    queues: namedAfter(lease).slice(0, MAX_NAMED).map(queueName),
    digest: createHash('sha256').update(JSON.stringify(lease.keys)).digest('hex'),
  };
}

/**
 * A revocation cannot have a condition, so the keys are compared immediately before it.
 * @returns the number of deleted keys
 */
export async function revokeLease(
  client: Client,
  id: bigint,
  previewed: string,
  signal: AbortSignal,
): Promise<number> {
  const { count, digest } = await previewRevocation(client, id, signal);
  if (digest !== previewed)
    throw new RequestError(
      'changed',
      'The keys of the lease have changed since the preview.',
      'Review them and try again.',
    );
  await client.leases.revoke(id, { signal });
  return count;
}
