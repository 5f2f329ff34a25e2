// Permission checks for requests. Each throws EtcdError UserEmpty, AuthOldRevision or
// PermissionDenied.
import type { AccessKind, AuthStore, Identity } from '../auth/index.ts';
import { EMPTY_BYTES, bytesFromLatin1, type LeaseId } from '../../foundation/base/index.ts';
import { isWrite, type KeyOperation } from './key-operations.ts';
import type { LeaseView } from './store-view.ts';

/** Both branches of a transaction are checked, regardless of which one would run. */
export function checkOperations(
  auth: AuthStore,
  leases: LeaseView,
  caller: Identity,
  operations: readonly KeyOperation[],
): void {
  for (const operation of operations) {
    const { key, rangeEnd, stores, prevKv } = operation;
    auth.checkRange(caller, isWrite(operation) ? 'write' : 'read', key, rangeEnd);
    // A user who cannot revoke a lease must not attach more keys to it.
    if (stores !== undefined) checkLeaseKeys(auth, leases, caller, stores.lease);
    if (prevKv === true) auth.checkRange(caller, 'read', key, rangeEnd);
  }
}

/**
 * Requires permission to write every key that is attached to a lease. A lease that does not exist
 * needs none.
 */
export function checkLeaseKeys(
  auth: AuthStore,
  leases: LeaseView,
  caller: Identity,
  id: LeaseId,
): void {
  const lease = leases.lookup(id);
  if (lease === undefined || lease.keyCount === 0 || auth.isRoot(caller)) return;
  // The result must not depend on which keys this member has checked before.
  auth.checkCurrent(caller);
  lease.checkNewKeys(caller.username, auth.revision, (keys) =>
    checkKeys(auth, caller, keys, 'write'),
  );
}

/** @param keys as latin1 */
export function checkKeys(
  auth: AuthStore,
  caller: Identity,
  keys: Iterable<string>,
  access: AccessKind,
): void {
  if (auth.isRoot(caller)) return;
  for (const key of keys) auth.checkRange(caller, access, bytesFromLatin1(key), EMPTY_BYTES);
}
