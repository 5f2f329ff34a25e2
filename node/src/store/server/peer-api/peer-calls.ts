// A member's requests to its peers outside Raft: how each is encoded, and what its response means.
import {
  EtcdError,
  formatId,
  parseId,
  utf8FromText,
  type ClusterId,
  type LeaseId,
  type MemberId,
} from '../../../foundation/base/index.ts';
import { promotionError, type ClusterMember } from '../../apply/index.ts';
import {
  callRoute,
  firstSuccess,
  successText,
  textOf,
  type PeerRequester,
  type PeerResponse,
  type RouteRequest,
} from '../../peer/index.ts';
import { decode, encode } from '../../../foundation/wire/index.ts';
import { LeaseInternalRequest, LeaseInternalResponse } from '../../../foundation/wire/gen/lease.ts';
import {
  LeaseKeepAliveRequest,
  LeaseKeepAliveResponse,
  LeaseTimeToLiveRequest,
  type LeaseTimeToLiveResponse,
} from '../../../foundation/wire/gen/rpc.ts';
import { PEER_ROUTES } from '../../../foundation/wire/peer-routes.ts';
import type { Route } from '../../../foundation/wire/route.ts';
import { versionFromJson, type MemberVersion } from '../migration/member-version.ts';
import {
  landmarksFromJson,
  type Landmark,
  peerReportFromJson,
  type PeerHash,
  type Reply,
} from '../../integrity/index.ts';
import { bytesFromIds, ttlsFromBytes } from './renewal-body.ts';
import { spaceFrom, type SpaceResponse } from '../space/messages.ts';

/** For requests at startup, when the peer may not be running. */
const PROBE = { timeoutMs: 1_500 };
/** The error from a peer that has lost leadership since the request was sent. */
const NOT_LEADER = new EtcdError('NotLeader').message;

export class PeerCalls {
  /** Replaced when the member gets its router. */
  requester: PeerRequester;
  private readonly timeoutMs: number;

  constructor(requester: PeerRequester, timeoutMs: number) {
    this.requester = requester;
    this.timeoutMs = timeoutMs;
  }

  close(): void {
    this.requester.close();
  }

  /** Resolves for any HTTP status. */
  call(route: Route, urls: readonly string[], request: RouteRequest): Promise<PeerResponse> {
    return callRoute(this.requester, route, urls, request);
  }

  /** Sends a GET request during bootstrap, when the member may not be running. */
  async get(
    url: string,
    route: Route,
  ): Promise<{ body: string; clusterId: ClusterId | undefined }> {
    const response = await this.call(route, [url], PROBE);
    if (response.status !== 200)
      throw new Error(
        `${url}${route.path} returned status ${response.status}: ${textOf(response)}`,
      );
    return { body: textOf(response), clusterId: parseId(clusterIdTextOf(response)) };
  }

  /**
   * Fetches a peer's report on the member `about`, for the stale-disk check.
   * @throws Error if the peer is unreachable or not ready
   */
  async peerReport(member: ClusterMember, clusterId: ClusterId, about: MemberId): Promise<Reply> {
    const request = { ...PROBE, suffix: formatId(about) };
    const response = await this.call(PEER_ROUTES.peerReport, member.peerUrls, request);
    if (response.status === 404) return { inability: 'unsupported', reason: 'it runs etcd' };
    const text = successText(response);
    const peerClusterId = clusterIdTextOf(response);
    if (parseId(peerClusterId) !== clusterId)
      return {
        inability: 'foreign',
        reason: `it belongs to a different cluster, ${peerClusterId}`,
      };
    return peerReportFromJson(text);
  }

  /**
   * Undefined if the peer keeps none.
   * @throws Error if the peer is unreachable
   */
  async landmarks(
    member: Pick<ClusterMember, 'peerUrls'>,
    clusterId: ClusterId,
  ): Promise<Landmark[] | undefined> {
    const response = await this.call(PEER_ROUTES.history, member.peerUrls, PROBE);
    if (response.status === 404) return undefined;
    successText(response);
    const isSameCluster = parseId(clusterIdTextOf(response)) === clusterId;
    return isSameCluster ? landmarksFromJson(response.body) : undefined;
  }

  /** Undefined if the member is unreachable. */
  version(peerUrls: readonly string[]): Promise<MemberVersion | undefined> {
    return firstSuccess(peerUrls, async (url) =>
      versionFromJson((await this.get(url, PEER_ROUTES.version)).body),
    ).catch(() => undefined);
  }

  /**
   * The size of a member's database.
   * @throws Error if the member does not report it
   */
  async space({ peerUrls }: ClusterMember): Promise<SpaceResponse> {
    const response = await this.call(PEER_ROUTES.space, peerUrls, { timeoutMs: this.timeoutMs });
    // Validated there.
    return spaceFrom(JSON.parse(successText(response)) as Record<string, unknown>);
  }

