// Peer port endpoints that let other pods list, add and remove members. They use the same
// authentication as raft and allow nothing that raft messages could not already do.
import {
  waitAtMost,
  EtcdError,
  formatId,
  type MemberId,
  messageOf,
  NO_MEMBER,
  parseId,
  textFromUtf8,
} from '../../foundation/base/index.ts';
import type { Member } from '../../store/server/index.ts';
import { PEER_ROUTES } from '../../foundation/wire/peer-routes.ts';
import {
  endpoint,
  jsonLine,
  withFailure,
  type Endpoint,
  type EndpointRequest,
  type EndpointResponse,
} from '../../store/peer/index.ts';
import { idFrom, encodeMembership, objectFrom, textsFrom } from './membership-json.ts';

/** A healthy quorum responds within a few heartbeats. */
const CONFIRM_LIMIT_MS = 2_000;

interface ReadingMember extends Pick<Member, 'leader' | 'linearizableRead'> {
  readonly world: Pick<Member['world'], 'clock'>;
}

interface RoutedMember extends ReadingMember, Pick<Member, 'raft' | 'addMember' | 'removeMember'> {
  readonly membership: Pick<Member['membership'], 'clusterId' | 'list' | 'isRemoved'>;
}

export function memberEndpoints(member: RoutedMember, generation: number): Endpoint[] {
  const membership = async (about: MemberId | undefined): Promise<unknown> =>
    JSON.parse(
      encodeMembership({
        clusterId: member.membership.clusterId,
        generation,
        isConfirmed: await isConfirmed(member),
        members: member.membership.list(),
        isRemoved: about !== undefined && member.membership.isRemoved(about),
        leader: member.leader,
        commitIndex: member.raft().commitIndex,
        appliedIndex: member.raft().appliedIndex,
      }),
    );
  return withFailure(failure, [
    endpoint(PEER_ROUTES.membership, async ({ search }) => {
      const about = new URLSearchParams(search).get('of') ?? '';
      return jsonLine(200, await membership(parseId(about)));
    }),
    endpoint(PEER_ROUTES.addMember, async (request) => {
      const { peerUrls } = await fieldsOf(request);
      const { id } = await member.addMember(textsFrom(peerUrls), true);
      return jsonLine(200, { id: formatId(id), membership: await membership(undefined) });
    }),
    endpoint(PEER_ROUTES.removeMember, async (request) => {
      const { id } = await fieldsOf(request);
      await member.removeMember(idFrom(id));
      return jsonLine(200, {});
    }),
  ]);
}

/** Whether this member has applied everything that the cluster has committed. */
export async function isConfirmed(member: ReadingMember): Promise<boolean> {
  if (member.leader === NO_MEMBER) return false;
  const confirmed = member.linearizableRead().then(
    () => true,
    () => false,
  );
  return (await waitAtMost(member.world.clock, CONFIRM_LIMIT_MS, confirmed)) ?? false;
}

/** 409 means that the cluster has rejected the change. */
function failure(error: unknown): EndpointResponse {
  if (!(error instanceof EtcdError)) return badRequest(messageOf(error));
  if (error.code === 'RequestTooLarge') return badRequest('body too large');
  return jsonLine(409, { code: error.code, message: error.message });
}

const badRequest = (message: string) => jsonLine(400, { code: 'BadRequest', message });

async function fieldsOf(request: EndpointRequest) {
  return objectFrom(textFromUtf8(await request.body()) ?? '');
}
