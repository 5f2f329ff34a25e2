// bootstrap.from: Deployment R-bootstrap restores a backup when the cluster has no data. It scales
// itself to zero when there is nothing to restore, and members scale it up again when they need it.
// Its manifest has no replicas, so neither is drift.
import type { KubernetesApi } from './api.ts';
import { DEPLOYMENTS } from './resources.ts';

/**
 * Annotation of the StatefulSet while bootstrap.from is set: how many pods must report an empty
 * volume before it applies.
 */
export const BOOTSTRAP_MEMBERS = 'binnacle.dev/bootstrap-members';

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
