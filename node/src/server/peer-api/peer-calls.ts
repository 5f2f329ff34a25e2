// The client for the non-raft endpoints of other members' peer ports.
import {
  EtcdError,
  formatId,
  parseId,
  textFromUtf8,
  utf8FromText,
  type ClusterId,
  type LeaseId,
  type MemberId,
} from '../../base/index.ts';
import { promotionError, type ClusterMember } from '../../apply/index.ts';
import { createPeerAgent, peerGet, peerPost, type PeerTls } from '../../peer/index.ts';
import { decode, encode } from '../../wire/index.ts';
import { LeaseInternalRequest, LeaseInternalResponse } from '../../wire/gen/lease.ts';
import {
  LeaseKeepAliveRequest,
  LeaseKeepAliveResponse,
  LeaseTimeToLiveRequest,
  type LeaseTimeToLiveResponse,
} from '../../wire/gen/rpc.ts';
import { versionFromJson, type MemberVersion } from '../migration/member-version.ts';
import {
  HISTORY_PATH,
  landmarksFromJson,
  type Landmark,
  PEER_REPORT_PATH,
  peerReportFromJson,
  type PeerHash,
  type Reply,
} from '../../integrity/index.ts';
import { RENEWALS_PATH, bytesFromIds, ttlsFromBytes } from './renewal-body.ts';
import { DEFRAGMENT_PATH, SPACE_PATH, spaceFrom, type SpaceResponse } from '../space/messages.ts';

const PROBE_TIMEOUT_MS = 1_500;
/** The error from a peer that has lost leadership since the request was sent. */
const NOT_LEADER = new EtcdError('NotLeader').message;

export interface PeerCall {
  readonly method: 'GET' | 'POST';
  readonly url: string;
  readonly path: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Uint8Array | undefined;
  /** Covers both the request and the response. */
  readonly timeoutMs: number;
  /** The member at `url`, if the caller knows it. */
  readonly to?: MemberId;
  /** Use the raft streams even if HTTP works, because that costs less. */
  readonly isFrequent?: boolean;
  /** The request is not idempotent and must not be resent. */
  readonly isOnce?: boolean;
  /** Defaults to 64 KiB. */
  readonly maxBodyBytes?: number;
}

export interface PeerReply {
  readonly status: number;
  /** Names are lowercase. */
  readonly headers: Readonly<Record<string, string | string[] | undefined>>;
  readonly body: Uint8Array;
}

/** Sends requests to other members' peer ports. */
export interface PeerRequester {
  /** Resolves for any HTTP status. @throws Error if no complete response arrives in time */
  request(call: PeerCall): Promise<PeerReply>;
  /** Returns the URLs to dial for a member, in order of preference. */
  dialUrls(urls: readonly string[]): readonly string[];
  close(): void;
}

