// Starts and stops a member's components in the correct order.
import { formatId, type Logger, type World } from '../base/index.ts';
import type { ClusterMember } from '../apply/index.ts';
import { healthService, HealthStatus } from '../api/index.ts';
import type { EventReason } from '../kubernetes/index.ts';
import {
  PeerTransport,
  httpRequester,
  httpRoutes,
  type Endpoint,
  type Router,
} from '../peer/index.ts';
import type { HttpHandler } from '../rpc/index.ts';
import { realWorld, notifyServiceManager } from '../platform/index.ts';
import { Wal } from '../storage/index.ts';
import { registerArchiveMetrics } from './archive/metrics.ts';
import { archiveService } from './archive/service.ts';
import { Usage, usageObservers, type Audit } from '../policy/index.ts';
import { prepareProfiles, registerBackupMetrics, type Tracing } from '../diagnostics/index.ts';
import type { Bootstrapped } from './member/member-deps.ts';
import { defragmentAtStart } from './background/defragment-at-start.ts';
import { registerCertificateMetrics } from './metrics/certificate-metrics.ts';
import { openCertificates, peerTlsOf, type Certificates } from '../tls/index.ts';
import { ClientPorts } from './ports/client-ports.ts';
import {
  BINNACLE_VERSION,
  ETCD_VERSION,
  allListenUrls,
  dataPaths,
  type Discover,
  type ServerConfig,
} from '../server-flags/index.ts';
import type { BootstrapPlan } from './data-dir/bootstrap-plan.ts';
import { registerDataCheckMetrics } from '../integrity/index.ts';
import { membersFromJson } from '../apply/index.ts';
import { findData } from './data-dir/found-data.ts';
import { configOnNode } from '../kubeadm/startup.ts';
import { PEER_ROUTES } from '../wire/peer-routes.ts';
import { LeaseForwarder } from './peer-api/lease-forwarder.ts';
import { BackgroundTasks, taskObservers } from './background/background-tasks.ts';
import { Member } from './member/member.ts';
import { registerRoutingMetrics } from './metrics/routing-metrics.ts';
import { Metrics } from './metrics/metrics.ts';
import { assertNoOldPeers } from './migration/old-peers.ts';
import { migrationService } from './migration/service.ts';
import { openMemberData, publish, type MemberData, type MemberExitHooks } from './open-member.ts';
import { OwnUrls, advertisedUrls } from './tls/own-urls.ts';
import { PeerCalls } from './peer-api/peer-calls.ts';
import { peerEndpoints } from './peer-api/peer-endpoints.ts';
import { newRouter } from './peer-api/routing.ts';
import { awaitPeers } from './ports/await-peers.ts';
import { Failover } from './ports/failover.ts';
import { assertPortsFree } from './ports/port-check.ts';
import { restoreEndpoints } from './restore/routes.ts';
import { spaceEndpoints } from './space/endpoints.ts';
import { SpaceManager } from './space/manager.ts';
import { Startup } from './states/startup.ts';
import { tlsReport } from './tls/tls-report.ts';

/**
 * Grace period for connections that a new TLS policy would reject. Clients are asked to reconnect
 * immediately.
 */
const TLS_POLICY_GRACE_MS = 30_000;

export interface RunningMember {
  readonly member: Member;
  readonly metrics: Metrics;
  /**
   * Whether clients are being served. That starts once the member has applied everything committed
   * before it started.
   */
  readonly isServing: boolean;
  /** Serves the same endpoints as --listen-metrics-urls. */
  readonly serveProbe: HttpHandler;
  /**
   * Tells clients to reconnect elsewhere and waits up to `graceMs` for their in-flight requests.
   * The member keeps running meanwhile.
   */
  closeToClients(graceMs: number): Promise<void>;
  /**
   * Call before the process replaces itself without `stop`. It closes the client ports, and then
   * flushes the audit log.
   */
  prepareRestart(graceMs: number): Promise<void>;
  /** Transfers leadership (by default), finishes in-flight requests and closes all files. */
  stop(transferLeadership?: boolean): Promise<void>;
}

export interface ProcessExitHooks extends MemberExitHooks {
  /**
   * An in-place restore was committed. Restart the process, so that `finishRestore` switches to the
   * restored data.
   */
  readonly onRestore?: () => void;
  /** The member has stopped to replace its damaged database. Start it again. */
  readonly onQuarantined?: () => void;
}

