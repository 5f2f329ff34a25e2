// The endpoints that every member serves for its peers. The router can reach them too.
import {
  bytesFromLatin1,
  EtcdError,
  formatId,
  messageOf,
  parseId,
  StatusError,
  textFromUtf8,
} from '../../../foundation/base/index.ts';
import { jsonFromMembers, sizeOfLeaseKeys } from '../../apply/index.ts';
import { stoppedPeerIn } from '../../../foundation/wire/member-states.ts';
import { DecodeError, decode, encode } from '../../../foundation/wire/index.ts';
import { LeaseInternalRequest, LeaseInternalResponse } from '../../../foundation/wire/gen/lease.ts';
import {
  LeaseKeepAliveRequest,
  LeaseKeepAliveResponse,
  LeaseTimeToLiveResponse,
  ResponseHeader,
} from '../../../foundation/wire/gen/rpc.ts';
import { jsonFromLandmarks, jsonFromPeerReport } from '../../integrity/index.ts';
import type { Member } from '../member/member.ts';
import {
  RENEW_INDIVIDUALLY,
  LEASE_NOT_FOUND,
  bytesFromTtls,
  idsFromBytes,
} from './renewal-body.ts';
import { ETCD_VERSION } from '../../server-flags/index.ts';
import { localVersion, versionFields } from '../migration/member-version.ts';
import {
  endpoint,
  json,
  plain,
  withFailure,
  type Endpoint,
  type EndpointRequest,
  type EndpointResponse,
} from '../../peer/index.ts';
import { PEER_ROUTES } from '../../../foundation/wire/peer-routes.ts';

const SHORT_LIST_BYTES = 256 * 1024;

export interface ServingMember extends Pick<
  Member,
  'linearizableRead' | 'promoteHere' | 'reportOn' | 'admitResult' | 'leases'
> {
  readonly config: Pick<Member['config'], 'keepClusterVersion'>;
  readonly membership: Pick<
    Member['membership'],
    'clusterId' | 'clusterVersion' | 'downgrade' | 'list'
  >;
  readonly store: Pick<Member['store'], 'hashKv'>;
  readonly timekeeper: Pick<Member['timekeeper'], 'renew' | 'renewForPeer' | 'timeLeft'>;
  readonly history: Pick<Member['history'], 'landmarks'>;
  readonly stoppedPeers: Pick<Member['stoppedPeers'], 'add' | 'started'>;
  readonly staleDiskCheck: Pick<Member['staleDiskCheck'], 'onPeerStarted'>;
  stored(): { readonly storageVersion: string };
}

export function peerEndpoints(
  member: ServingMember,
  serverVersion: string = ETCD_VERSION,
): Endpoint[] {
  const routes = PEER_ROUTES;
  const longLists = new Set<EndpointRequest>();
  return withFailure(failure, [
    endpoint(routes.members, () => json(jsonFromMembers(member.membership.list()))),
    endpoint(routes.promote, ({ path }) => promote(member, path)),
    endpoint(routes.hashKv, (request) => hashKv(member, request)),
    endpoint(routes.renewLease, (request) => renew(member, request)),
    endpoint(routes.leaseTimeToLive, (request) => timeToLive(member, request, longLists)),
    endpoint(routes.renewLeases, (request) => renewAll(member, request)),
    endpoint(routes.peerReport, ({ path }) => peerReport(member, path)),
    endpoint(routes.stopped, (request) => peerStopped(member, request)),
    endpoint(routes.history, () => json(jsonFromLandmarks(member.history.landmarks()))),
    endpoint(routes.downgradeEnabled, async () => {
      await member.linearizableRead();
      return plain(200, String(member.membership.downgrade.enabled));
    }),
    endpoint(routes.version, () =>
      json(
        JSON.stringify({
          ...versionFields(localVersion(member, serverVersion)),
          etcdcluster: member.membership.clusterVersion ?? 'not_decided',
          storage: member.stored().storageVersion || 'unknown',
        }),
      ),
    ),
  ]);
}

function failure(error: unknown): EndpointResponse {
  const message = messageOf(error);
  if (error instanceof DecodeError) return plain(400, 'error unmarshalling request\n');
  if (error instanceof EtcdError) {
    const status = STATUS_OF[error.code] ?? 500;
    return plain(status, `${message}\n`);
  }
  return plain(error instanceof StatusError ? 400 : 500, `${message}\n`);
}

const STATUS_OF: Readonly<Record<string, number>> = {
  MemberNotFound: 404,
  LeaseNotFound: 404,
  MemberNotLearner: 412,
  LearnerNotReady: 412,
  ClusterIDMismatch: 412,
  Compacted: 400,
  FutureRev: 400,
  Timeout: 408,
  TimeoutWaitAppliedIndex: 408,
  RequestTooLarge: 413,
};

async function promote(member: ServingMember, path: string): Promise<EndpointResponse> {
  const text = path.slice(PEER_ROUTES.promote.path.length);
  if (!/^\d{1,20}$/.test(text)) return plain(404, `member ${text} not found in cluster\n`);
  await member.promoteHere(BigInt(text));
  return json(jsonFromMembers(member.membership.list()));
}

