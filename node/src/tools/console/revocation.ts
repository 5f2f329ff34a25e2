// Revokes a lease, provided that it still has the keys that its preview showed.
import { createHash } from 'node:crypto';
import { formatId } from '../../foundation/base/ids.ts';
import type { Client } from '../../foundation/client/index.ts';
import { needing } from './denials.ts';
import { leaseOf, namedAfter, queueName } from './leases.ts';
import type { LeaseFacts, LeasePreview } from './messages.ts';
import { RequestError } from './parameters.ts';

const MAX_NAMED = 200;

/** @throws RequestError if the lease has expired */
async function existingLease(client: Client, id: bigint, signal: AbortSignal): Promise<LeaseFacts> {
  const name = formatId(id);
  const lease = await leaseOf(client, id, signal).catch(
    needing(['read'], `all keys of lease ${name}`),
  );
  if (lease === undefined) throw new RequestError('changed', `Lease ${name} no longer exists.`);
  return lease;
}

const digestOf = ({ keys }: LeaseFacts): string =>
  createHash('sha256').update(JSON.stringify(keys)).digest('hex');

export async function previewRevocation(
  client: Client,
  id: bigint,
  signal: AbortSignal,
): Promise<LeasePreview> {
  const lease = await existingLease(client, id, signal);
  return {
    keys: lease.keys.slice(0, MAX_NAMED),
    count: lease.count,
    queues: namedAfter(lease).slice(0, MAX_NAMED).map(queueName),
    digest: digestOf(lease),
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
  const lease = await existingLease(client, id, signal);
  if (digestOf(lease) !== previewed)
    throw new RequestError(
      'changed',
      `The keys of lease ${lease.id} have changed since the preview.`,
      'Review them and try again.',
    );
  const entries = lease.keys.map((key) => ({ kind: 'key', key }) as const);
  const target = entries.length > 0 ? entries : `the keys of lease ${lease.id}`;
  await client.leases.revoke(id, { signal }).catch(needing(['write'], target));
  return lease.count;
}
