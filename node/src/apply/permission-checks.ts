// Permission checks for requests. Each throws EtcdError UserEmpty, AuthOldRevision or
// PermissionDenied.
import type { AccessKind, AuthStore, Identity } from '../auth/index.ts';
import { EMPTY_BYTES, bytesFromLatin1, type LeaseId } from '../base/index.ts';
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
    if (stores !== undefined) checkLeaseKeys(auth, leases, caller, stores.lease, 'write');
    if (prevKv === true) auth.checkRange(caller, 'read', key, rangeEnd);
  }
}

/**
 * Requires permission for every key that is attached to a lease. A lease that does not exist needs
 * none.
 */
export function checkLeaseKeys(
  auth: AuthStore,
  leases: LeaseView,
  caller: Identity,
  id: LeaseId,
  access: AccessKind,
): void {
  checkKeys(auth, caller, leases.lookup(id)?.keys ?? [], access);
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
