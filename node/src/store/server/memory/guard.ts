// Rejects requests that the member has no memory for. This happens before proposing, because every
// member must apply a committed entry, and again after each restart. Memory never decides what an
// entry changes, so the store is the same everywhere.
import {
  checkOperations,
  proposalOperations,
  sizeOfWrite,
  type ResultSize,
} from '../../apply/index.ts';
import type { AuthStore, Identity } from '../../auth/index.ts';
import {
  GrpcStatus,
  StatusError,
  sizeText,
  type CallContext,
  type MemoryLimits,
  type World,
} from '../../../foundation/base/index.ts';
import type { LeaseTable } from '../../lease/index.ts';
import type { MvccStore } from '../../storage/index.ts';
import type { InternalRaftRequest } from '../../../foundation/wire/gen/raft-internal.ts';
import type { RequestOp, TxnRequest } from '../../../foundation/wire/gen/rpc.ts';
import { KEY_BYTES, LEASE_BYTES, MemoryBudget } from './budget.ts';

type Request = Partial<InternalRaftRequest>;

interface GuardedState {
  readonly store: MvccStore;
  readonly leaseTable: LeaseTable;
  readonly auth: AuthStore;
}

const UNLIMITED: MemoryLimits = { heapBytes: Infinity, totalBytes: Infinity };
/** Always allowed, so that a member that is low on memory can still be read and cleaned up. */
const SMALL_RESULT_BYTES = 8 * 1024 ** 2;
const SMALL_WRITE_BYTES = 1024;
/** gRPC encodes the message length in 32 bits. */
const MAX_RESULT_BYTES = 2 ** 32;

export class MemoryGuard {
  readonly budget: MemoryBudget;
  rejectedRequests = 0;
  /** What calls and batches of events hold at the moment. */
  returnedBytes = (): number => 0;
  private readonly state: GuardedState;
  private readonly resident: World['resident'];
  /** The number of unapplied proposals at the last update, and the memory that they will need. */
  private pendingCount = 0;
  private pendingKeyBytes = 0;

  constructor(limits: MemoryLimits | undefined, state: GuardedState, resident?: World['resident']) {
    this.budget = new MemoryBudget(limits ?? UNLIMITED, state);
    this.resident = resident;
    this.state = state;
  }

  /**
   * @param pendingCount the number of this member's proposals that are not applied yet
   * @throws StatusError ResourceExhausted; EtcdError if the caller also lacks permission for the
   * request
   */
  admit(request: Request, caller: Identity, pendingCount: number): void {
    this.forgetApplied(pendingCount);
    const keyBytes = keyBytesOf(request);
    const reason = this.whyNoWrite(request, keyBytes);
    if (reason !== undefined) {
      this.checkPermission(request, caller);
      this.reject(reason);
    }
    this.pendingCount++;
    this.pendingKeyBytes += keyBytes;
  }

  /**
   * Rejects a result that can never fit. Others wait for memory (rpc/memory).
   * @throws StatusError ResourceExhausted
   */
  admitResult(size: ResultSize): void {
    if (isSmall(size) || this.fits(size)) return;
    const needed = sizeText(Math.round(size.heapBytes + size.bufferBytes));
    this.reject(
      `request rejected: the keys that it reads need about ${needed} of memory, more than this member can spare; read fewer keys at a time (limit), or delete without prev_kv`,
    );
  }

  /**
   * Whether a committed write may read the keys that it returns, which can have grown since it was
   * admitted. Applying cannot wait, so the call must get its memory at once. Half is enough, so
   * that ordinary growth never fails a write.
   */
  coversResult(request: Request, call: CallContext | undefined): boolean {
    const size = sizeOfWrite(this.state.store, request);
    if (isSmall(size)) return true;
    return this.fits(size) && !call?.backpressure?.reserve((size.heapBytes + size.bufferBytes) / 2);
  }

  /** Both the estimate of the data and the real size of the process must leave this much. */
  hasRoom(heapBytes: number, bufferBytes: number): boolean {
    if (!this.budget.fits(heapBytes, bufferBytes)) return false;
    return this.resident?.hasRoom(heapBytes + bufferBytes, this.returnedBytes()) ?? true;
  }

  private fits({ heapBytes, bufferBytes }: ResultSize): boolean {
    return this.hasRoom(heapBytes, bufferBytes) && bufferBytes < MAX_RESULT_BYTES;
  }

  /** It is not known which proposals were applied, so each is assumed to be of average size. */
  private forgetApplied(pendingCount: number): void {
    if (pendingCount < this.pendingCount) this.pendingKeyBytes *= pendingCount / this.pendingCount;
    this.pendingCount = pendingCount;
  }

  private whyNoWrite(request: Request, keyBytes: number): string | undefined {
    const { budget } = this;
    if (keyBytes === 0 || budget.newKeyUsage(this.pendingKeyBytes + keyBytes) < 1) return undefined;
    if (budget.writeUsage < 1 && !this.addsKey(request)) return undefined;
    if (this.unblocksCompaction(keyBytes)) return undefined;
    return 'write rejected: this member is low on memory; delete keys and compact the history, or give the members more memory';
  }

  /**
   * Deletions at the compacted revision remain until a later revision is compacted, so one small
   * write must be allowed to create that revision.
   */
  private unblocksCompaction(keyBytes: number): boolean {
    const { revision, compactRevision, indexCounts } = this.state.store;
    if (revision > compactRevision || indexCounts.size === indexCounts.liveKeys) return false;
    return this.pendingKeyBytes + keyBytes <= SMALL_WRITE_BYTES;
  }

  private addsKey(request: Request): boolean {
    if (request.leaseGrant !== undefined) return true;
    return proposalOperations(request).some(
      ({ action, key }) => action === 'put' && this.state.store.count(key, undefined) === 0,
    );
  }

  /**
   * A rejection reveals whether keys exist, so the caller needs permission to see it.
   */
  private checkPermission(request: Request, caller: Identity): void {
    const { auth, leaseTable } = this.state;
    checkOperations(auth, leaseTable, caller, proposalOperations(request));
  }

  private reject(reason: string): never {
    this.rejectedRequests++;
    throw new StatusError(GrpcStatus.ResourceExhausted, reason);
  }
}

const isSmall = ({ heapBytes, bufferBytes }: ResultSize): boolean =>
  heapBytes + bufferBytes <= SMALL_RESULT_BYTES;

/** The heap that a request needs if all of its keys are new. */
function keyBytesOf({ put, txn, leaseGrant }: Request): number {
  if (put !== undefined) return KEY_BYTES + put.key.length;
  if (txn !== undefined) return keyBytesOfTxn(txn);
  return leaseGrant === undefined ? 0 : LEASE_BYTES;
}

function keyBytesOfTxn({ success, failure }: TxnRequest): number {
  return Math.max(keyBytesOfBranch(success), keyBytesOfBranch(failure));
}

function keyBytesOfBranch(operations: readonly RequestOp[]): number {
  let bytes = 0;
  for (let i = 0; i < operations.length; i++) {
    const { requestPut, requestTxn } = operations[i]!;
    if (requestPut !== undefined) bytes += KEY_BYTES + requestPut.key.length;
    else if (requestTxn !== undefined) bytes += keyBytesOfTxn(requestTxn);
  }
  return bytes;
}
