// The KV service: reads, writes, transactions and compaction.
import { ANONYMOUS, type Identity } from '../auth/index.ts';
import { EtcdError, type CallContext } from '../../foundation/base/index.ts';
import { checkOperations, isReadOnly, isSerializable, txnOperations } from '../apply/index.ts';
import {
  CompactionResponse,
  DeleteRangeResponse,
  KVService,
  RangeResponse,
  RangeStreamResponse,
  TxnResponse,
  type CompactionRequest,
  type PutResponse,
  type RangeRequest,
  type TxnRequest,
} from '../../foundation/wire/gen/rpc.ts';
import { orEncoded, releaseUnsent, type EncodedMessage } from '../../foundation/wire/index.ts';
import { proposeFor, rejectNoSpace } from './applied.ts';
import { checkFields, checkRangeStreamRequest, checkTxnRequest } from './kv-checks.ts';
import { headerOf, type MemberApi } from './member-api.ts';
import { withOwnRequest } from './own-request.ts';
import { Ranges } from './range/ranges.ts';
import { streamRange } from './range/stream.ts';
import { encodeLargeDeletion, encodeLargeTxn } from './large-responses.ts';
import { serveReadTxn } from './range/read-txn.ts';
import { serverStream, unary, type Registration } from './registration.ts';
import { Writes } from './writes.ts';

export function kvService(member: MemberApi): Registration[] {
  const ranges = new Ranges(member);
  const writes = new Writes(member);
  const respond = (request: RangeRequest, call: CallContext) =>
    member.access.isEnabled
      ? authorizedRange(member, ranges, request, call)
      : ranges.respond(request, call);
  return [
    unary({ ...KVService.range, response: orEncoded(RangeResponse) }, (request, call) => {
      if (!request.serializable) rejectOnLearner(member);
      checkFields(request);
      if (request.serializable) return respond(request, call);
      return member.linearizableRead(call).then(() => respond(request, call));
    }),
    serverStream(
      { ...withOwnRequest(KVService.rangeStream), response: orEncoded(RangeStreamResponse) },
      async (request, call, responses) => {
        checkRangeStreamRequest(request);
        if (!request.serializable) await member.linearizableRead();
        if (!member.access.isEnabled)
          return streamRange(member, ranges.pool, request, call, responses);
        const caller = await member.access.requireRange(
          call,
          'read',
          request.key,
          request.rangeEnd,
        );
        await streamRange(member, ranges.pool, request, call, responses);
        checkAgain(member, call, caller, canRead(member, request));
      },
    ),
    unary(KVService.put, (request, call) => {
      const proposal = { put: request };
      if (!member.quota.allows(proposal)) return rejectNoSpace(member);
      checkFields(request);
      return writes.propose<PutResponse>(proposal, call);
    }),
    unary(
      { ...KVService.deleteRange, response: orEncoded(DeleteRangeResponse) },
      (request, call) => {
        checkFields(request);
        return writes.propose({ deleteRange: request }, call, encodeLargeDeletion);
      },
    ),
    unary({ ...KVService.txn, response: orEncoded(TxnResponse) }, (request, call) => {
      const proposal = { txn: request };
      if (!member.quota.allows(proposal)) return rejectNoSpace(member);
      checkTxnRequest(request, member.maxTxnOps);
      if (isReadOnly(request)) return readOnlyTxn(member, ranges, request, call);
      return writes.propose(proposal, call, encodeLargeTxn);
    }),
    unary(KVService.compact, (request, call) => compact(member, request, call)),
  ];
}

/** A learner can lag arbitrarily, so it serves only serializable reads. */
function rejectOnLearner(member: MemberApi): void {
  if (member.membership.isLocalLearner) throw new EtcdError('NotSupportedForLearner');
}

async function authorizedRange(
  member: MemberApi,
  ranges: Ranges,
  request: RangeRequest,
  call: CallContext,
): Promise<EncodedMessage> {
  const { access } = member;
  const caller = await access.requireRange(call, 'read', request.key, request.rangeEnd);
  const response = await ranges.respond(request, call);
  if (access.isStale(caller)) checkAgain(member, call, caller, canRead(member, request), response);
  return response;
}

const canRead =
  ({ access }: MemberApi, { key, rangeEnd }: RangeRequest) =>
  (caller: Identity): void =>
    access.auth.checkRange(caller, 'read', key, rangeEnd);

/** Permissions can change while a large response is built, so check them again. */
function checkAgain(
  { access }: MemberApi,
  call: CallContext,
  caller: Identity,
  check: (caller: Identity) => void,
  response?: unknown,
): void {
  if (!access.isStale(caller)) return;
  try {
    const current = access.certificateUser(call);
    if (current === undefined) throw new EtcdError('AuthOldRevision');
    check(current);
  } catch (error) {
    releaseUnsent(response);
    throw error;
  }
}

async function readOnlyTxn(
  member: MemberApi,
  ranges: Ranges,
  request: TxnRequest,
  call: CallContext,
): Promise<TxnResponse | EncodedMessage> {
  if (!isSerializable(request)) await member.linearizableRead(call);
  const { access, leases } = member;
  if (!access.isEnabled) return serveReadTxn(member, ranges, request, call);
  const caller = access.certificateUser(call) ?? (await access.identify(call)) ?? ANONYMOUS;
  const check = (user: Identity): void =>
    checkOperations(access.auth, leases, user, txnOperations(request));
  check(caller);
  const response = await serveReadTxn(member, ranges, request, call);
  checkAgain(member, call, caller, check, response);
  return response;
}

/**
 * With `physical`, waits until the compaction has finished and is durable, even if an earlier
 * request started it.
 */
async function compact(
  member: MemberApi,
  request: CompactionRequest,
  call: CallContext,
): Promise<CompactionResponse> {
  await member.access.requireCompactor(call);
  const { error, physicalCompaction } = await proposeFor(member, { compaction: request }, call);
  if (request.physical && physicalCompaction !== undefined) {
    await physicalCompaction;
    await member.commitBackend();
  }
  if (error !== undefined) throw error;
  return CompactionResponse.create({ header: headerOf(member) });
}
