// Builds a member and its components. Nothing starts or listens yet.
import type { Logger, World } from '../../foundation/base/index.ts';
import { realWorld } from '../../foundation/platform/index.ts';
import { registerArchiveMetrics, registerRoleMetrics } from './archive/metrics.ts';
import { usageObservers, type Audit } from '../accounting/index.ts';
import { registerBackupMetrics, type Tracing } from '../telemetry/index.ts';
import { registerCertificateMetrics } from './metrics/certificate-metrics.ts';
import { dataPaths, type ServerConfig } from '../server-flags/index.ts';
import { registerDataCheckMetrics } from '../integrity/index.ts';
import { membersFromJson } from '../apply/index.ts';
import { findData } from './data-dir/found-data.ts';
import { PEER_ROUTES } from '../../foundation/wire/peer-routes.ts';
import { BackgroundTasks } from './background/background-tasks.ts';
import { Member } from './member/member.ts';
import { Metrics } from './metrics/metrics.ts';
import { assertNoOldPeers } from './migration/old-peers.ts';
import { openMember, type OpenMemberOptions } from './open-member.ts';
import { SpaceManager } from './space/manager.ts';
import { connectPeers } from './connect-peers.ts';
import type { StartArgs } from './start-args.ts';

/** The components that are created before anything starts or listens. */
export type Components = Awaited<ReturnType<typeof openComponents>>;

export async function openComponents(args: StartArgs) {
  const { config, logger, end, certificates, extras, peerTls, calls, startup, opened } = args;
  const world = realWorld(extras.disk);
  const metrics = new Metrics(config.metrics);
  const forUsage = usageObservers(world, config.usageDepth);
  const options: OpenMemberOptions = {
    config: await configToOpen(args, world),
    world,
    logger,
    end,
    calls,
    bootstrapPlan: extras.bootstrapPlan,
    knownPeers: extras.knownPeers,
    discover: extras.discover,
    onDamaged: (reason) => {
      startup.reportDamage(reason);
      extras.report?.('DataCorrupt', reason);
    },
    onRebuilt: (reason) => extras.report?.('DataRebuilt', reason),
    onWalSync: (durationMs) => {
      metrics.walSyncSeconds.observe(durationMs / 1000);
      forUsage.stages.synced(durationMs);
    },
    onCommit: (durationMs) => metrics.commitSeconds.observe(durationMs / 1000),
  };
  const { member, boot, lock } = await openMember(options, forUsage);
  opened.defer(() => lock.release());
  await assertNoOldPeers(boot, calls);
  const audit = await openAudit(member, metrics);
  opened.defer(() => audit?.close());
  metrics.follow(member, boot);
  registerCertificateMetrics(metrics.registry, certificates);
  const { backupStatusFile } = member.config;
  if (backupStatusFile !== '') registerBackupMetrics(metrics.registry, backupStatusFile);
  // An intact database has been downloaded, and the member must restart to use it.
  const { promise: copyReady, resolve: onCopyReady } = Promise.withResolvers<void>();
  const tasks = new BackgroundTasks(member, boot, calls, {
    onDamaged: (reason) => extras.report?.('DataCorrupt', reason),
    onCopyReady,
    onNoMajority: (reason) => extras.report?.('DataNoMajority', reason),
    onFatal: end.onFatal,
  });
  const peers = connectPeers({ ...args, member, boot, tasks, metrics, audit, tls: peerTls });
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
  registerRoleMetrics(metrics.registry, member);
  if (tasks.integrity) registerDataCheckMetrics(metrics.registry, member, tasks.integrity);
  const tracing = await openTracing(config, world, logger, metrics);
  opened.defer(async () => {
    peers.router.stop();
    await Promise.all([peers.transport.stop(100), tracing?.close()]);
  });
  return { ...peers, member, tasks, forUsage, calls, metrics, tracing, audit, copyReady };
}

async function configToOpen(args: StartArgs, world: World): Promise<ServerConfig> {
  const { config, logger, end, extras, calls, startup } = args;
  if (extras.beforeOpening === undefined) return config;
  return extras.beforeOpening({
    config,
    world,
    logger,
    end,
    findData: () => findData(world, dataPaths(config), logger),
    membersAt: async (url) => membersFromJson((await calls.get(url, PEER_ROUTES.members)).body),
    reportDataLost: (isLost) => startup.reportDataLost(isLost),
  });
}

/** Loads the tracing code only if tracing is enabled. */
async function openTracing(
  { tracing: config }: ServerConfig,
  world: World,
  logger: Logger,
  { registry }: Metrics,
): Promise<Tracing | undefined> {
  if (config === undefined) return undefined;
  const { Tracing } = await import('../telemetry/tracing/tracing.ts');
  return new Tracing({ config, world, logger, registry });
}

async function openAudit(member: Member, { registry }: Metrics): Promise<Audit | undefined> {
  const config = member.config.audit;
  if (config === undefined) return undefined;
  const { Audit } = await import('../accounting/audit/audit.ts');
  const audit = await Audit.open({ config, member, registry });
  member.observe(audit.observers);
  return audit;
}
