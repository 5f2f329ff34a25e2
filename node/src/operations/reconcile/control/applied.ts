// The StatefulSet annotation that `kubectl wait` waits for. It names the deployment that is applied,
// so it cannot be mistaken for a later one. See docs/design/kubernetes.md#waiting-with-kubectl.
import type { KitFile } from '../../cluster-config/index.ts';
import { kitConfigMap } from '../../kubernetes/object-names.ts';
import {
  CONFIG_MAPS,
  STATEFUL_SETS,
  TEMPLATE_CHECKSUM,
  isInProgress,
  isRolledOut,
  type KubernetesObject,
  type ReconcilerStatus,
  type StatefulSet,
  type ObjectApi,
} from '../../kubernetes/index.ts';

export const APPLIED = 'binnacle.dev/applied';

export interface Deployed {
  readonly set: StatefulSet;
  /** The resource version of the configuration's ConfigMap. */
  readonly version: string;
}

/** Undefined while a deployment has written only one of the two objects. */
export async function readDeployed(api: ObjectApi, kit: KitFile): Promise<Deployed | undefined> {
  const { namespace, name } = kit;
  const config = await api.find(CONFIG_MAPS, { namespace, name: kitConfigMap(kit) });
  const set = await api.find(STATEFUL_SETS, { namespace, name });
  if (!config || !set || checksumOf(config) !== checksumOf(set)) return undefined;
  return { set, version: config.metadata.resourceVersion ?? '' };
}

const checksumOf = ({ metadata }: KubernetesObject) => metadata.annotations?.[TEMPLATE_CHECKSUM];

/** @param status its `observedRequest` must be 0 until every task has checked this deployment */
export async function markApplied(
  api: ObjectApi,
  { namespace, name }: KitFile,
  { set, version }: Deployed,
  { conditions, observedRequest }: ReconcilerStatus,
): Promise<void> {
  const isApplied =
    isRolledOut(set) &&
    conditions.every((one) =>
      // The members defer only while they serve no clients.
      one.type === 'Members'
        ? one.status === 'True'
        : !isInProgress(one) && one.reason !== 'Failed',
    );
  const isMarked = set.metadata.annotations?.[APPLIED] === version;
  if (isMarked === isApplied || (isApplied && observedRequest === 0)) return;
  const annotations = { [APPLIED]: isApplied ? version : null };
  await api.patch(STATEFUL_SETS, { namespace, name }, 'merge', { metadata: { annotations } });
}