/** Optional inputs from the command that starts the member. */
export interface StartExtras {
  /**
   * TLS certificates for the listeners, owned by the caller. By default the member opens its own.
   */
  readonly certificates?: Certificates | undefined;
  /** The initial members for a member without a log. Replaces --initial-cluster. */
  readonly bootstrapPlan?: BootstrapPlan | undefined;
  /** Running members that may have joined after this disk was last written. */
  readonly knownPeers?: readonly ClusterMember[] | undefined;
  /**
   * For --discovery-token: waits until all members have registered, and returns them in
   * --initial-cluster format.
   */
  readonly discover?: Discover | undefined;
  /** Additional endpoints for the peer port. */
  readonly peerEndpoints?: ((member: Member) => Endpoint[]) | undefined;
  /**
   * Awaited before serving clients. Resolves with false if the member is shutting down and should
   * not start serving.
   */
  readonly beforeServing?: ((member: Member) => Promise<boolean>) | undefined;
  /**
   * Receives the reports of the data check and automatic defragmentation, which are also logged.
   */
  readonly report?: ((reason: EventReason, message: string) => void) | undefined;
}

/**
 * Resolves once the member is running. It starts serving clients shortly afterwards.
 * @throws Error with a message for the operator, if possible before anything has been modified
 */
export async function startMember(
  config: ServerConfig,
  logger: Logger,
  end: ProcessExitHooks,
  extras: StartExtras = {},
): Promise<RunningMember> {
  logStart(config, logger);
  await prepareProfiles(config, logger);
  const certificates = extras.certificates ?? (await openCertificates(config, logger));
  await certificates.live?.waitUntilReady(logger);
  const startup = new Startup(config, realWorld(), logger, certificates);
  const hooks = { ...end, onFatal: startup.reportingDivergence(end.onFatal) };
  try {
    return await run({ config, logger, end: hooks, certificates, extras, startup });
  } catch (error) {
    await startup.failed(error);
    throw error;
  }
}

async function run(args: Omit<StartArgs, 'onCopyReady'>): Promise<RunningMember> {
  const { config, logger, end, certificates, extras, startup } = args;
  const onCopyReady = (): void => {
    isServing = false;
    running.stop().then(end.onQuarantined, end.onFatal);
  };
  const components = await openComponents({ ...args, onCopyReady });
  const { member, tasks, calls, metrics, transport, router, tracing, audit, lock } = components;
  await transport.listen(config.listenPeerUrls);
  const peersHadTime = awaitPeers(member);
  await tasks.checkBeforeServing();
  await defragmentAtStart(member);
  const health = new HealthStatus(config.featureGates.stopGrpcServiceOnDefrag);
  const ports = clientPorts(components, args, health);
  await ports.start();
  await peersHadTime;
  member.start(router);
  startup.member = member;
  startup.transport = transport;
  tasks.start();
  const ownUrls = watchTlsPolicy(components, ports, certificates);

  let stopping: Promise<void> | undefined;
  const stop = async (transferLeadership?: boolean): Promise<void> => {
    health.set(false);
    tasks.stop();
    ownUrls?.stop();
    const ending = member.stop(transferLeadership);
    await Promise.all([startup.port.close(), ports.close(), ending]);
    router.stop();
    await Promise.all([transport.stop(100), tracing?.close()]);
    await audit?.close();
    calls.close();
    if (extras.certificates === undefined) certificates.close();
    await lock.release();
  };
  let isServing = false;
  const running: RunningMember = {
    member,
    metrics,
    get isServing() {
      return isServing;
    },
    serveProbe: (request, responder) => ports.serveProbe(request, responder),
    closeToClients: (graceMs) => ports.closeToClients(graceMs),
    prepareRestart: (graceMs) => ports.closeToClients(graceMs).finally(() => audit?.close()),
    stop: (transferLeadership) => (stopping ??= stop(transferLeadership)),
  };

  const clientUrls = () => advertisedUrls(config, certificates.live).client;
  publish(member, clientUrls, () => stopping !== undefined)
    .then(async () => {
      startup.phase = 'admission';
      if (!((await extras.beforeServing?.(member)) ?? true)) return;
      await startup.port.close();
      if (stopping !== undefined) return;
      startup.phase = 'serving';
      ownUrls?.check();
      await ports.listen();
      isServing = true;
      logger.info('ready to serve client requests', {
        'local-member-id': formatId(member.localId),
      });
      // Testcontainers waits for this record of etcd's.
      logger.info('grpc service status changed', { service: '', status: 'SERVING' });
      await notifyServiceManager('READY=1', logger);
    })
    .catch(end.onFatal);
  return running;
}

