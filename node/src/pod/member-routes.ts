// Peer-port routes that let other pods list, add and remove members. They use the same
// authentication as raft and allow nothing that raft messages could not already do.
import type { IncomingMessage, ServerResponse } from 'node:http';
import {
  EtcdError,
  formatId,
  type MemberId,
  messageOf,
  NO_MEMBER,
  parseId,
  textFromUtf8,
} from '../base/index.ts';
import { sendJson, sendText, type PeerRoute } from '../peer/index.ts';
import { readBody } from '../platform/http.ts';
import type { Member } from '../server/index.ts';
import {
  ADD_PATH,
  MEMBERSHIP_PATH,
  REMOVE_PATH,
  idFrom,
  encodeMembership,
  objectFrom,
  textsFrom,
} from './membership-json.ts';

const MAX_BODY_BYTES = 64 * 1024;
/** A healthy quorum responds within a few heartbeats. */
const CONFIRM_LIMIT_MS = 2_000;

export function memberRoutes(member: Member, generation: () => number): Record<string, PeerRoute> {
  const membership = async (about: MemberId | undefined): Promise<string> =>
    encodeMembership({
      clusterId: member.membership.clusterId,
      generation: generation(),
      isConfirmed: await isConfirmed(member),
      members: member.membership.list(),
      isRemoved: about !== undefined && member.membership.isRemoved(about),
      leader: member.leader,
      commitIndex: member.raft().commitIndex,
      appliedIndex: member.raft().appliedIndex,
    });
  return {
    [MEMBERSHIP_PATH]: route('GET', async (request) => {
      const about = new URL(request.url ?? '', 'http://any').searchParams.get('of') ?? '';
      return membership(parseId(about));
    }),
    [ADD_PATH]: route('POST', async (request) => {
      const { peerUrls } = objectFrom(await textOf(request));
      const added = await member.addMember(textsFrom(peerUrls), true);
      return JSON.stringify({
        id: formatId(added.id),
        membership: JSON.parse(await membership(undefined)) as unknown,
      });
    }),
    [REMOVE_PATH]: route('POST', async (request) => {
      const { id } = objectFrom(await textOf(request));
      await member.removeMember(idFrom(id));
      return '{}';
    }),
  };
}

/** Whether this member has applied everything that the cluster has committed. */
export async function isConfirmed(member: Member): Promise<boolean> {
  if (member.leader === NO_MEMBER) return false;
  const confirmed = member.linearizableRead().then(
    () => true,
    () => false,
  );
  const late = new Promise<boolean>((resolve) => {
    member.world.clock.after(CONFIRM_LIMIT_MS, () => resolve(false));
  });
  return Promise.race([confirmed, late]);
}

function route(method: string, serve: (request: IncomingMessage) => Promise<string>): PeerRoute {
  return (request, response) => {
    if (request.method !== method) {
      sendText(response, 405, 'Method Not Allowed');
      return;
    }
    serve(request)
      .then((json) => sendJson(response, 200, JSON.parse(json)))
      .catch((error: unknown) => fail(response, error));
  };
}

function fail(response: ServerResponse, error: unknown): void {
  const message = messageOf(error);
  const code = error instanceof EtcdError ? error.code : 'BadRequest';
  sendJson(response, error instanceof EtcdError ? 409 : 400, { code, message });
}

async function textOf(request: IncomingMessage): Promise<string> {
  return textFromUtf8(await readBody(request, MAX_BODY_BYTES)) ?? '';
}
