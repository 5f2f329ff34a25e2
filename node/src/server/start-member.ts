// Starts a member from its configuration and stops it again: the order in which the parts come up, and go down
// (etcd: server/embed/etcd.go).
import { formatId, type Logger } from '../base/index.ts';
import { healthService, HealthStatus } from '../api/index.ts';
import type { HttpHandler } from '../rpc/index.ts';
import { tellServiceManager } from '../platform/index.ts';
import { defragmentAtStart } from './duties/defragment-at-start.ts';
import { type ProcessEnd, type StartExtras, type Parts, openParts } from './open-parts.ts';
import { openCertificates, type Certificates } from './tls/certificates.ts';
import { ClientPorts } from './ports/client-ports.ts';
import type { ServerConfig } from './config/config.ts';
import { LeasesAnywhere } from './neighbours/leases-anywhere.ts';
import { Duties } from './duties/duties.ts';
import type { Member } from './member/member.ts';
import { Metrics } from './metrics/metrics.ts';
import { showUsage } from './metrics/usage-metrics.ts';
import { publish } from './open-member.ts';
import { OwnUrls, advertisedUrls } from './tls/own-urls.ts';
import { prepareProfiles } from './ports/profile-routes.ts';
import { tlsReport } from './tls/tls-report.ts';
import { Usage } from './usage/index.ts';
import { BINNACLE_VERSION, ETCD_VERSION } from './config/version.ts';

/** How long connections may stay that a new TLS policy would not let in; clients are told to go at once. */
const UNWELCOME_GRACE_MS = 30_000;

export interface RunningMember {
  readonly member: Member;
  readonly metrics: Metrics;
  /** Whether clients are served, which they are from when this member has applied what was committed before it began. */
  readonly isServing: boolean;
  /** Answers what --listen-metrics-urls answers. */
  readonly serveProbe: HttpHandler;
  /**
   * Tells clients to go elsewhere and waits for at most `graceMs` until what they have asked is answered, while the member
   * still does all of its work.
   */
  closeToClients(graceMs: number): Promise<void>;
  /** Hands leadership over (unless `handsOver` is false), answers what is under way, closes all files. */
  stop(handsOver?: boolean): Promise<void>;
}

/** Resolves when the member runs; clients are served a moment later. @throws Error with a message for the operator, before anything was changed where possible */
export async function startMember(
  config: ServerConfig,
  logger: Logger,
  end: ProcessEnd,
  extras: StartExtras = {},
): Promise<RunningMember> {
  logStart(config, logger);
  await prepareProfiles(config, logger);
  const certificates = extras.certificates ?? (await openCertificates(config, logger));
  await certificates.live?.waitUntilReady(logger);
  const parts = await openParts({ config, logger, end, certificates, extras });
  const { member, boot, calls, metrics, transport, tracing, audit, lock } = parts;
  const duties = new Duties(member, boot, calls);
  await transport.listen(config.listenPeerUrls);
  await duties.checkBeforeServing();
  await defragmentAtStart(member);
  const health = new HealthStatus(config.featureGates.stopGrpcServiceOnDefrag);
  const ports = clientPorts(parts, certificates, health);
  await ports.start();
  member.start(transport);
  duties.start();
  const ownUrls = followPolicy(parts, ports, certificates);

  let stopping: Promise<void> | undefined;
  const stop = async (handsOver?: boolean): Promise<void> => {
    health.set(false);
    duties.stop();
    ownUrls?.stop();
    const ending = member.stop(handsOver);
    await Promise.all([ports.close(), ending]);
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
    stop: (handsOver) => (stopping ??= stop(handsOver)),
  };

  const clientUrls = () => advertisedUrls(config, certificates.live).client;
  publish(member, clientUrls, () => stopping !== undefined)
    .then(async () => {
      const isToServe = (await extras.beforeServing?.(member)) ?? true;
      if (!isToServe || stopping !== undefined) return;
      ownUrls?.check();
      await ports.listen();
      isServing = true;
      logger.info('ready to serve client requests', {
        'local-member-id': formatId(member.localId),
      });
      await tellServiceManager('READY=1', logger);
    })
    .catch(end.onFatal);
  return running;
}

function clientPorts(
  { member, calls, metrics, transport, tracing, audit, stages }: Parts,
  certificates: Certificates,
  health: HealthStatus,
): ClientPorts {
  const { config, logger } = member;
  const usage = new Usage(member, stages);
  const ports = new ClientPorts({
    ...{ config, logger, member, health, metrics, certificates, tracing, audit, usage },
    leases: new LeasesAnywhere(member, calls),
    tlsReport: () => tlsReport(certificates.live, member, transport),
  });
  ports.register(healthService(health));
  ports.register(usage.service());
  showUsage(metrics.registry, (limit) => usage.prefixes(limit));
  return ports;
}

/** A TLS policy that changes is followed by the ports, by the streams to others, and by the member's own URLs. */
function followPolicy(
  { member, transport, audit }: Parts,
  ports: ClientPorts,
  { live }: Certificates,
): Pick<OwnUrls, 'check' | 'stop'> | undefined {
  if (live === undefined) return undefined;
  const ownUrls = new OwnUrls(member, live);
  const unfollow = live.onChange(({ accept }) => {
    audit?.records.event('tls-changed', { accept });
    ports.reconsider(UNWELCOME_GRACE_MS);
    transport.reconsider(UNWELCOME_GRACE_MS);
    ownUrls.check();
  });
  return {
    check: () => ownUrls.check(),
    stop() {
      unfollow();
      ownUrls.stop();
    },
  };
}

function logStart(config: ServerConfig, logger: Logger): void {
  if (config.inertFlags.length > 0) {
    logger.warn('flags without effect are set', { flags: config.inertFlags });
  }
  logger.info('starting an etcd server', {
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
    'initial-cluster-token': config.initialClusterToken,
    'quota-backend-bytes': config.quotaBackendBytes,
    'pre-vote': config.preVote,
  });
}
