// Applies committed requests to the store, leases, alarms and membership. Applying is synchronous
// and gives the same result on every member (etcd: server/etcdserver/apply/).
import { ANONYMOUS, type AuthStore, type Identity } from '../auth/index.ts';
import {
  EtcdError,
  GrpcStatus,
  StatusError,
  assert,
  runToCompletion,
  isEtcdError,
  type AppliedProposal,
  type CallContext,
  type LeaseId,
  type Steps,
} from '../../foundation/base/index.ts';
import { NOT_CONNECTED } from '../../foundation/base/resend.ts';
import type { LeaseStore } from '../lease/index.ts';
import type { InternalRaftRequest } from '../../foundation/wire/gen/raft-internal.ts';
import {
  AlarmAction,
  AlarmResponse,
  AlarmType,
  CompactionResponse,
  LeaseCheckpointResponse,
  LeaseGrantResponse,
  LeaseRevokeResponse,
  type ResponseHeader,
  type AlarmRequest,
  type CompactionRequest,
  type DeleteRangeResponse,
  type LeaseGrantRequest,
  type PutResponse,
  type RangeResponse,
  type TxnResponse,
} from '../../foundation/wire/gen/rpc.ts';
import type { Alarms } from './alarms.ts';
import { applyAuthRequest, type AuthResponse } from './auth-requests.ts';
import { headerAt } from './header.ts';
import { proposalOperations } from './key-operations.ts';
import type { Membership } from './membership.ts';
import { LARGE_KEYS, isLarge } from './large.ts';
import { checkKeys, checkLeaseKeys, checkOperations } from './permission-checks.ts';
import { growthBytes, type Quota } from './quota.ts';
import { executeRange } from './range.ts';
import type { Store } from './store-view.ts';
import { executeDeleteRange, executePut, executeTxn } from './txn.ts';
import type { StepDownState } from './step-down.ts';

export type AppliedResponse =
  | RangeResponse
  | PutResponse
  | DeleteRangeResponse
  | TxnResponse
  | CompactionResponse
  | LeaseGrantResponse
  | LeaseRevokeResponse
  | LeaseCheckpointResponse
  | AlarmResponse
  | AuthResponse;

/** The result of a request: a response, or an error that is the same on every member. */
export interface Applied extends AppliedProposal {
  readonly response?: AppliedResponse;
  readonly error?: EtcdError | StatusError;
  /**
   * Resolves when the physical compaction finishes. If the revision was already compacted, this is
   * the earlier compaction.
   */
  readonly physicalCompaction?: Promise<void>;
}

/**
 * Callbacks for the caller that waits for a request. Exactly one of `applied` and `failed` is
 * called.
 */
export interface Outcome {
  applied(applied: Applied): void;
  failed(error: Error): void;
  /** False once the client has stopped waiting. Undefined if that is unknown. */
  readonly isWanted?: boolean;
  /** The client's call, if there is one. */
  readonly call?: CallContext | undefined;
  /** Receives the encoded InternalRaftRequest that is passed to raft. */
  proposed?(data: Uint8Array): void;
}

export interface ApplierDeps {
  readonly store: Store;
  readonly leases: LeaseStore;
  readonly alarms: Alarms;
  readonly stepDown: StepDownState;
  readonly auth: AuthStore;
  readonly membership: Membership;
  readonly quota: Quota;
  /** Called with the new cluster version. */
  readonly onClusterVersion: (version: string) => void;
  /** The index of the entry before the one being applied. */
  readonly indexBefore: () => number;
}

/** Number of a lease's keys whose permissions are checked per step. */
const KEYS_PER_STEP = 500;
/** The requests that a CORRUPT alarm blocks. */
const DATA_REQUESTS = [
  'range',
  'put',
  'deleteRange',
  'txn',
  'compaction',
  'leaseGrant',
  'leaseRevoke',
] as const;

export class Applier {
  private readonly deps: ApplierDeps;

