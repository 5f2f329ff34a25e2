// The v3lock service.
import {
  EMPTY_BYTES,
  GrpcStatus,
  StatusError,
  type CallContext,
  type LeaseId,
} from '../../foundation/base/index.ts';
import { DeleteRangeRequest, type DeleteRangeResponse } from '../../foundation/wire/gen/rpc.ts';
import { LockResponse, LockService, UnlockResponse } from '../../foundation/wire/gen/v3lock.ts';
import { proposed } from './applied.ts';
import type { RecipeDependencies } from './deps.ts';
import { checkFields } from './kv-checks.ts';
import { afterWrite, LockQueues, prefixOf, recipe } from './lock-queue.ts';
import type { MemberApi } from './member-api.ts';
import { withOwnRequest } from './own-request.ts';
import { unary, type Registration } from './registration.ts';
import { frontOf } from './waiting-room.ts';

export function lockService(member: MemberApi, dependencies: RecipeDependencies): Registration[] {
  const queues = new LockQueues(member, dependencies);
  return [
    unary(withOwnRequest(LockService.lock), ({ name, lease }, call) =>
      recipe(() => queues.withSession(lease, call, (id) => lock(queues, call, prefixOf(name), id))),
    ),
    unary(LockService.unlock, ({ key }, call) => recipe(() => unlock(member, call, key))),
  ];
}

async function lock(
  queues: LockQueues,
  call: CallContext,
  prefix: string,
  lease: LeaseId,
): Promise<LockResponse> {
  const place = await queues.join(call, prefix, { lease, value: EMPTY_BYTES }, frontOf(prefix));
  const { key } = place;
  if (place.found?.createRevision === place.rev)
    return LockResponse.create({ header: place.header, key });
  const { header, kv } = await afterWrite(() =>
    queues.reach(call, prefix, place).catch(async (error: unknown) => {
      await unlock(queues.member, call, key);
      throw error;
    }),
  );
  // That the key exists is not enough: another call may have queued it again, further back.
  const [own] = queues.member.store.range(key, undefined, {}).kvs;
  if (own === undefined || own.createRevision !== kv?.createRevision)
    throw new StatusError(GrpcStatus.Unknown, 'mutex: session is expired');
  return LockResponse.create({ header, key });
}

async function unlock(
  member: MemberApi,
  call: CallContext,
  key: Uint8Array,
): Promise<UnlockResponse> {
  const deleteRange = DeleteRangeRequest.create({ key });
  checkFields(deleteRange);
  const { header } = await proposed<DeleteRangeResponse>(member, { deleteRange }, call);
  return UnlockResponse.create({ header });
}
