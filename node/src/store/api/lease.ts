// The Lease service: grants, renewals, revocations and queries.
import {
  EtcdError,
  bytesFromLatin1,
  isEtcdError,
  type CallContext,
  type LeaseId,
  type Random,
  type RequestStream,
  type ResponseStream,
} from '../../foundation/base/index.ts';
import {
  LeaseKeepAliveResponse,
  LeaseLeasesResponse,
  LeaseService,
  LeaseTimeToLiveResponse,
  type LeaseGrantRequest,
  type LeaseGrantResponse,
  type LeaseKeepAliveRequest,
  type LeaseRevokeResponse,
  type LeaseTimeToLiveRequest,
} from '../../foundation/wire/gen/rpc.ts';
import { checkKeys, checkLeaseKeys, sizeOfLeaseKeys } from '../apply/index.ts';
import { proposed, rejectNoSpace } from './applied.ts';
import type { LeaseDependencies } from './deps.ts';
import { headerOf, type MemberApi } from './member-api.ts';
import { bidi, unary, type Registration } from './registration.ts';
import { admit, reserve } from './reserve.ts';
import { listenForEnd, requiresLeader } from './watch-call-end.ts';

/** An element of the list, the object that it refers to, and its encoding. */
const LISTED_LEASE_BYTES = 64;

export function leaseService(member: MemberApi, dependencies: LeaseDependencies): Registration[] {
  return [
    unary(LeaseService.leaseGrant, (request, call) =>
      grantLease(member, dependencies.random, request, call),
    ),
    unary(LeaseService.leaseRevoke, (request, call) =>
      proposed<LeaseRevokeResponse>(member, { leaseRevoke: request }, call),
    ),
    bidi(LeaseService.leaseKeepAlive, (requests, call, responses) => {
      const keep = (): Promise<void> => keepAlive(member, dependencies, requests, call, responses);
      return requiresLeader(call) ? whileLeaderExists(member, dependencies, call, keep) : keep();
    }),
    unary(LeaseService.leaseTimeToLive, (request, call) =>
      timeToLive(member, dependencies, request, call),
    ),
    unary(LeaseService.leaseLeases, async (_request, call) => {
      const caller = await member.access.requireUser(call);
      await reserve(call, dependencies.timekeeper.leaseCount * LISTED_LEASE_BYTES);
      const leases = dependencies.timekeeper.list();
      for (const { keys } of leases) checkKeys(member.access.auth, caller, keys, 'read');
      return LeaseLeasesResponse.create({
        header: headerOf(member),
        leases: leases.map(({ id }) => ({ id })),
      });
    }),
  ];
}

/**
 * If the client gave no lease ID, one is chosen before proposing, so that all members apply the
 * same ID.
 */
export function grantLease(
  member: MemberApi,
  random: Random,
  request: LeaseGrantRequest,
  call: CallContext,
): Promise<LeaseGrantResponse> {
  const id = request.id === 0n ? randomLeaseId(random) : request.id;
  const leaseGrant = { ...request, id };
  if (!member.quota.allows({ leaseGrant })) return rejectNoSpace(member);
  return proposed<LeaseGrantResponse>(member, { leaseGrant }, call);
}

/** Returns a positive int64. */
function randomLeaseId(random: Random): LeaseId {
  let id = 0n;
  while (id === 0n) {
    id = (BigInt(random.uint32() & 0x7fffffff) << 32n) | BigInt(random.uint32());
  }
  return id;
}

/** Runs `keep`, and fails if the cluster loses its leader. */
async function whileLeaderExists(
  member: MemberApi,
  dependencies: LeaseDependencies,
  call: CallContext,
  keep: () => Promise<void>,
): Promise<void> {
  const end = listenForEnd(member, dependencies, call, 'Canceled');
  try {
    await Promise.race([keep(), end.ended]);
  } finally {
    end.release();
  }
}

/** etcd's KeepAliveOnce opens a stream for each renewal, so per-stream setup must be cheap. */
async function keepAlive(
  member: MemberApi,
  dependencies: LeaseDependencies,
  requests: RequestStream<LeaseKeepAliveRequest>,
  call: CallContext,
  responses: ResponseStream<LeaseKeepAliveResponse>,
): Promise<void> {
  let wait: RenewalWait | undefined;
  try {
    for await (const { id } of requests) {
      // Read the header first, so that its revision is not later than a revocation that the renewal
      // did not see.
      const header = headerOf(member);
      const renewed = member.access.isEnabled
        ? authorizedRenew(member, dependencies, id, call)
        : dependencies.renewLease(id, call);
      const ttl =
        typeof renewed === 'number' ? renewed : await (wait ??= new RenewalWait(call)).for(renewed);
      if (call.canceled) return;
      const isWritable = responses.send(LeaseKeepAliveResponse.create({ header, id, ttl }));
      if (!isWritable) await responses.drained();
    }
  } finally {
    wait?.release();
  }
}

async function authorizedRenew(
  member: MemberApi,
  dependencies: LeaseDependencies,
  id: LeaseId,
  call: CallContext,
): Promise<number> {
  const { access, leases } = member;
  checkLeaseKeys(access.auth, leases, await access.requireUser(call), id);
  return dependencies.renewLease(id, call);
}

/** Shared between calls, because capturing a stack trace costs more than a renewal. */
const CANCELED = new EtcdError('Canceled');

/** Waits for a call's renewals one at a time. A canceled call stops waiting immediately. */
class RenewalWait {
  /** Removes the cancel listener. */
  readonly release: () => void;
  private resolve: (ttl: number) => void = () => {};
  private reject: (reason: unknown) => void = () => {};

  constructor(call: CallContext) {
    this.release = call.onCancel(() => this.reject(CANCELED));
  }

  /** Resolves with the new TTL, or 0 if the lease does not exist. */
  for(renewed: Promise<number>): Promise<number> {
    renewed.then(this.renewed, this.failed);
    return new Promise(this.begin);
  }

  private readonly begin = (
    resolve: (ttl: number) => void,
    reject: (reason: unknown) => void,
  ): void => {
    this.resolve = resolve;
    this.reject = reject;
  };

  private readonly renewed = (ttl: number): void => this.resolve(ttl);

  private readonly failed = (error: unknown): void => {
    if (isEtcdError(error, 'LeaseNotFound')) this.resolve(0);
    else this.reject(error);
  };
}

async function timeToLive(
  member: MemberApi,
  dependencies: LeaseDependencies,
  request: LeaseTimeToLiveRequest,
  call: CallContext,
): Promise<LeaseTimeToLiveResponse> {
  const { id } = request;
  const { access } = member;
  const caller = await access.requireUser(call);
  if (request.keys) {
    const size = sizeOfLeaseKeys(member.leases, id);
    admit(member, call, size);
    await reserve(call, size.heapBytes + size.bufferBytes);
  }
  try {
    const { ttl, grantedTtl, keys } = await dependencies.leaseTimeToLive(id, request.keys, call);
    if (request.keys) checkKeys(access.auth, caller, keys, 'read');
    return LeaseTimeToLiveResponse.create({
      header: headerOf(member),
      id,
      ttl,
      grantedTtl,
      keys: request.keys ? keys.map(bytesFromLatin1) : [],
    });
  } catch (error) {
    if (!isEtcdError(error, 'LeaseNotFound')) throw error;
    return LeaseTimeToLiveResponse.create({ header: headerOf(member), id, ttl: -1 });
  }
}
