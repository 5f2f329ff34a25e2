// A queue of waiters under a key prefix, as in etcd's client recipes (client/v3/concurrency:
// key.go, mutex.go, election.go). Each waiter puts a key named after its lease, and the lowest
// create revision is first.
import {
  EtcdError,
  GrpcStatus,
  StatusError,
  bytesFromLatin1,
  isEtcdError,
  latin1FromBytes,
  type CallContext,
  type LeaseId,
  prefixEnd,
} from '../base/index.ts';
import { triggersClientRetry } from '../base/resend.ts';
import { executeRange } from '../apply/index.ts';
import {
  Compare,
  CompareResult,
  CompareTarget,
  DeleteRangeRequest,
  PutRequest,
  RangeRequest,
  RequestOp,
  SortOrder,
  SortTarget,
  TxnRequest,
  type DeleteRangeResponse,
  type RangeResponse,
  type TxnResponse,
} from '../wire/gen/rpc.ts';
import { proposed, rejectNoSpace } from './applied.ts';
import type { RecipeDependencies } from './deps.ts';
import { checkFields, checkTxnRequest } from './kv-checks.ts';
import { grantLease } from './lease.ts';
import { headerOf, type MemberApi } from './member-api.ts';
import { WatchFeed } from './watch-feed.ts';

/** TTL of the lease granted for a request that specifies none. The client does not renew it. */
const SESSION_TTL_SECONDS = 60;

/** Keys and prefixes are latin1 here. */
export class LockQueue {
  readonly member: MemberApi;
  private readonly dependencies: RecipeDependencies;

  constructor(member: MemberApi, dependencies: RecipeDependencies) {
    this.member = member;
    this.dependencies = dependencies;
  }

  /**
   * Calls `run` with `lease`, or with a new lease if it is 0. In that case the client must not
   * resend the call, because it would get a second lease and queue behind its own first key.
   */
  async withSession<Res>(
    lease: LeaseId,
    call: CallContext,
    run: (lease: LeaseId) => Promise<Res>,
  ): Promise<Res> {
    if (lease !== 0n) return run(lease);
    const request = { ttl: SESSION_TTL_SECONDS, id: 0n };
    const { id } = await grantLease(this.member, this.dependencies.random, request, call);
    try {
      return await run(id);
    } catch (error) {
      if (call.canceled || !triggersClientRetry(error)) throw error;
      const what = `request failed after lease ${id.toString(16)} was granted for it`;
      const advice = `revoke the lease or let it expire in ${SESSION_TTL_SECONDS} s, then retry`;
      throw new StatusError(GrpcStatus.Unknown, `${what}: ${error.message}; ${advice}`);
    }
  }

  async txn(request: Partial<TxnRequest>, call: CallContext): Promise<TxnResponse> {
    const txn = TxnRequest.create(request);
    checkTxnRequest(txn, this.member.maxTxnOps);
    if (!this.member.quota.allows({ txn })) return rejectNoSpace(this.member);
    return proposed<TxnResponse>(this.member, { txn }, call);
  }

  async delete(key: string, call: CallContext): Promise<DeleteRangeResponse> {
    const request = DeleteRangeRequest.create({ key: bytesFromLatin1(key) });
    checkFields(request);
    return proposed<DeleteRangeResponse>(this.member, { deleteRange: request }, call);
  }

  /**
   * @throws EtcdError Canceled if the call ended meanwhile, so that a lock is never acquired for a
   * client that has gone
   */
  async range(request: RangeRequest, call: CallContext): Promise<RangeResponse> {
    const { access } = this.member;
    await this.member.linearizableRead();
    if (access.isEnabled) await access.requireRange(call, 'read', request.key, request.rangeEnd);
    if (call.canceled) throw new EtcdError('Canceled');
    const response = executeRange(this.member.store, request);
    response.header = headerOf(this.member, response.header?.revision ?? 0);
    return response;
  }

  watch(call: CallContext, key: string, end: string | undefined, startRevision: number): WatchFeed {
    return new WatchFeed(this.dependencies.hub, call, key, end, startRevision);
  }

  /**
   * Waits until the prefix has no key created at or before `maxCreateRevision`.
   * @throws EtcdError Canceled if the call ends first; Compacted
   */
  async waitDeletes(call: CallContext, prefix: string, maxCreateRevision: number): Promise<void> {
    for (;;) {
      const request = byCreation(prefix, SortOrder.DESCEND);
      request.maxCreateRevision = maxCreateRevision;
      const { kvs, header } = await this.range(request, call);
      const last = kvs[0];
      if (last === undefined) return;
      await this.waitDelete(call, latin1FromBytes(last.key), header?.revision ?? 0);
    }
  }

  private async waitDelete(call: CallContext, key: string, revision: number): Promise<void> {
    const feed = this.watch(call, key, undefined, revision);
    try {
      for (;;) {
        const batch = await feed.next();
        if (batch === undefined) throw new EtcdError('Canceled');
        if (batch.events.some((event) => event.isDelete)) return;
      }
    } finally {
      feed.close();
    }
  }
}

/**
 * Runs a recipe. etcd runs recipes through its own client, whose errors keep their text but lose
 * their gRPC code, so every error except cancellation is reported as Unknown.
 */
export async function recipe<Res>(run: () => Promise<Res>): Promise<Res> {
  try {
    return await run();
  } catch (error) {
    if (!isEtcdError(error) || error.code === 'Canceled') throw error;
    throw new StatusError(GrpcStatus.Unknown, error.message);
  }
}

/** Returns `<prefix>/<lease in hex>`, formatted like Go's %x for an int64. */
export function waiterKey(prefix: string, lease: LeaseId): string {
  return `${prefix}${lease.toString(16)}`;
}

/**
 * Selects one key of the prefix by create revision: the holder if ascending, the last waiter if
 * descending.
 */
export function byCreation(prefix: string, order: number): RangeRequest {
  return RangeRequest.create({
    key: bytesFromLatin1(prefix),
    rangeEnd: bytesFromLatin1(prefixEnd(prefix)),
    limit: 1,
    sortOrder: order,
    sortTarget: SortTarget.CREATE,
  });
}

export function createdAt(key: string, createRevision: number): Compare {
  return Compare.create({
    result: CompareResult.EQUAL,
    target: CompareTarget.CREATE,
    key: bytesFromLatin1(key),
    createRevision,
  });
}

export function putOp(key: string, value: Uint8Array, lease: LeaseId): RequestOp {
  return RequestOp.create({
    requestPut: PutRequest.create({ key: bytesFromLatin1(key), value, lease }),
  });
}

export function getOp(key: string): RequestOp {
  return rangeOp(RangeRequest.create({ key: bytesFromLatin1(key) }));
}

export function rangeOp(requestRange: RangeRequest): RequestOp {
  return RequestOp.create({ requestRange });
}

export function deleteOp(key: string): RequestOp {
  return RequestOp.create({
    requestDeleteRange: DeleteRangeRequest.create({ key: bytesFromLatin1(key) }),
  });
}
