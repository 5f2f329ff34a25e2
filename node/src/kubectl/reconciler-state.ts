// Reads the reconciler's status with kubectl, and checks that it describes the deployed configuration.
import {
  STATUS_KEY,
  configurationId,
  parseReconcilerStatus,
  statusConfigMap,
  type ConfigMap,
  type ReconcilerStatus,
} from '../kubernetes/index.ts';
import { staleness } from '../status/reconciler.ts';
import type { Kubectl } from './kubectl.ts';
import { readable } from './pod-watch.ts';

export interface ReconcilerState {
  readonly status: ReconcilerStatus | undefined;
  /** Why the status cannot be relied on. */
  readonly stale: string | undefined;
}

/** Undefined for a release that has no reconciler, and for a user who may not read its objects. */
export async function gatherReconcilerState(
  kubectl: Kubectl,
  cluster: string,
): Promise<ReconcilerState | undefined> {
  const names = [
    `deployment/${cluster}-reconciler`,
    `configmap/${cluster}-config`,
    `configmap/${statusConfigMap(cluster)}`,
  ];
  const found = await readable<ConfigMap>(kubectl, [...names, '--ignore-not-found']);
  const [deployment, config, published] = names.map((name) =>
    found.find(({ metadata }) => name.endsWith(`/${metadata.name}`)),
  );
  if (config === undefined || (deployment ?? published) === undefined) return undefined;
  const status = parseReconcilerStatus(published?.data?.[STATUS_KEY]);
  const configuration = configurationId(config.data?.['kit.json'] ?? '');
  return { status, stale: staleness(status, Date.now(), configuration) };
}
