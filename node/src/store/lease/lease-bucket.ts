// Stores leases in the `lease` bucket, which maps the 8-byte big-endian ID to a leasepb.Lease
// (etcd: storage/schema/lease.go). Attached keys are not stored here: each key-value records its
// lease, and mvcc reattaches them when it opens.
import { EMPTY_BYTES } from '../../foundation/base/text.ts';
import type { LeaseId } from '../../foundation/base/ids.ts';
import type { RecordBucket } from '../storage/index.ts';
import { decode, encode } from '../../foundation/wire/codec.ts';
import { Lease as StoredLease } from '../../foundation/wire/gen/lease.ts';
import type { Lease } from './lease.ts';

/** The part of storage/backend that the lease table needs. */
export interface LeaseBackend {
  bucket(name: string): Pick<RecordBucket, 'put' | 'delete' | 'forEach'>;
}

const BUCKET = 'lease';

export function storeLease(backend: LeaseBackend, lease: Lease): void {
  const stored: StoredLease = {
    id: lease.id,
    ttl: lease.ttlSeconds,
    remainingTtl: lease.remainingTtlSeconds,
    retired: lease.isRetired,
  };
  backend.bucket(BUCKET).put(leaseKey(lease.id), encode(StoredLease, stored));
}

export function removeLease(backend: LeaseBackend, id: LeaseId): void {
  backend.bucket(BUCKET).delete(leaseKey(id));
}

/** Visits every stored lease in unsigned ID order. */
export function loadLeases(backend: LeaseBackend, visit: (stored: StoredLease) => void): void {
  backend.bucket(BUCKET).forEach(EMPTY_BYTES, undefined, (_key, value) => {
    visit(decode(StoredLease, value));
  });
}

/**
 * For data that has gone back in time. A lease's owner may hold a lock that this data lacks, and a
 * failed renewal is the one signal that every client library understands. The keys stay for a full
 * TTL, because the owner of a lock that this data does have relies on its last renewal.
 */
export function retireLeases(backend: LeaseBackend): void {
  const leases: StoredLease[] = [];
  loadLeases(backend, (stored) => leases.push({ ...stored, remainingTtl: 0, retired: true }));
  for (const lease of leases)
    backend.bucket(BUCKET).put(leaseKey(lease.id), encode(StoredLease, lease));
}

const key = new Uint8Array(8);
const keyView = new DataView(key.buffer);

/** The result is valid until the next call. */
function leaseKey(id: LeaseId): Uint8Array {
  keyView.setBigInt64(0, id);
  return key;
}