  constructor(deps: ApplierDeps) {
    this.deps = deps;
  }

  /**
   * Applies one request. Errors that a client can cause are returned in the result. A thrown error
   * means that this member may have diverged from the others, and must terminate the process.
   * @param isAwaited whether a local client is waiting for the response. If not, the keys that it
   * would return are not read, because they can be far larger than the request.
   */
  apply(request: InternalRaftRequest, isAwaited = true): Applied {
    try {
      return withQuota(this.admit(request), this.dispatch(request, isAwaited));
    } catch (error) {
      if (error instanceof EtcdError || error instanceof StatusError) return { error };
      throw error;
    }
  }

  /** Whether a request deletes or reads enough keys to need `applyInSteps`. */
  isLarge(request: InternalRaftRequest, largeKeys = LARGE_KEYS): boolean {
    return request.put === undefined && isLarge(this.deps, request, largeKeys);
  }

  /**
   * Applies a large request with the same result as `apply`. Between steps, clients read the state
   * from before the request, and nothing else may be applied.
   */
  *applyInSteps(request: InternalRaftRequest, isAwaited = true): Steps<Applied> {
    try {
      return withQuota(this.admit(request), yield* this.dispatchInSteps(request, isAwaited));
    } catch (error) {
      if (error instanceof EtcdError || error instanceof StatusError) return { error };
      throw error;
    }
  }

  /**
   * Checks the alarms and permissions before any request is applied. Returns whether the request is
   * within the quota.
   * @throws EtcdError if an alarm or a missing permission for its keys forbids it
   */
  private admit(request: InternalRaftRequest): boolean {
    const { alarms, auth, leases, quota, stepDown } = this.deps;
    // The request has no effect, so the client may send it to the successor.
    if (stepDown.forbids(request)) throw new StatusError(GrpcStatus.Unavailable, NOT_CONNECTED);
    if (alarms.has(AlarmType.CORRUPT) && DATA_REQUESTS.some((kind) => request[kind] !== undefined))
      throw new EtcdError('Corrupt');
    if (alarms.has(AlarmType.NOSPACE) && growthBytes(request) > 0) throw new EtcdError('NoSpace');
    if (auth.isEnabled)
      checkOperations(auth, leases, request.header ?? ANONYMOUS, proposalOperations(request));
    return quota.allows(request);
  }

  private *dispatchInSteps(request: InternalRaftRequest, isAwaited: boolean): Steps<Applied> {
    const { auth, leases, store } = this.deps;
    const caller: Identity = request.header ?? ANONYMOUS;
    if (request.txn !== undefined)
      return { response: yield* executeTxn(store, leases, request.txn, true, isAwaited) };
    if (request.deleteRange !== undefined)
      return { response: yield* executeDeleteRange(store, request.deleteRange, true, isAwaited) };
    assert(request.leaseRevoke !== undefined, 'no other request is large');
    const { id } = request.leaseRevoke;
    const keys = yield* leases.sortedKeysInSteps(id);
    for (let at = 0; at < keys.length; at += KEYS_PER_STEP) {
      checkKeys(auth, caller, keys.slice(at, at + KEYS_PER_STEP), 'write');
      yield;
    }
    yield* leases.revokeInSteps(id, keys);
    return { response: LeaseRevokeResponse.create({ header: this.header() }) };
  }

