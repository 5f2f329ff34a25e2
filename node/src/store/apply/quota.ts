// The space quota, which limits how much requests may add to the database file.
import type { InternalRaftRequest } from '../../foundation/wire/gen/raft-internal.ts';
import type { PutRequest, RequestOp, TxnRequest } from '../../foundation/wire/gen/rpc.ts';

export const DEFAULT_QUOTA_BYTES = 2 * 1024 ** 3;
// These estimates are etcd's, so that Binnacle and etcd reject the same requests.
const LEASE_BYTES = 64;
const RECORD_BYTES = 256;

export class Quota {
  /** Infinity if the quota is disabled. */
  readonly limitBytes: number;
  private readonly sizeBytes: () => number;

  /** @param configuredBytes 0 selects the default, and a negative value disables the quota */
  constructor(configuredBytes: number, sizeBytes: () => number) {
    this.limitBytes = configuredBytes < 0 ? Infinity : configuredBytes || DEFAULT_QUOTA_BYTES;
    this.sizeBytes = sizeBytes;
  }

  /** A proposal that adds nothing is allowed even in a full database. */
  allows(proposal: Partial<InternalRaftRequest>): boolean {
    return growthBytes(proposal) < Math.max(1, this.limitBytes - this.sizeBytes());
  }
}

/** The most that a proposal adds, whichever branches it takes. */
export function growthBytes({ put, txn, leaseGrant }: Partial<InternalRaftRequest>): number {
  return leaseGrant === undefined ? heaviestPath(put, txn) : LEASE_BYTES;
}

function heaviestPath(put: PutRequest | undefined, txn: TxnRequest | undefined): number {
  if (put !== undefined) return RECORD_BYTES + put.key.length + put.value.length;
  return txn === undefined ? 0 : Math.max(txn.success.reduce(plus, 0), txn.failure.reduce(plus, 0));
}

const plus = (bytes: number, op: RequestOp): number =>
  bytes + heaviestPath(op.requestPut, op.requestTxn);