function clientPorts(
  { member, tasks, calls, metrics, transport, router, tracing, audit, forUsage }: Components,
  { certificates, startup }: Pick<StartArgs, 'certificates' | 'startup'>,
  health: HealthStatus,
): ClientPorts {
  const { config, logger } = member;
  const usage = new Usage(member, forUsage);
  const failover = new Failover(member);
  registerRoutingMetrics(metrics.registry, { member, router, failover });
  const ports = new ClientPorts({
    failover,
    config,
    logger,
    member,
    health,
    metrics,
    certificates,
    tracing,
    audit,
    usage,
    states: () => startup.report(),
    leases: new LeaseForwarder(member, calls),
    tlsReport: () => tlsReport(certificates.live, member, transport),
  });
  ports.register(healthService(health));
  ports.register(usage.service());
  ports.register(migrationService(member, calls));
  ports.register(archiveService(member, tasks.archiving));
  return ports;
}

/**
 * Applies TLS policy changes to the client ports, the peer connections and the member's advertised
 * URLs.
 */
function watchTlsPolicy(
  { member, transport, audit }: Components,
  ports: ClientPorts,
  { live }: Certificates,
): Pick<OwnUrls, 'check' | 'stop'> | undefined {
  if (live === undefined) return undefined;
  const ownUrls = new OwnUrls(member, live);
  const unfollow = live.onChange(({ accept }) => {
    audit?.records.event('tls-changed', { accept });
    ports.reconsider(TLS_POLICY_GRACE_MS);
    transport.applyTlsMode(TLS_POLICY_GRACE_MS);
    ownUrls.check();
  });
  const unfollowPeer = live.peer.onChange(() => transport.renewStreams());
  live.clients.reconnect = (addresses, onlyOwn) => ports.askToReconnect(addresses, onlyOwn);
  return {
    check: () => ownUrls.check(),
    stop() {
      unfollow();
      unfollowPeer();
      ownUrls.stop();
    },
  };
}

/** The components that are created before anything starts or listens. */
type Components = Awaited<ReturnType<typeof openComponents>>;

interface StartArgs {
  readonly config: ServerConfig;
  readonly logger: Logger;
  readonly end: ProcessExitHooks;
  readonly certificates: Certificates;
  readonly extras: StartExtras;
  readonly startup: Startup;
  readonly onCopyReady: () => void;
}

async function openComponents(args: StartArgs) {
  const { config, logger, end, certificates, extras } = args;
  const world = realWorld();
  await assertPortsFree(allListenUrls(config));
  const isNew = !(await Wal.exists(world.disk, dataPaths(config).walDir));
  const peerTls = peerTlsOf(config, certificates, isNew);
  const calls = new PeerCalls(httpRequester(peerTls), 5_000 + 2 * config.electionTimeoutMs);
  args.startup.calls = calls;
  const metrics = new Metrics(config.metrics);
  const forUsage = usageObservers(world, config.usageDepth);
  const { data, lock } = await openMemberData({
    config: await configOnNode({
      config,
      world,
      logger,
      startup: args.startup,
      end,
      findData: () => findData(world, dataPaths(config), logger),
      membersAt: async (url) => membersFromJson((await calls.get(url, PEER_ROUTES.members)).body),
    }),
    world,
    logger,
    end,
    calls,
    bootstrapPlan: extras.bootstrapPlan,
    knownPeers: extras.knownPeers,
    discover: extras.discover,
    onDamaged: (reason) => {
      args.startup.damage = reason;
      extras.report?.('DataCorrupt', reason);
    },
    onRebuilt: (reason) => extras.report?.('DataRebuilt', reason),
    onWalSync: (durationMs) => {
      metrics.walSyncSeconds.observe(durationMs / 1000);
      forUsage.stages.synced(durationMs);
    },
    onCommit: (durationMs) => metrics.commitSeconds.observe(durationMs / 1000),
  });
  const { boot } = data;
  await assertNoOldPeers(boot, calls);
  const audit = await openAudit(data, metrics, () => member.isLeader);
  const observers = { ...forUsage, ...audit?.observers, ...taskObservers(() => tasks) };
  const member: Member = new Member({ ...data, observers });
  metrics.follow(member, boot);
  registerCertificateMetrics(metrics.registry, certificates);
  const { backupStatusFile } = member.config;
  if (backupStatusFile !== '') registerBackupMetrics(metrics.registry, backupStatusFile);
  const tasks: BackgroundTasks = new BackgroundTasks(member, boot, calls, {
    onDamaged: (reason) => extras.report?.('DataCorrupt', reason),
    onCopyReady: args.onCopyReady,
    onNoMajority: (reason) => extras.report?.('DataNoMajority', reason),
    onFatal: end.onFatal,
  });
  const peers = connectPeers({ ...args, member, boot, tasks, calls, metrics, audit, tls: peerTls });
  if (config.autoDefragment)
    tasks.add(
      new SpaceManager({
        member,
        calls,
        registry: metrics.registry,
        report: extras.report,
      }),
    );
  registerArchiveMetrics(metrics.registry, tasks.archiving);
  if (tasks.integrity) registerDataCheckMetrics(metrics.registry, member, tasks.integrity);
  const tracing = await openTracing(config, world, logger, metrics);
  return { ...peers, member, lock, tasks, forUsage, calls, metrics, tracing, audit };
}