  /**
   * Resolves once defragmentation has started.
   * @throws Error if the member is unreachable
   */
  async defragment(member: ClusterMember): Promise<void> {
    successText(await this.post(PEER_ROUTES.defragment, member, utf8FromText('{}')));
  }

  /** @throws EtcdError the leader's error, or Unhealthy if it is unreachable */
  async promote(leader: ClusterMember, id: MemberId): Promise<void> {
    const response = await this.post(PEER_ROUTES.promote, leader, new Uint8Array(0), String(id));
    if (response.status === 200) return;
    const text = textOf(response);
    if (response.status === 404) throw new EtcdError('MemberNotFound');
    if (response.status === 408) throw new EtcdError('Timeout');
    if (text.includes(NOT_LEADER)) throw new EtcdError('NotLeader');
    throw promotionError(text) ?? new Error(`member promote: unknown error(${text.trim()})`);
  }

  /**
   * Returns the new TTL in seconds.
   * @throws EtcdError LeaseNotFound; Error if the leader is unreachable
   */
  async renewLease(leader: ClusterMember, id: LeaseId): Promise<number> {
    const body = encode(LeaseKeepAliveRequest, { id });
    const response = await this.post(PEER_ROUTES.renewLease, leader, body);
    if (response.status === 404) throw new EtcdError('LeaseNotFound');
    if (response.status !== 200)
      throw new Error(`lease renewal returned status ${response.status}: ${textOf(response)}`);
    return decode(LeaseKeepAliveResponse, response.body).ttl;
  }

  /**
   * Renews up to MAX_RENEWALS leases and returns a result for each (see renewal-body.ts). Returns
   * undefined if the leader does not support batches.
   * @throws Error if the leader is unreachable
   */
  async renewLeases(
    leader: ClusterMember,
    ids: readonly LeaseId[],
  ): Promise<readonly number[] | undefined> {
    const response = await this.post(PEER_ROUTES.renewLeases, leader, bytesFromIds(ids));
    if (response.status === 404) return undefined;
    if (response.status !== 200)
      throw new Error(`lease renewals returned status ${response.status}: ${textOf(response)}`);
    const ttls = ttlsFromBytes(response.body);
    if (ttls.length !== ids.length)
      throw new Error(`received ${ttls.length} results for ${ids.length} lease renewals`);
    return ttls;
  }

  /** @throws EtcdError LeaseNotFound; Error if the leader is unreachable */
  async leaseTimeToLive(leader: ClusterMember, id: LeaseId): Promise<LeaseTimeToLiveResponse> {
    const request = LeaseTimeToLiveRequest.create({ id });
    const body = encode(LeaseInternalRequest, { leaseTimeToLiveRequest: request });
    const response = await this.post(PEER_ROUTES.leaseTimeToLive, leader, body);
    if (response.status === 404) throw new EtcdError('LeaseNotFound');
    const result =
      response.status === 200
        ? decode(LeaseInternalResponse, response.body).leaseTimeToLiveResponse
        : undefined;
    if (result === undefined)
      throw new Error(
        `lease time-to-live request returned status ${response.status}: ${textOf(response)}`,
      );
    return result;
  }

  /**
   * Fetches a peer's HashKV.
   * @throws Error if the peer is unreachable or cannot hash this revision
   */
  async hashKv(member: ClusterMember, clusterId: ClusterId, revision: number): Promise<PeerHash> {
    const body = utf8FromText(JSON.stringify({ revision }));
    const request = { clusterId, body, timeoutMs: this.timeoutMs };
    return firstSuccess(member.peerUrls, async (url) => {
      const response = await this.call(PEER_ROUTES.hashKv, [url], request);
      if (response.status !== 200) throw new Error(textOf(response).trim());
      return peerHashFrom(textOf(response));
    });
  }

  private post(route: Route, { id, peerUrls }: ClusterMember, body: Uint8Array, suffix = '') {
    return this.call(route, peerUrls, { to: id, suffix, body, timeoutMs: this.timeoutMs });
  }
}

const clusterIdTextOf = ({ headers }: PeerResponse): string =>
  String(headers['x-etcd-cluster-id'] ?? '');

function peerHashFrom(text: string): PeerHash {
  // Missing fields are zero, as in protobuf.
  const parsed = JSON.parse(text) as Record<string, unknown>;
  const header = (parsed['header'] ?? {}) as Record<string, unknown>;
  return {
    hash: Number(parsed['hash'] ?? 0),
    compactRevision: Number(parsed['compact_revision'] ?? 0),
    revision: Number(header['revision'] ?? 0),
  };
}
