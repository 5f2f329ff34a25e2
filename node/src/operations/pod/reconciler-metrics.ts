// Members export the reconciler's status, so that an alert fires even if the reconciler is down.
import type { Registry } from 'prom-client';
import type { World } from '../../foundation/base/index.ts';
import {
  CONFIG_MAPS,
  STATUS_KEY,
  isKubernetesError,
  parseReconcilerStatus,
  statusConfigMap,
  type KubernetesApi,
  type ReconcilerStatus,
} from '../kubernetes/index.ts';
import { registerGaugeVec } from '../../store/telemetry/index.ts';
import type { Pods } from './pods.ts';

const REFRESH_MS = 10_000;

/** Undefined until it has been read, and under the Role of a release that has no reconciler. */
type Known = { readonly status: ReconcilerStatus | undefined } | undefined;

/**
 * Returns the last result and starts the next read, because a scrape must not wait for the API
 * server.
 */
export function statusCache(
  api: Pick<KubernetesApi, 'find'>,
  { namespace, statefulSet }: Pick<Pods, 'namespace' | 'statefulSet'>,
  clock: Pick<World['clock'], 'monotonicMs'>,
): () => Known {
  let known: Known;
  let readMs = -Infinity;
  return () => {
    if (clock.monotonicMs() - readMs < REFRESH_MS) return known;
    readMs = clock.monotonicMs();
    api.find(CONFIG_MAPS, { namespace, name: statusConfigMap(statefulSet) }).then(
      (map) => (known = { status: parseReconcilerStatus(map?.data?.[STATUS_KEY]) }),
      (error: unknown) => (known = isKubernetesError(error, 'Forbidden') ? undefined : known),
    );
    return known;
  };
}

export function registerReconcilerMetrics(registry: Registry, read: () => Known): void {
  registerGaugeVec(
    registry,
    'binnacle_reconciler_last_probe_timestamp_seconds',
    'Unix time at which the reconciler last checked every condition, or 0 if it has published no status.',
    [],
    () => {
      const known = read();
      return known ? [[{}, Date.parse(known.status?.lastProbeTime ?? '') / 1000 || 0]] : [];
    },
  );
  registerGaugeVec(
    registry,
    'binnacle_reconciler_condition',
    "1 for the current reason of each condition in the reconciler's status.",
    ['type', 'reason'],
    () => (read()?.status?.conditions ?? []).map(({ type, reason }) => [{ type, reason }, 1]),
  );
}
