// Lists every metric by starting a temporary member with all optional metrics enabled.
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Registry } from 'prom-client';
import { NO_PROGRESS } from '../src/foundation/wire/standby-progress.ts';
import { SILENT_LOGGER } from '../src/foundation/base/index.ts';
import {
  registerMembershipMetrics,
  registerReplicaMetrics,
} from '../src/operations/pod/metrics.ts';
import { registerReconcilerMetrics } from '../src/operations/pod/reconciler-metrics.ts';
import { registerOutdatedClientMetrics } from '../src/store/server/metrics/certificate-metrics.ts';
import { registerStandbyMetrics } from '../src/store/server/states/standby-port.ts';
import { spaceCounters } from '../src/store/server/space/metrics.ts';
import { buildConfig, type ServerConfig } from '../src/store/server-flags/index.ts';
import { startMember } from '../src/store/server/index.ts';
import { registerUsageMetrics } from '../src/store/accounting/usage/metrics.ts';

export interface MetricDescription {
  readonly name: string;
  readonly type: string;
  readonly help: string;
  readonly labelNames: readonly string[];
}

export async function collectMetrics(): Promise<MetricDescription[]> {
  const directory = await mkdtemp(join(tmpdir(), 'binnacle-'));
  try {
    const { promise: exited, reject: onFatal } = Promise.withResolvers<never>();
    return await Promise.race([describeMember(configIn(directory), onFatal), exited]);
  } finally {
    await rm(directory, { recursive: true, force: true });
  }
}

async function describeMember(
  config: ServerConfig,
  onFatal: (error: unknown) => void,
): Promise<MetricDescription[]> {
  const running = await startMember(config, SILENT_LOGGER, { onFatal, onRemoved() {} });
  try {
    // Prefix and client metrics have their own registries, and only a pod registers the Kubernetes ones.
    const others = new Registry();
    registerUsageMetrics(others, () => Promise.resolve([]));
    registerOutdatedClientMetrics(others, () => []);
    registerMembershipMetrics(others, running.member);
    registerReplicaMetrics(others, '', { replicas: undefined, readyReplicas: undefined });
    registerReconcilerMetrics(others, () => undefined);
    registerStandbyMetrics(others, () => NO_PROGRESS);
    spaceCounters(others);
    return [running.metrics.registry, others].flatMap(
      // Registered metrics have `labelNames`, although prom-client's types omit it.
      (registry) => registry.getMetricsAsArray() as unknown as MetricDescription[],
    );
  } finally {
    await running.stop();
  }
}

/** Listens on Unix sockets, so that no port is needed. Nothing is sampled, so no spans are sent. */
function configIn(directory: string): ServerConfig {
  const peerUrl = `unix://${join(directory, 'peer')}`;
  const clientUrl = `unix://${join(directory, 'client')}`;
  const flags = {
    'data-dir': join(directory, 'data'),
    'listen-peer-urls': peerUrl,
    'initial-advertise-peer-urls': peerUrl,
    'listen-client-urls': clientUrl,
    'advertise-client-urls': clientUrl,
    metrics: 'extensive',
    'data-check': 'true',
    'audit-log-path': join(directory, 'audit.log'),
    'backup-status-file': join(directory, 'backup-status.json'),
    'enable-distributed-tracing': 'true',
    'distributed-tracing-address': `unix://${join(directory, 'collector')}`,
  };
  return buildConfig(new Map(Object.entries(flags)));
}
