// Gives a member its router, and lets its requests to other members take the router's paths.
import { formatId, type MemberId } from '../../base/index.ts';
import { EMPTY_BYTES } from '../../base/text.ts';
import {
  plain,
  routeFor,
  Router,
  type DirectTransport,
  type Endpoint,
  type PeerMetrics,
} from '../../peer/index.ts';
import type { Member } from '../member/member.ts';
import type { PeerCall, PeerCalls, PeerReply, PeerRequester } from './peer-calls.ts';

export interface RoutingDeps {
  readonly member: Member;
  readonly direct: DirectTransport;
  readonly calls: PeerCalls;
  /** The endpoints that can be reached through the router. All others need a direct connection. */
  readonly endpoints: Readonly<Record<string, Endpoint>>;
  readonly metrics?: PeerMetrics;
}

export function newRouter(deps: RoutingDeps): Router {
  const { member, calls, endpoints } = deps;
  // The transport has checked that every packet comes from this cluster.
  const headers: Record<string, string> = {
    'x-etcd-cluster-id': formatId(member.membership.clusterId),
  };
  const router = new Router({
    ...deps,
    serve: async ({ path, body }) =>
      routeFor(endpoints, path)?.handle({
        path,
        header: (name) => headers[name],
        body: async () => body,
      }) ?? plain(404, '404 page not found\n'),
  });
  member.progress.follow(router);
  calls.requester = routedRequester(calls.requester, router, deps, headers);
  return router;
}

function routedRequester(
  http: PeerRequester,
  router: Router,
  { member, endpoints }: RoutingDeps,
  headers: PeerReply['headers'],
): PeerRequester {
  const ownerOf = (url: string): MemberId | undefined =>
    member.membership.list().find(({ peerUrls }) => http.dialUrls(peerUrls).includes(url))?.id;

  function request(call: PeerCall): Promise<PeerReply> {
    const { path, body = EMPTY_BYTES, isOnce, to = ownerOf(call.url) } = call;
    if (to === undefined || routeFor(endpoints, path) === undefined) return http.request(call);
    const deadlineMs = member.world.clock.monotonicMs() + call.timeoutMs;
    const routed = async (): Promise<PeerReply> => {
      const response = await router.calls.call(to, { path, body }, { deadlineMs, isOnce });
      return { status: response.status, body: response.body, headers };
    };
    if (call.isFrequent === true ? router.canCall(to) : router.mustCall(to)) return routed();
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
