// Makes what stands around a member before anything runs or listens: its metrics, the transport to its peers, the audit log, traces.
import type { Logger, World } from '../base/index.ts';
import type { ClusterMember } from '../apply/index.ts';
import { PeerTransport, type PeerRoute } from '../peer/index.ts';
import { realWorld } from '../platform/index.ts';
import type { Audit } from './audit/audit.ts';
import { showBackups } from './metrics/backup-metrics.ts';
import type { Bootstrapped } from './member/member-parts.ts';
import { showCertificates } from './metrics/certificate-metrics.ts';
import { peerTlsOf, type Certificates } from './tls/certificates.ts';
import type { ServerConfig } from './config/config.ts';
import type { Discover } from './config/discovery-config.ts';
import type { Founding } from './data-dir/founding.ts';
import { allListenUrls } from './config/listen-urls.ts';
import type { Member } from './member/member.ts';
import { Metrics } from './metrics/metrics.ts';
import { openMember, type MemberEnd } from './open-member.ts';
import { advertisedUrls } from './tls/own-urls.ts';
import { dataPaths } from './config/paths.ts';
import { PeerCalls, httpAsker } from './neighbours/peer-calls.ts';
import { peerLinks, peerRoutes } from './neighbours/peer-routes.ts';
import { assertPortsFree } from './ports/port-check.ts';
import { restoreRoutes } from './restore/routes.ts';
import type { Tracing } from './tracing/tracing.ts';
import { RequestStages } from './usage/index.ts';
import { ETCD_VERSION } from './config/version.ts';

export interface ProcessEnd extends MemberEnd {
  /** A restore in place was committed: replace the process, which finds the restored data (`finishRestore`). */
  readonly onRestore?: () => void;
}

/** What the command that starts the member knows or adds. */
export interface StartExtras {
  /** The TLS of the ports, which stays the caller's; by default it is opened here. */
  readonly certificates?: Certificates | undefined;
  /** The members, for a member without a log: in place of --initial-cluster. */
  readonly founding?: Founding | undefined;
  /** Members that run, and that a disk from before they joined does not know. */
  readonly neighbours?: readonly ClusterMember[] | undefined;
  /** With --discovery-token: waits until all members have come, and tells who they are as --initial-cluster does. */
  readonly discover?: Discover | undefined;
  /** More for the peer port. */
  readonly peerRoutes?: ((member: Member) => Record<string, PeerRoute>) | undefined;
  /** Has to resolve before clients are served, and says whether they are to be: a member that is ending does not begin to. */
  readonly beforeServing?: ((member: Member) => Promise<boolean>) | undefined;
}

/** What stands before anything runs or listens. */
export interface Parts {
  readonly member: Member;
  readonly boot: Bootstrapped;
  readonly calls: PeerCalls;
  readonly metrics: Metrics;
  readonly transport: PeerTransport;
  readonly stages: RequestStages;
  readonly tracing: Tracing | undefined;
  readonly audit: Audit | undefined;
  /** Held on the data directory. */
  readonly lock: { release(): Promise<void> };
}

interface Given {
  readonly config: ServerConfig;
  readonly logger: Logger;
  readonly end: ProcessEnd;
  readonly certificates: Certificates;
  readonly extras: StartExtras;
}

export async function openParts(given: Given): Promise<Parts> {
  const { config, logger, end, certificates, extras } = given;
  const world = realWorld();
  await assertPortsFree(allListenUrls(config));
  const isNew = !(await world.disk.exists(dataPaths(config).walDir));
  const peerTls = peerTlsOf(config, certificates, isNew);
  const calls = new PeerCalls(
    httpAsker(peerTls, world.clock),
    5_000 + 2 * config.electionTimeoutMs,
  );
  const metrics = new Metrics(config.metrics);
  const stages = new RequestStages(world.clock);
  const opened = await openMember({
    ...{ config, world, logger, end, calls },
    ...{ founding: extras.founding, neighbours: extras.neighbours, discover: extras.discover },
    onWalSync: (durationMs) => {
      metrics.walSyncSeconds.observe(durationMs / 1000);
      stages.synced(durationMs);
    },
    onCommit: (durationMs) => metrics.commitSeconds.observe(durationMs / 1000),
  });
  const { member, boot } = opened;
  metrics.follow(member, boot);
  showCertificates(metrics.registry, certificates);
  if (config.backupStatusFile !== '') showBackups(metrics.registry, config.backupStatusFile);
  const audit = await openAudit(member, metrics);
  const transport = newTransport({ ...given, member, boot, metrics, audit, tls: peerTls });
  const tracing = await openTracing(config, world, logger, metrics);
  return { ...opened, stages, calls, metrics, transport, tracing, audit };
}

/** Loads what traces calls only where a flag asks for it. */
async function openTracing(
  { tracing: config }: ServerConfig,
  world: World,
  logger: Logger,
  { registry }: Metrics,
): Promise<Tracing | undefined> {
  if (config === undefined) return undefined;
  const { Tracing } = await import('./tracing/tracing.ts');
  return new Tracing({ config, world, logger, registry });
}

async function openAudit(member: Member, { registry }: Metrics): Promise<Audit | undefined> {
  const { audit: config } = member.config;
  if (config === undefined) return undefined;
  const { Audit } = await import('./audit/audit.ts');
  return Audit.open({ config, member, registry });
}

interface TransportParts extends Given {
  readonly member: Member;
  readonly boot: Bootstrapped;
  readonly metrics: Metrics;
  readonly audit: Audit | undefined;
  readonly tls: ReturnType<typeof peerTlsOf>;
}

function newTransport(parts: TransportParts): PeerTransport {
  const { member, boot, metrics, audit, certificates, tls, end, extras } = parts;
  const { config, logger, world } = member;
  const routes = {
    ...peerRoutes(member),
    ...restoreRoutes({ member, boot, restart: end.onRestore }),
    ...extras.peerRoutes?.(member),
  };
  return new PeerTransport({
    memberId: boot.localId,
    clusterId: boot.clusterId,
    urls: () => advertisedUrls(config, certificates.live).peer,
    tls,
    logger,
    clock: world.clock,
    serverVersion: ETCD_VERSION,
    routes: audit?.routes(routes) ?? routes,
    links: peerLinks(member),
    metrics: metrics.peer,
    dialTimeoutMs: 1_000 + config.electionTimeoutMs,
    linkTimeoutMs: config.raftReadTimeoutMs,
    writeTimeoutMs: config.raftWriteTimeoutMs,
    handlers: {
      process: (messages) => member.receive(messages),
      isIdRemoved: (id) => boot.membership.isRemoved(id),
      reportUnreachable: (id) => member.reportUnreachable(id),
      proposalUnsent: (message) => member.proposalUnsent(message),
      reportSnapshot: (id, ok) => member.reportSnapshot(id, ok),
      saveDatabaseSnapshot: (_from, database, index) => boot.files.saveDatabase(index, database),
      selfRemoved: () => end.onRemoved(),
    },
  });
}