/** Loads the tracing code only if tracing is enabled. */
async function openTracing(
  { tracing: config }: ServerConfig,
  world: World,
  logger: Logger,
  { registry }: Metrics,
): Promise<Tracing | undefined> {
  if (config === undefined) return undefined;
  const { Tracing } = await import('../diagnostics/tracing/tracing.ts');
  return new Tracing({ config, world, logger, registry });
}

async function openAudit(
  { config, world, logger, state }: MemberData,
  { registry }: Metrics,
  isLeader: () => boolean,
): Promise<Audit | undefined> {
  if (config.audit === undefined) return undefined;
  const { Audit } = await import('../policy/audit/audit.ts');
  const member = {
    config,
    world,
    logger,
    store: state.store,
    membership: state.membership,
    get isLeader() {
      return isLeader();
    },
  };
  return Audit.open({ config: config.audit, member, registry });
}

interface TransportDeps extends StartArgs {
  readonly member: Member;
  readonly boot: Bootstrapped;
  readonly calls: PeerCalls;
  readonly tasks: BackgroundTasks;
  readonly metrics: Metrics;
  readonly audit: Audit | undefined;
  readonly tls: ReturnType<typeof peerTlsOf>;
}

function connectPeers(deps: TransportDeps): { transport: PeerTransport; router: Router } {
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
  const transport = new PeerTransport({
    memberId: boot.localId,
    clusterId: boot.clusterId,
    urls: () => advertisedUrls(config, certificates.live).peer,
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

function logStart(config: ServerConfig, logger: Logger): void {
  if (config.inertFlags.length > 0) {
    logger.warn('ignoring flags that have no effect', { flags: config.inertFlags });
  }
  logger.info('starting the member', {
    'etcd-version': ETCD_VERSION,
    'binnacle-version': BINNACLE_VERSION,
    name: config.name,
    'data-dir': config.dataDir,
    'heartbeat-interval': `${config.heartbeatIntervalMs}ms`,
    'election-timeout': `${config.electionTimeoutMs}ms`,
    'snapshot-count': config.snapshotCount,
    'snapshot-catchup-entries': config.snapshotCatchupEntries,
    'initial-advertise-peer-urls': config.advertisePeerUrls,
    'listen-peer-urls': config.listenPeerUrls,
    'advertise-client-urls': config.advertiseClientUrls,
    'listen-client-urls': config.listenClientUrls,
    'listen-metrics-urls': config.listenMetricsUrls,
    'initial-cluster': config.initialCluster,
    'initial-cluster-state': config.initialClusterState,
    // The discovery token replaces it, and lets anyone register as a member.
    ...(config.discovery === undefined && { 'initial-cluster-token': config.initialClusterToken }),
    'quota-backend-bytes': config.quotaBackendBytes,
    'pre-vote': config.preVote,
  });
}
