// Proposes client requests and converts the apply results into responses.
import {
  EtcdError,
  assert,
  isEtcdError,
  type HandlerResult,
  type CallContext,
  type Clock,
} from '../../foundation/base/index.ts';
import type { Applied, Outcome } from '../apply/index.ts';
import type { ResponseHeader } from '../../foundation/wire/gen/rpc.ts';
import { InternalRaftRequest } from '../../foundation/wire/gen/raft-internal.ts';
import { decode } from '../../foundation/wire/index.ts';
import { headerOf, type MemberApi } from './member-api.ts';

export interface WithHeader {
  header: ResponseHeader | undefined;
}

/**
 * Proposes a request and returns its response with the header filled in. `Res` must be the response
 * type for the one field that `request` sets.
 * @param call the client's call; without it, no permissions are checked
 * @throws EtcdError, StatusError from proposing or applying
 */
export async function proposed<Res extends WithHeader>(
  member: MemberApi,
  request: Partial<InternalRaftRequest>,
  call?: CallContext,
): Promise<Res> {
  return responseOf(member, await proposeFor(member, request, call));
}

/**
 * Like `proposed`, for a handler that does not read its request afterwards. A large request's
 * memory is released as soon as it is proposed.
 * @param finish converts the response into the handler's result
 */
export function proposeAndRelease<Res extends WithHeader, Sent = Res>(
  member: MemberApi,
  request: Partial<InternalRaftRequest>,
  call: CallContext,
  finish: (response: Res, clock: Clock) => HandlerResult<Res | Sent> = unchanged,
): Promise<Res | Sent> {
  const outcome = submit(member, request, new ReleasingOutcome(member, call));
  return outcome.then((applied) => finish(responseOf(member, applied), member.world.clock));
}

const unchanged = <Res>(response: Res): Res => response;

/** Returns the raw apply result. */
export function proposeFor(
  member: MemberApi,
  request: Partial<InternalRaftRequest>,
  call: CallContext | undefined,
): Promise<Applied> {
  return call === undefined
    ? member.propose(request)
    : submit(member, request, new CallOutcome(member, call));
}

function submit(
  member: MemberApi,
  request: Partial<InternalRaftRequest>,
  outcome: CallOutcome,
): Promise<Applied> {
  if (member.access.isEnabled) return submitAsUser(member, request, outcome);
  member.submit(request, outcome);
  return outcome.promise;
}

async function submitAsUser(
  member: MemberApi,
  request: Partial<InternalRaftRequest>,
  outcome: CallOutcome,
): Promise<Applied> {
  const { access } = member;
  const isLeaseRequest = request.leaseGrant !== undefined || request.leaseRevoke !== undefined;
  const caller = await (isLeaseRequest
    ? access.requireUser(outcome.call)
    : access.identify(outcome.call));
  member.submit(request, outcome, caller);
  return outcome.promise;
}

/** A write can wait for a long time, and its client may cancel meanwhile. */
class CallOutcome implements Outcome {
  private resolve!: (applied: Applied) => void;
  failed!: (error: Error) => void;
  readonly promise = new Promise<Applied>((resolve, reject) => {
    this.resolve = resolve;
    this.failed = reject;
  });
  private readonly member: MemberApi;
  readonly call: CallContext;

  constructor(member: MemberApi, call: CallContext) {
    this.member = member;
    this.call = call;
  }

  applied(applied: Applied): void {
    if (applied.error !== undefined && this.resubmit(applied.error)) return;
    this.call.onApplied?.(applied);
    this.resolve(applied);
  }

  /**
   * Proposes a certificate user's request again if it was rejected, unexecuted, only because users
   * changed or authentication was enabled after it was proposed.
   */
  private resubmit(error: Error): boolean {
    if (!isEtcdError(error, 'AuthOldRevision') && !isEtcdError(error, 'UserEmpty')) return false;
    const { member, call } = this;
    const caller = member.access.certificateUser(call);
    if (caller === undefined || !(call.pendingRequest instanceof Uint8Array)) return false;
    // The original request may have been freed.
    const request = decode(InternalRaftRequest, call.pendingRequest);
    if (call.canceled || request.header?.authRevision === caller.authRevision) return false;
    Promise.resolve()
      .then(() => member.submit(request, this, caller))
      .catch(this.failed);
    return true;
  }

  get isWanted(): boolean {
    return !this.call.canceled;
  }

  proposed(data: Uint8Array): void {
    this.call.pendingRequest = data;
  }
}

class ReleasingOutcome extends CallOutcome {
  override proposed(data: Uint8Array): void {
    super.proposed(data);
    this.call.freeRequest?.();
  }
}

/**
 * Rejects a request that would exceed the quota. This check precedes all others.
 * @throws EtcdError NoSpace
 */
export async function rejectNoSpace(member: MemberApi): Promise<never> {
  await member.raiseNoSpace();
  throw new EtcdError('NoSpace');
}

function responseOf<Res extends WithHeader>(member: MemberApi, applied: Applied): Res {
  if (applied.error !== undefined) throw applied.error;
  assert(applied.response !== undefined, 'an applied request has a response or an error');
  // The applier returns the matching response type.
  const response = applied.response as WithHeader as Res;
  response.header = headerOf(member, response.header?.revision ?? 0);
  return response;
}
