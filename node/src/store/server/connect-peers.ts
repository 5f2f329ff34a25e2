// Gives a member its peer transport, the endpoints of its peer port, and its router.
import { PeerTransport, httpRoutes, type Router } from '../peer/index.ts';
import type { Audit } from '../accounting/index.ts';
import type { Bootstrapped } from './member/member-deps.ts';
import { peerTlsOf } from '../tls/index.ts';
import { ETCD_VERSION } from '../server-flags/index.ts';
import { BackgroundTasks } from './background/background-tasks.ts';
import { Member } from './member/member.ts';
import { Metrics } from './metrics/metrics.ts';
import { advertisedUrls } from './tls/own-urls.ts';
import { PeerCalls } from './peer-api/peer-calls.ts';
import { peerEndpoints } from './peer-api/peer-endpoints.ts';
import { newRouter } from './peer-api/routing.ts';
import { restoreEndpoints } from './restore/routes.ts';
import { spaceEndpoints } from './space/endpoints.ts';
import type { StartArgs } from './start-args.ts';

interface TransportDeps extends StartArgs {
  readonly member: Member;
  readonly boot: Bootstrapped;
  readonly calls: PeerCalls;
  readonly tasks: BackgroundTasks;
  readonly metrics: Metrics;
  readonly audit: Audit | undefined;
  readonly tls: ReturnType<typeof peerTlsOf>;
}

export function connectPeers(deps: TransportDeps): { transport: PeerTransport; router: Router } {
  const { member, boot, metrics, audit, certificates, tls, end, extras } = deps;
  const { config, logger, world } = member;
  // Pods also use these endpoints to recognize the leader's version.
  const reportsSpace = config.autoDefragment || config.kubernetes !== undefined;
  const endpoints = [
    ...peerEndpoints(member),
    ...deps.tasks.endpoints,
    ...(reportsSpace ? spaceEndpoints(member) : []),
    ...restoreEndpoints({ member, boot, restart: end.onRestore }),
    ...(extras.peerEndpoints?.(member) ?? []),
  ];
  const routes = httpRoutes(endpoints, boot.clusterId);
  // The transport and the router need each other. No handler is called before `listen`.
  const transport = new PeerTransport({
    memberId: boot.localId,
    clusterId: boot.clusterId,
    urls: () => advertisedUrls(config, certificates.live).peer,
    declarations: () => member.declarations,
    tls,
    logger,
    clock: world.clock,
    serverVersion: ETCD_VERSION,
    routes: audit?.routes(routes) ?? routes,
    metrics: metrics.peer,
    dialTimeoutMs: 1_000 + config.electionTimeoutMs,
    linkTimeoutMs: config.raftReadTimeoutMs,
    writeTimeoutMs: config.raftWriteTimeoutMs,
    handlers: {
      process: (messages, from, lane) => router.receive(messages, from, lane),
      processPart: (from) => router.receivePart(from),
      peerDown: (id) => router.peerDown(id),
      called: (id, urls) => member.peerCalled(id, urls),
      isFormerMember: (id, declarations) => member.isFormerMember(id, declarations),
      isIdRemoved: (id) => boot.membership.isRemoved(id),
      reportUnreachable: (id) => member.reportUnreachable(id),
      proposalUnsent: (message) => member.proposalUnsent(message),
      reportSnapshot: (id, ok) => member.reportSnapshot(id, ok),
      saveDatabaseSnapshot: (_from, database, index) => member.snapshots.receive(index, database),
      selfRemoved: () => end.onRemoved(),
    },
  });
  const router: Router = newRouter({
    member,
    calls: deps.calls,
    direct: transport,
    endpoints,
    metrics: metrics.peer,
  });
  return { transport, router };
}
