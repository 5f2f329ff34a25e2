// A lock or an election is a queue: the keys under `name/`, one per lease, ordered by create
// revision. The oldest key holds the lock or leads. etcd's clients use the same keys through the KV
// API, so the store is the only record of a queue.
import {
  EtcdError,
  GrpcStatus,
  StatusError,
  bytesFromLatin1,
  copyBytes,
  isEtcdError,
  latin1FromBytes,
  type CallContext,
  type LeaseId,
  present,
} from '../../foundation/base/index.ts';
import { isNotConnected, triggersClientRetry } from '../../foundation/base/resend.ts';
import { executeRange } from '../apply/index.ts';
import type { KeyValue } from '../../foundation/wire/gen/kv.ts';
import {
  Compare,
  CompareResult,
  CompareTarget,
  PutRequest,
  RangeRequest,
  RequestOp,
  TxnRequest,
  type ResponseHeader,
  type TxnResponse,
} from '../../foundation/wire/gen/rpc.ts';
import { proposed, rejectNoSpace } from './applied.ts';
import type { RecipeDependencies } from './deps.ts';
import { checkTxnRequest } from './kv-checks.ts';
import { grantLease } from './lease.ts';
import { headerOf, type MemberApi } from './member-api.ts';
import { WaitingRoom, frontOf } from './waiting-room.ts';

/** TTL of the lease granted for a request that specifies none. The client does not renew it. */
const SESSION_TTL_SECONDS = 60;

/** A position in a queue. A key that is deleted and created again is another position. */
export interface Place {
  readonly key: Uint8Array;
  readonly rev: number;
}

interface Joined extends Place {
  readonly header: ResponseHeader | undefined;
  /** The key, if the lease was already queued. It keeps its position and its value. */
  readonly existing: KeyValue | undefined;
  /** The result of `read`. */
  readonly found: KeyValue | undefined;
}

/** Prefixes are latin1 here. */
export class LockQueues {
  readonly member: MemberApi;
  readonly dependencies: RecipeDependencies;
  private readonly waiting: WaitingRoom;

  constructor(member: MemberApi, dependencies: RecipeDependencies) {
    this.member = member;
    this.dependencies = dependencies;
    this.waiting = new WaitingRoom(member.store, dependencies.hub);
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
      const invitesRetry = triggersClientRetry(error) || isEtcdError(error, 'Stopped');
      if (call.canceled || !invitesRetry) throw error;
      const what = `request failed after lease ${id.toString(16)} was granted for it`;
      const advice = `revoke the lease or let it expire in ${SESSION_TTL_SECONDS} s, then retry`;
      throw new StatusError(GrpcStatus.Unknown, `${what}: ${error.message}; ${advice}`);
    }
  }

  /** @param read is executed in the same transaction, so nothing is written if it is denied */
  async join(
    call: CallContext,
    prefix: string,
    { lease, value }: Pick<PutRequest, 'lease' | 'value'>,
    read?: RangeRequest,
  ): Promise<Joined> {
    // The key lives as long as the wait, so it must not be a view of Node's buffer pool.
    const key = copyBytes(bytesFromLatin1(waiterKey(prefix, lease)));
    const reads = read === undefined ? [] : [{ requestRange: read }];
    const { header, responses } = await this.writeAt(
      call,
      { key, rev: 0 },
      [{ requestPut: PutRequest.create({ key, value, lease }) }, ...reads],
      [{ requestRange: RangeRequest.create({ key }) }, ...reads],
    );
    const [existing, found] = responses.map((response) => response.responseRange?.kvs[0]);
    const rev = existing?.createRevision ?? present(header, 'a response has a header').revision;
    return { key, rev, header, existing, found };
  }

  /** Executes `success` if the key is at this place, where revision 0 means that it is absent. */
  async writeAt(
    call: CallContext,
    { key, rev }: Place,
    success: Partial<RequestOp>[],
    failure: Partial<RequestOp>[] = [],
  ): Promise<TxnResponse> {
    const condition = { result: CompareResult.EQUAL, target: CompareTarget.CREATE };
    const txn = TxnRequest.create({
      compare: [Compare.create({ ...condition, key, createRevision: rev })],
      success: success.map((op) => RequestOp.create(op)),
      failure: failure.map((op) => RequestOp.create(op)),
    });
    checkTxnRequest(txn, this.member.maxTxnOps);
    if (!this.member.quota.allows({ txn })) return rejectNoSpace(this.member);
    return proposed<TxnResponse>(this.member, { txn }, call);
  }

  /**
   * Reads the first key of a queue, linearizably and with the caller's current permissions.
   * @throws EtcdError Canceled if the call ended meanwhile, so that a lock is never acquired for a
   * client that has gone
   */
  async front(
    call: CallContext,
    prefix: string,
  ): Promise<{ header: ResponseHeader; kv: KeyValue | undefined }> {
    const { access, store } = this.member;
    const request = frontOf(prefix);
    await this.member.linearizableRead();
    if (access.isEnabled) await access.requireRange(call, 'read', request.key, request.rangeEnd);
    if (call.canceled) throw new EtcdError('Canceled');
    const { header, kvs } = executeRange(store, request);
    return { header: headerOf(this.member, header?.revision), kv: kvs[0] };
  }

  /**
   * Returns the front of the queue once nothing is ahead of the place, which may be vacant by then.
   */
  async reach(call: CallContext, prefix: string, { rev }: Place): ReturnType<LockQueues['front']> {
    const front = await this.front(call, prefix);
    if (front.kv === undefined || front.kv.createRevision >= rev) return front;
    await this.waiting.wait(call, prefix, rev);
    return this.front(call, prefix);
  }
}

/** Runs the steps that follow a call's first write, whose errors must not deny that write. */
export async function afterWrite<Res>(run: () => Promise<Res>): Promise<Res> {
  try {
    return await run();
  } catch (error) {
    throw isNotConnected(error) ? new EtcdError('Stopped') : error;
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

export const prefixOf = (name: Uint8Array): string => `${latin1FromBytes(name)}/`;

/** Returns `<prefix><lease in hex>`, formatted like Go's %x for an int64. */
export function waiterKey(prefix: string, lease: LeaseId): string {
  return `${prefix}${lease.toString(16)}`;
}
