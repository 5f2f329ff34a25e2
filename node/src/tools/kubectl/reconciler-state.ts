// Reads the reconciler's status with kubectl, and checks that it describes the deployed
// configuration.
import {
  STATUS_KEY,
  configurationId,
  isRolledOut,
  parseReconcilerStatus,
  statusConfigMap,
  type ConfigMap,
  type ReconcilerStatus,
  type StatefulSet,
} from '../../operations/kubernetes/index.ts';
import { staleness } from '../status/reconciler.ts';
import type { Kubectl } from './kubectl.ts';
import { readable } from './pod-watch.ts';

export const MEMBERS_CHANGED = 'the members have changed since the reconciler checked them';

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
    `statefulset/${cluster}`,
  ];
  const found = await readable<ConfigMap & StatefulSet>(kubectl, [...names, '--ignore-not-found']);
  const [deployment, config, published, set] = names.map((name) =>
    found.find(({ metadata }) => name.endsWith(`/${metadata.name}`)),
  );
  if (config === undefined || (deployment ?? published) === undefined) return undefined;
  const status = parseReconcilerStatus(published?.data?.[STATUS_KEY]);
  const configuration = configurationId(config.data?.['kit.json'] ?? '');
  const stale = staleness(status, Date.now(), configuration);
  // The configuration's ID does not cover the pod template, and a reconciler can be killed.
  const claims = status?.conditions.filter(({ type }) => type === 'Members' || type === 'Rollout');
  const isRefuted =
    claims?.every(({ reason }) => reason === 'UpToDate') && set && !isRolledOut(set);
  return { status, stale: stale ?? (isRefuted ? MEMBERS_CHANGED : undefined) };
}
