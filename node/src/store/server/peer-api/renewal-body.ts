// The wire format of batched lease renewals between members. etcd sends one request per renewal
// (lease/leasehttp) and returns 404 for this path.
import { DecodeError } from '../../../foundation/wire/index.ts';
import type { LeaseId } from '../../../foundation/base/index.ts';

/**
 * The POST body is a list of 8-byte little-endian lease IDs. The response has one little-endian
 * double for each: the TTL in seconds, or one of the two values below.
 */
export const MAX_RENEWALS = 4096;
export const LEASE_NOT_FOUND = 0;
/** The renewal would block, so it must be sent on its own to /leases. */
export const RENEW_INDIVIDUALLY = -1;

const BYTES_EACH = 8;

export function bytesFromIds(ids: readonly LeaseId[]): Uint8Array {
  const view = new DataView(new ArrayBuffer(ids.length * BYTES_EACH));
  for (const [i, id] of ids.entries()) view.setBigInt64(i * BYTES_EACH, id, true);
  return new Uint8Array(view.buffer);
}

/** @throws DecodeError */
export function idsFromBytes(bytes: Uint8Array): LeaseId[] {
  const view = viewOf(bytes);
  const ids: LeaseId[] = [];
  for (let at = 0; at < bytes.length; at += BYTES_EACH) ids.push(view.getBigInt64(at, true));
  return ids;
}

export function bytesFromTtls(ttls: readonly number[]): Uint8Array {
  const view = new DataView(new ArrayBuffer(ttls.length * BYTES_EACH));
  for (const [i, ttl] of ttls.entries()) view.setFloat64(i * BYTES_EACH, ttl, true);
  return new Uint8Array(view.buffer);
}

/** @throws DecodeError */
export function ttlsFromBytes(bytes: Uint8Array): number[] {
  const view = viewOf(bytes);
  const ttls: number[] = [];
  for (let at = 0; at < bytes.length; at += BYTES_EACH) ttls.push(view.getFloat64(at, true));
  return ttls;
}

function viewOf(bytes: Uint8Array): DataView {
  if (bytes.length === 0 || bytes.length % BYTES_EACH !== 0)
    throw new DecodeError('renewal body is empty or truncated', bytes.length);
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
}
