// The resources of backup pods. They open a copy of the database, so their limits are a member's,
// but they must fit alongside the members.
import {
  quantityValue,
  type ClusterConfig,
} from '../../node/src/operations/cluster-config/index.ts';
import { autoMemory } from '../../node/src/operations/cluster-config/quantity.ts';
import { DISK, quotaSteps } from '../../node/src/operations/cluster-config/sizing.ts';
import { withDisk } from './pods.ts';

type Amount = string | number;
type Amounts = Record<string, Amount>;

const CPU_REQUEST = '100m';
/** GKE Autopilot rejects a pod that requests more. */
const MAX_DISK_REQUEST = '10Gi';

const exceeds = (a: Amount = '', b: Amount = ''): boolean => quantityValue(a) > quantityValue(b);

/** @param isArchiver it needs a member's memory only while it verifies a base backup */
export function backupResources(
  config: ClusterConfig,
  isArchiver: boolean,
): Record<'requests' | 'limits', Amounts> {
  const member = withDisk(config);
  const own = config.backup.resources;
  const requests: Amounts = { ...member.requests };
  const limits: Amounts = { ...member.limits, ...own.limits };
  const ceilings: Amounts = {
    cpu: CPU_REQUEST,
    ...(isArchiver && { memory: autoMemory(quotaSteps(config)).requests }),
    ...(config.resources.requests[DISK] === undefined && { [DISK]: MAX_DISK_REQUEST }),
  };
  for (const [name, usual] of Object.entries(ceilings)) {
    // A namespace's minimum is unknown, but the reconciler satisfies it.
    const least = config.reconcile.resources.requests[name] ?? '';
    const most = exceeds(least, usual) ? least : usual;
    // Without a request, Kubernetes reserves the limit.
    if (exceeds(requests[name] || limits[name], most)) requests[name] = most;
  }
  Object.assign(requests, own.requests);
  for (const [name, request] of Object.entries(requests)) {
    if (!exceeds(request, limits[name])) continue;
    if (name in own.requests) limits[name] = request;
    else requests[name] = limits[name]!;
  }
  return { requests, limits };
}
