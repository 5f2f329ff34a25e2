// The Secret <name>-progress, in which the leader records how far the cluster has come. It is a
// Secret because it has the users' password hashes.
import type { KubernetesApi, ObjectName } from './api.ts';
import { isKubernetesError } from './errors.ts';
import { SECRETS } from './resources.ts';
import { runTimeMetadata, type CommonMetadata } from './run-time-objects.ts';

export const progressSecret = (cluster: string): string => `${cluster}-progress`;

/**
 * Members only update the Secret. If they could create one, they could get the token of any
 * ServiceAccount.
 * @throws KubernetesError
 */
export async function createProgressSecret(
  api: Pick<KubernetesApi, 'create'>,
  cluster: ObjectName & { readonly common?: CommonMetadata },
): Promise<void> {
  const place = { namespace: cluster.namespace, name: progressSecret(cluster.name) };
  try {
    await api.create(SECRETS, { metadata: runTimeMetadata(cluster, place) });
  } catch (error) {
    if (!isKubernetesError(error, 'AlreadyExists')) throw error;
  }
}