function peerReport(member: ServingMember, path: string): EndpointResponse {
  const about = parseId(path.slice(PEER_ROUTES.peerReport.path.length));
  if (about === undefined) return plain(400, `${path} does not end in a valid member ID\n`);
  member.stoppedPeers.started(about);
  member.staleDiskCheck.onPeerStarted(about);
  return json(
    jsonFromPeerReport({
      report: member.reportOn(about),
      members: member.membership.list(),
    }),
  );
}

async function peerStopped(
  member: ServingMember,
  request: EndpointRequest,
): Promise<EndpointResponse> {
  if (request.header('x-etcd-cluster-id') !== formatId(member.membership.clusterId))
    return plain(412, 'cluster ID mismatch\n');
  const stopped = stoppedPeerIn(textFromUtf8(await request.body()) ?? '');
  if (parseId(stopped.memberId) === undefined)
    return plain(400, 'the body must be a JSON object with a valid memberId\n');
  member.stoppedPeers.add(stopped);
  return plain(200, '');
}

async function hashKv(member: ServingMember, request: EndpointRequest): Promise<EndpointResponse> {
  const sender = request.header('x-etcd-cluster-id');
  if ((sender ?? '') !== '' && sender !== formatId(member.membership.clusterId)) {
    return plain(412, 'cluster ID mismatch\n');
  }
  const revision = revisionIn(textFromUtf8(await request.body()) ?? '');
  if (revision === undefined) return plain(400, 'error unmarshalling request\n');
  const {
    hash,
    compactRevision,
    revision: hashRevision,
    currentRevision,
  } = await member.store.hashKv(revision);
  return json(
    JSON.stringify({
      header: { revision: currentRevision },
      hash,
      compact_revision: compactRevision,
      hash_revision: hashRevision,
    }),
  );
}

/** Undefined if the body is not a JSON object or its revision is not an integer. */
function revisionIn(body: string): number | undefined {
  let parsed: unknown;
  try {
    parsed = JSON.parse(body);
  } catch {
    return undefined;
  }
  if (typeof parsed !== 'object' || parsed === null || Array.isArray(parsed)) return undefined;
  const revision: unknown = 'revision' in parsed ? parsed.revision : 0;
  return typeof revision === 'number' && Number.isSafeInteger(revision) ? revision : undefined;
}

async function renew(member: ServingMember, request: EndpointRequest): Promise<EndpointResponse> {
  const { id } = decode(LeaseKeepAliveRequest, await request.body());
  const [renewal] = await member.timekeeper.renewForPeer([id]);
  const ttl = typeof renewal === 'number' ? renewal : await member.timekeeper.renew(id);
  return protobuf(encode(LeaseKeepAliveResponse, LeaseKeepAliveResponse.create({ id, ttl })));
}

async function renewAll(
  member: ServingMember,
  request: EndpointRequest,
): Promise<EndpointResponse> {
  const ids = idsFromBytes(await request.body());
  const ttls = (await member.timekeeper.renewForPeer(ids)).map((renewal) => {
    if (renewal === 'missing') return LEASE_NOT_FOUND;
    return renewal === 'pending' ? RENEW_INDIVIDUALLY : renewal;
  });
  return { status: 200, type: 'application/octet-stream', body: bytesFromTtls(ttls) };
}

/**
 * etcd asks for the keys too. Peers have no share of the clients' memory budget, so they get one
 * long list at a time, and retry after a rejection.
 */
async function timeToLive(
  member: ServingMember,
  request: EndpointRequest,
  longLists: Set<EndpointRequest>,
): Promise<EndpointResponse> {
  const { leaseTimeToLiveRequest } = decode(LeaseInternalRequest, await request.body());
  if (leaseTimeToLiveRequest === undefined) return plain(400, 'error unmarshalling request\n');
  const { id, keys } = leaseTimeToLiveRequest;
  const left = await member.timekeeper.timeLeft(id, false);
  const size = keys ? sizeOfLeaseKeys(member.leases, id) : undefined;
  if (size !== undefined && size.heapBytes + size.bufferBytes > SHORT_LIST_BYTES) {
    if (longLists.size > 0) return plain(503, 'another long list of keys is being sent\n');
    member.admitResult(size);
    if (request.onClosed !== undefined) longLists.add(request);
    request.onClosed?.(() => longLists.delete(request));
  }
  const response = LeaseTimeToLiveResponse.create({
    header: ResponseHeader.create(),
    id,
    ttl: left.ttl,
    grantedTtl: left.grantedTtl,
    keys: keys ? member.leases.mustFind(id).sortedKeys().map(bytesFromLatin1) : [],
  });
  return protobuf(encode(LeaseInternalResponse, { leaseTimeToLiveResponse: response }));
}

function protobuf(body: Uint8Array): EndpointResponse {
  return { status: 200, type: 'application/protobuf', body };
}
