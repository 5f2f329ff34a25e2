// Keeps leases from expiring in a copy of the data, where no client renews them.
import type { LeaseId } from '../../foundation/base/ids.ts';
import { loadLeases, storeLease, type LeaseBackend } from './lease-bucket.ts';
import { Lease } from './lease.ts';
import { MAX_LEASE_TTL_SECONDS } from './table.ts';

/** Sets every stored lease to the maximum TTL. */
export function prolongLeases(backend: LeaseBackend): void {
  const ids: LeaseId[] = [];
  loadLeases(backend, ({ id }) => void ids.push(id));
  for (const id of ids) storeLease(backend, new Lease(id, MAX_LEASE_TTL_SECONDS, 0));
}
