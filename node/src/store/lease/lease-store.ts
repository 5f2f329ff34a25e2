// Combines the lease table and the store into the lease operations that the applier calls.
import { assert } from '../../foundation/base/assert.ts';
import type { LeaseId } from '../../foundation/base/ids.ts';
import { sortInSteps, textOrder, type Steps } from '../../foundation/base/steps.ts';
import type { MvccStore } from '../storage/index.ts';
import type { Lease } from './lease.ts';
import type { LeaseTable } from './table.ts';

/** A step deletes about 200 short keys. */
const STEP_BYTES = 200 * 1024;
const KEY_BYTES = 1024;

export interface LeaseStore {
  lookup(id: LeaseId): Lease | undefined;
  grant(id: LeaseId, ttlSeconds: number): { readonly id: LeaseId; readonly ttl: number };
  revoke(id: LeaseId): void;
  /**
   * Returns a lease's keys in byte order, for `revokeInSteps`.
   * @throws EtcdError LeaseNotFound
   */
  sortedKeysInSteps(id: LeaseId): Steps<string[]>;
  /**
   * Like `revoke`. All deletions become visible together at the end.
   * @param keys all of the lease's keys
   */
  revokeInSteps(id: LeaseId, keys: readonly string[]): Steps<void>;
  checkpoint(id: LeaseId, remainingTtlSeconds: number): void;
}

/** A revocation deletes all attached keys in one transaction, so watchers see a single revision. */
export function leaseStoreOf(table: LeaseTable, store: Pick<MvccStore, 'beginWrite'>): LeaseStore {
  const deleteKeys = (keys: readonly string[]): void => {
    assert(isAscending(keys), 'every member deletes the keys of a lease in the same order');
    const txn = store.beginWrite();
    for (const key of keys) txn.deleteKey(key);
    txn.end();
  };
  return {
    lookup: (id) => table.lookup(id),
    grant: (id, ttlSeconds) => ({ id, ttl: table.grant(id, ttlSeconds).ttlSeconds }),
    revoke(id) {
      const lease = table.mustFind(id);
      const keys = lease.sortedKeys();
      if (keys.length > 0) deleteKeys(keys);
      table.remove(lease, keys);
    },
    sortedKeysInSteps: (id) => sortInSteps([...table.mustFind(id).keys], textOrder),
    *revokeInSteps(id, keys) {
      const txn = store.beginWrite();
      let stepBytes = STEP_BYTES;
      for (const key of keys) {
        txn.deleteKey(key);
        stepBytes += Math.max(key.length, KEY_BYTES);
        if (stepBytes < STEP_BYTES) continue;
        stepBytes = 0;
        txn.pause();
        yield;
      }
      txn.end();
      table.remove(table.mustFind(id), keys);
    },
    checkpoint: (id, remainingTtlSeconds) => table.checkpoint(id, remainingTtlSeconds),
  };
}

function isAscending(keys: readonly string[]): boolean {
  for (let i = 1; i < keys.length; i++) if (keys[i - 1]! >= keys[i]!) return false;
  return true;
}