  private dispatch(request: InternalRaftRequest, isAwaited: boolean): Applied {
    const caller: Identity = request.header ?? ANONYMOUS;
    const { auth, leases, store } = this.deps;
    const { put, txn, deleteRange } = request;
    if (put !== undefined) return { response: executePut(store, leases, put) };
    if (txn !== undefined)
      return { response: runToCompletion(executeTxn(store, leases, txn, false, isAwaited)) };
    if (deleteRange !== undefined)
      return {
        response: runToCompletion(executeDeleteRange(store, deleteRange, false, isAwaited)),
      };
    if (request.range !== undefined) {
      auth.checkRange(caller, 'read', request.range.key, request.range.rangeEnd);
      return { response: executeRange(store, request.range) };
    }
    if (request.compaction !== undefined) return this.compact(request.compaction);
    if (request.leaseGrant !== undefined) return this.grant(request.leaseGrant);
    if (request.leaseRevoke !== undefined) return this.revoke(request.leaseRevoke.id, caller);
    if (request.leaseCheckpoint !== undefined) {
      for (const { id, remainingTtl } of request.leaseCheckpoint.checkpoints) {
        this.deps.leases.checkpoint(id, remainingTtl);
      }
      return { response: LeaseCheckpointResponse.create() };
    }
    if (request.alarm === undefined) return this.applyToCluster(request, caller);
    this.deps.stepDown.observe(request);
    return { response: this.alarm(request.alarm) };
  }

  private applyToCluster(request: InternalRaftRequest, caller: Identity): Applied {
    const { auth, membership, indexBefore } = this.deps;
    if (request.clusterVersionSet !== undefined) {
      membership.setClusterVersion(request.clusterVersionSet.ver);
      this.deps.onClusterVersion(request.clusterVersionSet.ver);
    } else if (request.clusterMemberAttrSet !== undefined) {
      const { memberId, memberAttributes } = request.clusterMemberAttrSet;
      membership.updateAttributes(
        memberId,
        memberAttributes?.name ?? '',
        memberAttributes?.clientUrls ?? [],
      );
    } else if (request.downgradeInfoSet !== undefined) {
      const { enabled, ver } = request.downgradeInfoSet;
      membership.setDowngrade({ enabled, targetVersion: enabled ? ver : '' });
    } else if (request.downgradeVersionTest === undefined) {
      const header = this.header();
      return { response: applyAuthRequest(auth, request, caller, header, indexBefore) };
    }
    return {};
  }

  private grant({ id, ttl }: LeaseGrantRequest): Applied {
    const lease = this.deps.leases.grant(id, ttl);
    return { response: LeaseGrantResponse.create({ header: this.header(), id, ttl: lease.ttl }) };
  }

  private revoke(id: LeaseId, caller: Identity): Applied {
    const { auth, leases } = this.deps;
    checkLeaseKeys(auth, leases, caller, id);
    leases.revoke(id);
    return { response: LeaseRevokeResponse.create({ header: this.header() }) };
  }

  private compact(request: CompactionRequest): Applied {
    const { store } = this.deps;
    try {
      const physicalCompaction = store.compact(request.revision);
      return {
        response: CompactionResponse.create({ header: this.header() }),
        physicalCompaction,
      };
    } catch (error) {
      if (!isEtcdError(error, 'Compacted')) throw error;
      return { error, physicalCompaction: store.compactionEnd };
    }
  }

  private alarm(request: AlarmRequest): AlarmResponse {
    const { alarms } = this.deps;
    switch (request.action) {
      case AlarmAction.GET:
        return AlarmResponse.create({ alarms: alarms.list(request.alarm) });
      case AlarmAction.ACTIVATE:
        if (request.alarm === AlarmType.NONE) return AlarmResponse.create();
        return AlarmResponse.create({ alarms: [alarms.activate(request.memberId, request.alarm)] });
      case AlarmAction.DEACTIVATE: {
        const ended = alarms.deactivate(request.memberId, request.alarm);
        return AlarmResponse.create({ alarms: ended === undefined ? [] : [ended] });
      }
      default:
        return AlarmResponse.create();
    }
  }

  private header(): ResponseHeader {
    return headerAt(this.deps.store.revision);
  }
}

/**
 * The request that exceeds the quota is still applied, but returns NoSpace. The member that
 * proposed it then raises the alarm.
 */
function withQuota(withinQuota: boolean, applied: Applied): Applied {
  return withinQuota ? applied : { ...applied, error: new EtcdError('NoSpace') };
}
