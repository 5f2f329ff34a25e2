// Chooses a member pod whose member a command connects to.
import { isReady, runsMember, type Pod } from '../../operations/kubernetes/index.ts';
import type { Kubectl } from './kubectl.ts';

/** Selects all objects of a cluster. */
export const selectorOf = (cluster: string): string =>
  `app.kubernetes.io/name=binnacle,app.kubernetes.io/instance=${cluster}`;

/** Prefers a ready pod, then any running pod. Undefined if the API server can reach none. */
export async function reachablePod(kubectl: Kubectl, cluster: string): Promise<string | undefined> {
  const selector = `${selectorOf(cluster)},app.kubernetes.io/component=member`;
  const candidates = (await kubectl.list<Pod>('pods', selector))
    .filter((pod) => pod.metadata.deletionTimestamp === undefined)
    .filter(runsMember)
    .toSorted((a, b) => Number(isReady(b)) - Number(isReady(a)));
  for (const { metadata } of candidates)
    if (await isNodeReachable(kubectl, metadata.name ?? '')) return metadata.name;
  return undefined;
}

/**
 * Pods on a dead node stay Ready for almost a minute, and a forwarded port hangs there. `logs` takes the same
 * path and honors a timeout.
 */
async function isNodeReachable(kubectl: Kubectl, pod: string): Promise<boolean> {
  const args = ['logs', pod, '-c', 'binnacle', '--tail=0', '--request-timeout=5s'];
  const { code, stderr } = await kubectl.try(args);
  return code === 0 || stderr.includes('(Forbidden)');
}
