// Starts and stops a member's components in the correct order.
import { formatId, type Logger, type World } from '../../foundation/base/index.ts';
import { healthService, HealthStatus } from '../api/index.ts';
import { httpRequester } from '../peer/index.ts';
import { Wal } from '../storage/index.ts';
import type { HttpHandler } from '../rpc/index.ts';
import { realWorld, notifyServiceManager } from '../../foundation/platform/index.ts';
import { archiveService } from './archive/service.ts';
import { stepDownAsSuperseded } from './archive/step-down.ts';
import { Usage } from '../accounting/index.ts';
import { prepareProfiles, registerGauge } from '../telemetry/index.ts';
import { defragmentAtStart } from './background/defragment-at-start.ts';
import { openCertificates, peerTlsOf, type Certificates } from '../tls/index.ts';
import { ClientPorts } from './ports/client-ports.ts';
import {
  BINNACLE_VERSION,
  ETCD_VERSION,
  allListenUrls,
  dataPaths,
  type ServerConfig,
} from '../server-flags/index.ts';
import { LeaseForwarder } from './peer-api/lease-forwarder.ts';
import { PeerCalls } from './peer-api/peer-calls.ts';
import { assertPortsFree } from './ports/port-check.ts';
import { Member } from './member/member.ts';
import { registerRoutingMetrics } from './metrics/routing-metrics.ts';
import { Metrics } from './metrics/metrics.ts';
import { migrationService } from './migration/service.ts';
import { publish } from './open-member.ts';
import { OwnUrls, advertisedUrls } from './tls/own-urls.ts';
import { awaitPeers } from './ports/await-peers.ts';
import { openComponents, type Components } from './open-components.ts';
import type { ProcessExitHooks, StartArgs, StartExtras } from './start-args.ts';
import { Failover } from './ports/failover.ts';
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
  /** Whether the archive lacks no write, or archiving is off. */
  readonly isArchived: boolean;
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
  // A start that fails closes nothing, because its process exits.
  const opened = new AsyncDisposableStack();
  const certificates =
    extras.certificates ??
    opened.adopt(await openCertificates(config, logger), (own) => own.close());
  await certificates.live?.waitUntilReady(logger);
  await assertPortsFree(allListenUrls(config));
  const world = realWorld(extras.disk);
  const { peerTls, calls } = await peerClient(config, world, certificates);
  opened.defer(() => calls.close());
  const startup = new Startup({ config, world, logger, certificates, calls });
  const hooks = { ...end, onFatal: startup.reportingDivergence(end.onFatal) };
  const args = {
    config,
    logger,
    end: hooks,
    certificates,
    extras,
    peerTls,
    calls,
    startup,
    opened,
  };
  try {
    const components = await openComponents(args);
    const joined = await joinPeers(components, args);
    return serveClients(components, joined, args);
  } catch (error) {
    await startup.failed(error);
    throw error;
  }
}

async function peerClient(config: ServerConfig, { disk }: World, certificates: Certificates) {
  const isNew = !(await Wal.exists(disk, dataPaths(config).walDir));
  const peerTls = peerTlsOf(config, certificates, isNew);
  const calls = new PeerCalls(httpRequester(peerTls), 5_000 + 2 * config.electionTimeoutMs);
  return { peerTls, calls };
}

/** A member that takes part in Raft, and does not accept clients yet. */
interface Joined {
  readonly health: HealthStatus;
  readonly ports: ClientPorts;
  readonly ownUrls: ReturnType<typeof watchTlsPolicy>;
}

async function joinPeers(components: Components, args: StartArgs): Promise<Joined> {
  const { config, certificates, startup } = args;
  const { member, tasks, transport, router } = components;
  await transport.listen(config.listenPeerUrls);
  const peersHadTime = awaitPeers(member);
  await tasks.checkBeforeServing();
  await defragmentAtStart(member);
  const health = new HealthStatus(config.featureGates.stopGrpcServiceOnDefrag);
  const ports = clientPorts(components, args, health);
  await ports.start();
  await peersHadTime;
  member.start(router);
  startup.reportStarted({ member, transport });
  tasks.start();
  return { health, ports, ownUrls: watchTlsPolicy(components, ports, certificates) };
}

