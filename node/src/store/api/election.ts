// The v3election service.
import {
  EtcdError,
  GrpcStatus,
  StatusError,
  equalBytes,
  isEtcdError,
  latin1FromBytes,
  type CallContext,
  type ResponseStream,
  prefixEnd,
} from '../../foundation/base/index.ts';
import { DeleteRangeRequest, PutRequest } from '../../foundation/wire/gen/rpc.ts';
import {
  CampaignResponse,
  ElectionService,
  LeaderResponse,
  ProclaimResponse,
  ResignResponse,
  type CampaignRequest,
  type LeaderKey,
} from '../../foundation/wire/gen/v3election.ts';
import type { RecipeDependencies } from './deps.ts';
import { afterWrite, LockQueues, prefixOf, recipe, type Place } from './lock-queue.ts';
import { headerOf, type MemberApi } from './member-api.ts';
import { withOwnRequest } from './own-request.ts';
import { serverStream, unary, type Registration } from './registration.ts';
import { mayStillWatch } from './watch-access.ts';
import { WatchFeed } from './watch-feed.ts';

const failure = (message: string): StatusError => new StatusError(GrpcStatus.Unknown, message);

export function electionService(
  member: MemberApi,
  dependencies: RecipeDependencies,
): Registration[] {
  const queues = new LockQueues(member, dependencies);
  return [
    unary(withOwnRequest(ElectionService.campaign), (request, call) =>
      recipe(() =>
        queues.withSession(request.lease, call, (lease) =>
          campaign(queues, call, { ...request, lease }),
        ),
      ),
    ),
    unary(ElectionService.proclaim, ({ leader, value }, call) =>
      recipe(() => {
        const place = required(leader);
        return queues.withSession(place.lease, call, (lease) =>
          setValue(queues, call, place, { lease, value }),
        );
      }),
    ),
    unary(ElectionService.leader, ({ name }, call) =>
      recipe(async () => {
        const front = await queues.front(call, prefixOf(name));
        if (front.kv === undefined) throw failure('election: no leader');
        return LeaderResponse.create(front);
      }),
    ),
    serverStream(withOwnRequest(ElectionService.observe), ({ name }, call, responses) =>
      recipe(() => streamFront(queues, call, prefixOf(name), responses)),
    ),
    unary(ElectionService.resign, ({ leader }, call) =>
      recipe(() => vacate(queues, call, required(leader))),
    ),
  ];
}

function required(leader: LeaderKey | undefined): LeaderKey {
  if (leader === undefined) throw failure('"leader" field must be provided');
  return leader;
}

async function campaign(
  queues: LockQueues,
  call: CallContext,
  request: CampaignRequest,
): Promise<CampaignResponse> {
  const { name, lease, value } = request;
  const prefix = prefixOf(name);
  const place = await queues.join(call, prefix, request);
  const { key, rev, header, existing } = place;
  let hasValue = existing === undefined || equalBytes(existing.value, value);
  await afterWrite(async () => {
    try {
      if (!hasValue) await setValue(queues, call, place, request);
      hasValue = true;
      await queues.reach(call, prefix, place);
    } catch (error) {
      // A client that can retry keeps its position, unless it would lead with an outdated value.
      if (call.canceled || !hasValue) await vacate(queues, call, place);
      throw error;
    }
  });
  return CampaignResponse.create({ header, leader: { name, key, rev, lease } });
}

async function setValue(
  queues: LockQueues,
  call: CallContext,
  place: Place,
  { lease, value }: Pick<PutRequest, 'lease' | 'value'>,
): Promise<ProclaimResponse> {
  const requestPut = PutRequest.create({ key: place.key, value, lease });
  const { succeeded, header } = await queues.writeAt(call, place, [{ requestPut }]);
  if (!succeeded) throw failure('election: not leader');
  return ProclaimResponse.create({ header });
}

/** Succeeds if the place is already vacant. */
async function vacate(
  queues: LockQueues,
  call: CallContext,
  place: Place,
): Promise<ResignResponse> {
  const requestDeleteRange = DeleteRangeRequest.create({ key: place.key });
  const { header } = await queues.writeAt(call, place, [{ requestDeleteRange }]);
  return ResignResponse.create({ header });
}

/**
 * Sends the front of the queue whenever it changes, from one watch on the whole queue. Leaders may
 * be skipped, but the latest is always sent. Returns when the call ends or the watch is compacted.
 */
async function streamFront(
  queues: LockQueues,
  call: CallContext,
  prefix: string,
  responses: ResponseStream<LeaderResponse>,
): Promise<void> {
  const { member, dependencies } = queues;
  let front = await queues.front(call, prefix);
  let user = member.access.nameOf(call);
  const publish = async (): Promise<void> => {
    if (front.kv === undefined || call.canceled) return;
    const range = { key: latin1FromBytes(front.kv.key), end: undefined };
    if (!mayStillWatch(member.access, call, user, range)) throw new EtcdError('PermissionDenied');
    if (!responses.send(LeaderResponse.create(front))) await responses.drained();
  };
  const range = { key: prefix, end: prefixEnd(prefix) };
  const feed = new WatchFeed(dependencies.hub, range, front.header.revision);
  const release = call.onCancel(() => feed.close());
  try {
    await publish();
    for (let events; (events = await feed.next()) !== undefined;) {
      for (const { kv, revision, isDelete } of events) {
        const isWaiter = front.kv !== undefined && !equalBytes(kv.key, front.kv.key);
        if (isWaiter || revision <= front.header.revision || call.canceled) continue;
        if (isDelete) {
          front = await queues.front(call, prefix);
          user = member.access.nameOf(call);
        } else front = { header: headerOf(member, revision), kv };
        await publish();
      }
    }
  } catch (error) {
    if (!isEtcdError(error, 'Compacted')) throw error;
  } finally {
    release();
    feed.close();
  }
}
