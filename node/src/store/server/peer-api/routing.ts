// Gives a member its router, and lets its requests to other members take the router's paths.
import { formatId, type MemberId } from '../../../foundation/base/index.ts';
import { EMPTY_BYTES } from '../../../foundation/base/text.ts';
import {
  Router,
  bufferedRequest,
  dispatch,
  endpointFor,
  plain,
  type DirectTransport,
  type Endpoint,
  type PeerCall,
  type PeerMetrics,
  type PeerRequester,
  type PeerResponse,
} from '../../peer/index.ts';
import type { Member } from '../member/member.ts';
import type { PeerCalls } from './peer-calls.ts';

export interface RoutingDeps {
  readonly member: Member;
  readonly direct: DirectTransport;
  readonly calls: PeerCalls;
  /** Only those of routed routes are served. All others need a direct connection. */
  readonly endpoints: readonly Endpoint[];
  readonly metrics?: PeerMetrics;
}

export function newRouter(deps: RoutingDeps): Router {
  const { member, calls } = deps;
  const endpoints = deps.endpoints.filter(({ route }) => route.isRouted === true);
  // The transport has checked that every packet comes from this cluster.
  const headers: Record<string, string> = {
    'x-etcd-cluster-id': formatId(member.membership.clusterId),
  };
  const router = new Router({
    ...deps,
    async serve({ path, body }) {
      const found = endpointFor(endpoints, path);
      if (found === undefined) return plain(404, '404 page not found\n');
      // A packet has no method.
      return dispatch(found, bufferedRequest(found.route.methods[0], path, headers, body));
    },
  });
  member.progress.follow(router);
  calls.requester = routedRequester(calls.requester, router, member, headers);
  return router;
}

function routedRequester(
  http: PeerRequester,
  router: Router,
  member: Member,
  headers: PeerResponse['headers'],
): PeerRequester {
  const ownerOf = (url: string): MemberId | undefined =>
    member.membership.list().find(({ peerUrls }) => http.dialUrls(peerUrls).includes(url))?.id;

  function request(call: PeerCall): Promise<PeerResponse> {
    const { route, path, body = EMPTY_BYTES, isOnce, to = ownerOf(call.url) } = call;
    if (to === undefined || route.isRouted !== true) return http.request(call);
    const deadlineMs = member.world.clock.monotonicMs() + call.timeoutMs;
    const routed = async (): Promise<PeerResponse> => {
      const response = await router.calls.call(to, { path, body }, { deadlineMs, isOnce });
      return { status: response.status, body: response.body, headers };
    };
    if (route.isFrequent === true ? router.canCall(to) : router.mustCall(to)) return routed();
    if (isOnce === true) return http.request(call);
    return new Promise((resolve, reject) => {
      // The link may turn out to be broken while the request waits.
      const reroute = (): void => {
        if (router.mustCall(to) && router.onBeat.delete(reroute)) routed().then(resolve, reject);
      };
      router.onBeat.add(reroute);
      void http
        .request(call)
        .then(resolve, (error: Error) => router.onBeat.has(reroute) && reject(error))
        .finally(() => router.onBeat.delete(reroute));
    });
  }

  return { ...http, request };
}