/** Returns at once. The ports open when the member has published its URLs and is admitted. */
function serveClients(components: Components, joined: Joined, args: StartArgs): RunningMember {
  const { config, end, certificates, extras, startup, opened } = args;
  const { member, tasks, metrics, audit } = components;
  const { health, ports, ownUrls } = joined;

  let stopping: Promise<void> | undefined;
  const stop = async (transferLeadership?: boolean): Promise<void> => {
    health.set(false);
    tasks.stop();
    ownUrls?.stop();
    const ending = member.stop(transferLeadership);
    await Promise.all([startup.port.close(), ports.close(), ending]);
    await opened.disposeAsync();
  };
  let isServing = false;
  const running: RunningMember = {
    member,
    metrics,
    get isServing() {
      return isServing;
    },
    get isArchived() {
      return !tasks.archiving.status()?.lagMs;
    },
    serveProbe: (request, responder) => ports.serveProbe(request, responder),
    closeToClients: (graceMs) => ports.closeToClients(graceMs),
    prepareRestart: (graceMs) => ports.closeToClients(graceMs).finally(() => audit?.close()),
    stop: (transferLeadership) => (stopping ??= stop(transferLeadership)),
  };

  void components.copyReady.then(() => {
    isServing = false;
    running.stop().then(end.onQuarantined, end.onFatal);
  });

  const clientUrls = () => advertisedUrls(config, certificates.live).client;
  publish(member, clientUrls, () => stopping !== undefined)
    .then(async () => {
      startup.enter('admission');
      if (stopping !== undefined || !(await isAdmitted(member, extras))) return;
      await startup.port.close();
      if (stopping !== undefined) return;
      startup.enter('serving');
      ownUrls?.check();
      await ports.listen();
      isServing = true;
      await announceReady(member);
    })
    .catch(end.onFatal);
  return running;
}

async function isAdmitted(member: Member, { beforeServing }: StartExtras): Promise<boolean> {
  const { replacedBy } = member.config;
  if (replacedBy !== undefined) await stepDownAsSuperseded(member, replacedBy);
  return (await beforeServing?.(member)) ?? true;
}

function announceReady({ logger, localId }: Member): Promise<void> {
  logger.info('ready to serve client requests', { 'local-member-id': formatId(localId) });
  // Testcontainers waits for this record of etcd's.
  logger.info('grpc service status changed', { service: '', status: 'SERVING' });
  return notifyServiceManager('READY=1', logger);
}

function clientPorts(
  { member, tasks, calls, metrics, transport, router, tracing, audit, forUsage }: Components,
  { certificates, startup, extras }: Pick<StartArgs, 'certificates' | 'startup' | 'extras'>,
  health: HealthStatus,
): ClientPorts {
  const { config, logger } = member;
  const usage = new Usage(member, forUsage);
  const failover = new Failover(member);
  registerRoutingMetrics(metrics.registry, { member, router, failover });
  registerGauge(
    metrics.registry,
    'binnacle_server_started',
    '0 while this member catches up after its start, or waits for a restore or the start check. 1 once it accepts clients.',
    () => Number(startup.isServing),
  );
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
    isReadOnly: extras.isReadOnly === true,
    states: () => startup.report(),
    leases: new LeaseForwarder(member, calls),
    tlsReport: () => tlsReport(certificates.live, member, transport),
  });
  ports.register(healthService(health));
  ports.register(usage.service());
  ports.register(migrationService(member, calls));
  ports.register(archiveService(member, tasks.archiving, calls));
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

function logStart(config: ServerConfig, logger: Logger): void {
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