/** The production requester, which uses the peer module's HTTP agent. */
export function httpRequester(tls: PeerTls | undefined): PeerRequester {
  const agent = createPeerAgent(tls);
  return {
    request(call) {
      const { method, url, path, headers, body, timeoutMs, isOnce = false } = call;
      const { maxBodyBytes } = call;
      const options = { agent, timeoutMs, headers, ...(maxBodyBytes && { maxBodyBytes }) };
      if (method === 'GET')
        return peerGet(url, path, body === undefined ? options : { ...options, body });
      const type = headers['Content-Type'] ?? '';
      return peerPost(url, path, body ?? new Uint8Array(0), type, { ...options, isOnce });
    },
    dialUrls: (urls) => tls?.dialUrls?.(urls) ?? urls,
    close() {
      agent.close();
    },
  };
}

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

  /** Sends a GET request during bootstrap, when the member may not be running. */
  async get(
    url: string,
    path: string,
  ): Promise<{ body: string; clusterId: ClusterId | undefined }> {
    const call = { method: 'GET', path, headers: {}, body: undefined } as const;
    const response = await this.first([url], (dialed) =>
      this.requester.request({ ...call, url: dialed, timeoutMs: PROBE_TIMEOUT_MS }),
    );
    if (response.status !== 200)
      throw new Error(`${url}${path} returned status ${response.status}: ${textOf(response)}`);
    return {
      body: textOf(response),
      clusterId: parseId(String(response.headers['x-etcd-cluster-id'] ?? '')),
    };
  }

  /**
   * Fetches a peer's report on the member `about`, for the stale-disk check. @throws Error if the
   * peer is unreachable or not ready
   */
  async peerReport(member: ClusterMember, clusterId: ClusterId, about: MemberId): Promise<Reply> {
    const path = `${PEER_REPORT_PATH}${formatId(about)}`;
    const call = { method: 'GET', path, headers: {}, body: undefined } as const;
    const response = await this.first(member.peerUrls, (url) =>
      this.requester.request({ ...call, url, timeoutMs: PROBE_TIMEOUT_MS }),
    );
    if (response.status === 404)
      return { unsupported: 'the peer runs etcd or an older version of Binnacle' };
    if (response.status !== 200) throw new Error(`${response.status}: ${textOf(response)}`);
    const peerClusterId = String(response.headers['x-etcd-cluster-id'] ?? '');
    if (parseId(peerClusterId) !== clusterId)
      return { unsupported: `the peer belongs to a different cluster, ${peerClusterId}` };
    return peerReportFromJson(textOf(response));
  }

  /** Undefined if the peer keeps none. @throws Error if the peer is unreachable */
  async landmarks(
    member: Pick<ClusterMember, 'peerUrls'>,
    clusterId: ClusterId,
  ): Promise<Landmark[] | undefined> {
    const call = { method: 'GET', path: HISTORY_PATH, headers: {}, body: undefined } as const;
    const response = await this.first(member.peerUrls, (url) =>
      this.requester.request({ ...call, url, timeoutMs: PROBE_TIMEOUT_MS }),
    );
    if (response.status === 404) return undefined;
    if (response.status !== 200) throw new Error(`${response.status}: ${textOf(response)}`);
    const peerClusterId = parseId(String(response.headers['x-etcd-cluster-id'] ?? ''));
    return peerClusterId === clusterId ? landmarksFromJson(response.body) : undefined;
  }

  /** Undefined if the member is unreachable. */
  async version(peerUrls: readonly string[]): Promise<MemberVersion | undefined> {
    for (const url of peerUrls) {
      try {
        return versionFromJson((await this.get(url, '/version')).body);
      } catch {
        continue; // the next URL may respond
      }
    }
    return undefined;
  }

  /** The size of a member's database. @throws Error if the member does not report it */
  async space({ peerUrls }: ClusterMember): Promise<SpaceResponse> {
    const call = { method: 'GET', path: SPACE_PATH, headers: {}, body: undefined } as const;
    const response = await this.first(peerUrls, (url) =>
      this.requester.request({ ...call, url, timeoutMs: this.timeoutMs }),
    );
    if (response.status !== 200) throw new Error(`${response.status}: ${textOf(response)}`);
    return spaceFrom(JSON.parse(textOf(response)) as Record<string, unknown>); // validated there
  }

  /** Resolves once defragmentation has started. @throws Error if the member is unreachable */
  async defragment(member: ClusterMember): Promise<void> {
    const response = await this.post(
      member,
      DEFRAGMENT_PATH,
      utf8FromText('{}'),
      'application/json',
    );
    if (response.status !== 200) throw new Error(`${response.status}: ${textOf(response)}`);
  }

  /** @throws EtcdError the leader's error, or Unhealthy if it is unreachable */
  async promote(leader: ClusterMember, id: MemberId): Promise<void> {
    const path = `/members/promote/${id}`;
    const response = await this.post(leader, path, new Uint8Array(0), 'application/json', {
      isOnce: true,
    });
    if (response.status === 200) return;
    const text = textOf(response);
    if (response.status === 404) throw new EtcdError('MemberNotFound');
    if (response.status === 408) throw new EtcdError('Timeout');
    if (text.includes(NOT_LEADER)) throw new EtcdError('NotLeader');
    throw promotionError(text) ?? new Error(`member promote: unknown error(${text.trim()})`);
  }

  /**
   * Returns the new TTL in seconds. @throws EtcdError LeaseNotFound; Error if the leader is
   * unreachable
   */
  async renewLease(leader: ClusterMember, id: LeaseId): Promise<number> {
    const body = encode(LeaseKeepAliveRequest, { id });
    const response = await this.post(leader, '/leases', body, 'application/protobuf');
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
    const body = bytesFromIds(ids);
    const type = 'application/octet-stream';
    const response = await this.post(leader, RENEWALS_PATH, body, type, { isFrequent: true });
    if (response.status === 404) return undefined;
    if (response.status !== 200)
      throw new Error(`lease renewals returned status ${response.status}: ${textOf(response)}`);
    const ttls = ttlsFromBytes(response.body);
    if (ttls.length !== ids.length)
      throw new Error(`received ${ttls.length} results for ${ids.length} lease renewals`);
    return ttls;
  }

  /** @throws EtcdError LeaseNotFound; Error if the leader is unreachable */
  async leaseTimeToLive(
    leader: ClusterMember,
    id: LeaseId,
    keys: boolean,
  ): Promise<LeaseTimeToLiveResponse> {
    const request = LeaseTimeToLiveRequest.create({ id, keys });
    const body = encode(LeaseInternalRequest, { leaseTimeToLiveRequest: request });
    const response = await this.post(leader, '/leases/internal', body, 'application/protobuf');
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
   * Fetches a peer's HashKV. @throws Error if the peer is unreachable or cannot hash this revision
   */
  async hashKv(member: ClusterMember, clusterId: ClusterId, revision: number): Promise<PeerHash> {
    const body = utf8FromText(JSON.stringify({ revision }));
    return this.first(member.peerUrls, async (url) => {
      const response = await this.requester.request({
        method: 'GET',
        url,
        path: '/members/hashkv',
        headers: { 'X-Etcd-Cluster-ID': formatId(clusterId), 'Content-Type': 'application/json' },
        body,
        timeoutMs: this.timeoutMs,
      });
      if (response.status !== 200) throw new Error(textOf(response).trim());
      return peerHashFrom(textOf(response));
    });
  }

  /** Sends a request to an endpoint of the data check. Resolves for any HTTP status. */
  dataCheck(
    urls: readonly string[],
    path: string,
    request: Pick<PeerCall, 'body' | 'timeoutMs' | 'maxBodyBytes'> & { clusterId: ClusterId },
  ): Promise<PeerReply> {
    const { clusterId, ...call } = request;
    const headers = {
      'X-Etcd-Cluster-ID': formatId(clusterId),
      'Content-Type': 'application/json',
    };
    return this.first(urls, (url) =>
      this.requester.request({ ...call, method: 'POST', url, path, headers }),
    );
  }

  private post(
    member: ClusterMember,
    path: string,
    body: Uint8Array,
    contentType: string,
    how: Pick<PeerCall, 'isFrequent' | 'isOnce'> = {},
  ): Promise<PeerReply> {
    const headers = { 'Content-Type': contentType };
    const { timeoutMs } = this;
    return this.first(member.peerUrls, (url) =>
      this.requester.request({
        method: 'POST',
        to: member.id,
        url,
        path,
        headers,
        body,
        timeoutMs,
        ...how,
      }),
    );
  }

  /**
   * Tries each URL in order and returns the first response. @throws the last URL's error, or
   * Unhealthy if there are no URLs
   */
  private async first<T>(urls: readonly string[], send: (url: string) => Promise<T>): Promise<T> {
    let last: unknown = new EtcdError('Unhealthy');
    for (const url of this.requester.dialUrls(urls)) {
      try {
        return await send(url);
      } catch (error) {
        last = error;
      }
    }
    throw last;
  }
}

function textOf(response: PeerReply): string {
  return textFromUtf8(response.body) ?? '';
}

function peerHashFrom(text: string): PeerHash {
  const parsed = JSON.parse(text) as Record<string, unknown>; // missing fields are zero, as in protobuf
  const header = (parsed['header'] ?? {}) as Record<string, unknown>;
  return {
    hash: Number(parsed['hash'] ?? 0),
    compactRevision: Number(parsed['compact_revision'] ?? 0),
    revision: Number(header['revision'] ?? 0),
  };
}
