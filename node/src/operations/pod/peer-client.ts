// Queries other pods: running members on the peer port, and pods that are still starting on the
// probe port.
import {
  EtcdError,
  codeOf,
  errorCodeFromText,
  formatId,
  messageOf,
  utf8FromText,
  type MemberId,
} from '../../foundation/base/index.ts';
import {
  callRoute,
  callUrl,
  httpRequester,
  textOf,
  type PeerRequester,
  type PeerResponse,
  type PeerTls,
  type RouteRequest,
} from '../../store/peer/index.ts';
import { PEER_ROUTES } from '../../foundation/wire/peer-routes.ts';
import { PROBE_ROUTES } from '../../foundation/wire/probe-routes.ts';
import type { Route } from '../../foundation/wire/route.ts';
import { hasPeerListener } from './etcd-peer.ts';
import { decodeMembership, idFrom, objectFrom } from './membership-json.ts';
import type { Pods, Scheme } from './pods.ts';
import type { LogEnd, MembershipResponse, PeerReport, PeerState } from './situation.ts';

/** Longer than a member needs to check for quorum. */
const QUERY_TIMEOUT_MS = 3_000;
export const PROBE_TIMEOUT_MS = 1_000;
/** A change goes through raft and may queue behind another. */
const CHANGE_TIMEOUT_MS = 10_000;

export class PeerClient {
  private readonly pods: Pods;
  private readonly tls: PeerTls | undefined;
  private readonly scheme: () => Scheme;
  private readonly requester: PeerRequester;

  constructor(pods: Pods, tls: PeerTls | undefined, scheme: () => Scheme) {
    this.pods = pods;
    this.tls = tls;
    this.scheme = scheme;
    this.requester = httpRequester(tls, PROBE_TIMEOUT_MS);
  }

  close(): void {
    this.requester.close();
  }

  /**
   * Queries all other pods in parallel. Each also reports whether the member `about` was removed.
   */
  async survey(replicas: number, about: MemberId | undefined): Promise<PeerReport[]> {
    const others = Array.from({ length: replicas }, (_, i) => i).filter(
      (i) => i !== this.pods.ordinal,
    );
    return Promise.all(
      others.map(async (ordinal) => ({
        name: this.pods.nameOf(ordinal),
        state: await this.stateOf(ordinal, about),
      })),
    );
  }

  /** @throws Error if the member does not respond */
  async membership(ordinal: number, about?: MemberId): Promise<MembershipResponse> {
    const suffix = about === undefined ? '' : `?of=${formatId(about)}`;
    const request = { suffix, timeoutMs: QUERY_TIMEOUT_MS };
    const response = await this.call(PEER_ROUTES.membership, ordinal, request);
    return decodeMembership(bodyOf(response));
  }

  /**
   * Adds this pod as a learner.
   * @throws EtcdError if the cluster rejects the change; Error if the member does not respond
   */
  async addSelf(
    through: number,
    peerUrl: string,
  ): Promise<{ id: MemberId; membership: MembershipResponse }> {
    const response = await this.change(PEER_ROUTES.addMember, through, { peerUrls: [peerUrl] });
    const fields = objectFrom(bodyOf(response));
    return {
      id: idFrom(fields['id']),
      membership: decodeMembership(JSON.stringify(fields['membership'])),
    };
  }

  /** @throws EtcdError if the cluster rejects the change; Error if the member does not respond */
  async remove(through: number, id: MemberId): Promise<void> {
    bodyOf(await this.change(PEER_ROUTES.removeMember, through, { id: formatId(id) }));
  }

  /** Never rejects. */
  async stateOf(ordinal: number, about?: MemberId): Promise<PeerState> {
    try {
      return { kind: 'running', response: await this.membership(ordinal, about) };
    } catch (error) {
      const unreachable = { kind: 'unreachable', reason: reasonOf(error) } as const;
      const plainUrl = this.pods.peerUrlOf(ordinal, 'http');
      const [probed, hasListener] = await Promise.all([
        this.probeState(ordinal),
        codeOf(error) !== 'ECONNREFUSED' && hasPeerListener(plainUrl, this.tls),
      ]);
      if (typeof probed !== 'string') return probed;
      return probed === 'silent' && hasListener ? { ...unreachable, runsEtcd: true } : unreachable;
    }
  }

  /** Whether a pod has yet to start its member, and what its volume holds in that case. */
  private async probeState(ordinal: number): Promise<PeerState | 'started' | 'silent'> {
    try {
      const url = this.pods.probeUrlOf(ordinal);
      // The probe port never uses TLS. `tls` is passed for its address lookup, because DNS can
      // return a pod's old address.
      const request = { timeoutMs: PROBE_TIMEOUT_MS };
      const response = await callUrl(PROBE_ROUTES.discovery, url, request, this.tls);
      const { state, older } = objectFrom(bodyOf(response));
      if (state === 'holding' && older) return { kind: state, older: older as LogEnd };
      return state === 'empty' || state === 'holding' ? { kind: state } : 'started';
    } catch {
      return 'silent';
    }
  }

  private change(route: Route, ordinal: number, fields: object): Promise<PeerResponse> {
    const body = utf8FromText(JSON.stringify(fields));
    return this.call(route, ordinal, { body, timeoutMs: CHANGE_TIMEOUT_MS });
  }

  private call(route: Route, ordinal: number, request: RouteRequest): Promise<PeerResponse> {
    return callRoute(this.requester, route, [this.pods.peerUrlOf(ordinal, this.scheme())], request);
  }
}

/**
 * The body of a successful response.
 * @throws EtcdError or Error for any other status
 */
function bodyOf(response: PeerResponse): string {
  const text = textOf(response);
  if (response.status === 200) return text;
  let message = text.trim();
  try {
    message = String(objectFrom(text)['message'] ?? message);
  } catch {
    // Not JSON, so the body is the message.
  }
  const code = errorCodeFromText(message);
  throw code === undefined
    ? new Error(`status ${response.status}: ${message}`)
    : new EtcdError(code);
}

const reasonOf = (error: unknown): string => codeOf(error) ?? messageOf(error);
