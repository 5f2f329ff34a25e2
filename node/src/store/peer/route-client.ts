// The client for the routes of the peer and probe ports.
import {
  EtcdError,
  formatId,
  textFromUtf8,
  type ClusterId,
  type MemberId,
} from '../../foundation/base/index.ts';
import type { Method, Route } from '../../foundation/wire/route.ts';
import {
  createPeerAgent,
  exchange,
  type PeerAgent,
  type PeerRequestOptions,
  type PeerResponse,
} from './http-client.ts';
import type { DialTls, PeerTls } from './options.ts';

/** These options replace the route's defaults. */
export interface RouteRequest extends PeerRequestOptions {
  readonly timeoutMs: number;
  readonly method?: Method;
  /** Appended to the route's path. */
  readonly suffix?: string;
  /** For the routes that reject requests from other clusters. */
  readonly clusterId?: ClusterId;
  /** The member that is called, if the caller knows it. */
  readonly to?: MemberId;
}

/** A request to one URL, with the route's defaults filled in. */
export interface PeerCall extends RouteRequest {
  readonly route: Route;
  readonly method: Method;
  readonly url: string;
  readonly path: string;
  readonly headers: Readonly<Record<string, string>>;
}

/** Carries requests: over HTTP, through the router, or in a simulation. */
export interface PeerRequester {
  /**
   * Resolves for any HTTP status.
   * @throws Error if no complete response arrives in time
   */
  request(call: PeerCall): Promise<PeerResponse>;
  /** Returns the URLs to dial for a member, in order of preference. */
  dialUrls(urls: readonly string[]): readonly string[];
  close(): void;
}

/** Sends the request to each of a member's URLs until one responds, with any status. */
export function callRoute(
  requester: PeerRequester,
  route: Route,
  urls: readonly string[],
  request: RouteRequest,
): Promise<PeerResponse> {
  const { method = route.methods[0], suffix = '', clusterId } = request;
  const { isOnce = route.isOnce, maxBodyBytes = route.maxResponseBytes } = request;
  const headers = {
    ...(route.contentType !== undefined && { 'Content-Type': route.contentType }),
    ...(clusterId !== undefined && { 'X-Etcd-Cluster-ID': formatId(clusterId) }),
    ...request.headers,
  };
  const path = `${route.path}${suffix}`;
  return firstSuccess(requester.dialUrls(urls), (url) =>
    requester.request({ ...request, route, method, url, path, headers, isOnce, maxBodyBytes }),
  );
}

/** Sends one request on a connection of its own. */
export async function callUrl(
  route: Route,
  url: string,
  request: RouteRequest,
  tls?: DialTls,
): Promise<PeerResponse> {
  const requester = agentRequester(createPeerAgent(tls, request.timeoutMs));
  try {
    return await callRoute(requester, route, [url], request);
  } finally {
    requester.close();
  }
}

/** Dials the URLs as they are given. */
export function agentRequester(agent: PeerAgent): PeerRequester {
  return {
    request: (call) => exchange(agent, call.method, call.url, call.path, call),
    dialUrls: (urls) => urls,
    close: () => agent.close(),
  };
}

/** Keeps connections open, and tries both schemes while TLS is being enabled or disabled. */
export function httpRequester(tls: PeerTls | undefined, dialTimeoutMs?: number): PeerRequester {
  return {
    ...agentRequester(createPeerAgent(tls, dialTimeoutMs)),
    dialUrls: (urls) => tls?.dialUrls?.(urls) ?? urls,
  };
}

/** @throws the last URL's error, or Unhealthy if there are no URLs */
export async function firstSuccess<T>(
  urls: readonly string[],
  send: (url: string) => Promise<T>,
): Promise<T> {
  let last: unknown;
  for (const url of urls) {
    try {
      return await send(url);
    } catch (error) {
      last = error;
    }
  }
  throw last ?? new EtcdError('Unhealthy');
}

export const textOf = ({ body }: PeerResponse): string => textFromUtf8(body) ?? '';

/** @throws Error unless the status is 200 */
export function successText(response: PeerResponse): string {
  if (response.status === 200) return textOf(response);
  throw new Error(`status ${response.status}: ${textOf(response).trim().slice(0, 200)}`);
}
