// When the cluster has no data, Deployment R-bootstrap restores bootstrap.from, or else looks for
// backups of the cluster's name. It scales itself to zero when there is nothing to do, and members
// scale it up again when they need it. Its manifest has no replicas, so neither is drift.
import type { KubernetesApi } from './api.ts';
import { DEPLOYMENTS } from './resources.ts';

/**
 * Annotation of the StatefulSet while bootstrap.from is set: how many pods must report an empty
 * volume before it applies.
 */
export const BOOTSTRAP_MEMBERS = 'binnacle.dev/bootstrap-members';

/** Annotation of the StatefulSet while backups are enabled, unless backup.startEmpty is set. */
export const CHECKS_BACKUPS = 'binnacle.dev/checks-backups';

export const bootstrapName = (cluster: string): string => `${cluster}-bootstrap`;

/** @throws KubernetesError */
export async function scaleBootstrap(
  api: Pick<KubernetesApi, 'patch'>,
  { namespace, name }: { readonly namespace: string; readonly name: string },
  replicas: 0 | 1,
): Promise<void> {
  const scale = { ...DEPLOYMENTS, subresource: 'scale' };
  await api.patch(scale, { namespace, name: bootstrapName(name) }, 'merge', { spec: { replicas } });
}
