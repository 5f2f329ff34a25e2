// Changing a StatefulSet field takes ownership of it for server-side apply, and Helm 4 then fails
// with a conflict if the manifest differs. Neither the reconciler nor kubectl users intend to block the
// next deployment, so their ownership entries are removed. That also keeps a user's annotations, which
// Pulumi would adopt from any manager named kubectl*, and then drop.
import type { KubernetesApi, ObjectName } from './api.ts';
import { STATEFUL_SETS, type Resource } from './resources.ts';
import type { KubernetesObject } from './types.ts';

/**
 * `binnacle` is the user agent of members and jobs. `kubectl scale` and autoscalers are identified
 * by their subresource.
 */
const MANAGERS = [
  'binnacle',
  'kubectl-set',
  'kubectl-edit',
  'kubectl-patch',
  'kubectl-rollout',
  'kubectl-annotate',
];
/** The patch races with the controller's status updates. */
const ATTEMPTS = 4;

/** Best-effort: the reconciler retries at its next check. */
export async function releaseFieldOwnership(
  api: Pick<KubernetesApi, 'find' | 'patch'>,
  name: ObjectName,
  object: KubernetesObject,
  of: Resource<KubernetesObject> = STATEFUL_SETS,
): Promise<void> {
  let latest: KubernetesObject | undefined = object;
  for (let attempt = 0; attempt < ATTEMPTS && latest !== undefined; attempt++) {
    const operations = operationsFor(latest);
    if (operations === undefined) return;
    try {
      await api.patch(of, name, 'json', operations);
      return;
    } catch {
      latest = await api.find(of, name).catch(() => undefined);
    }
  }
}

/** The entries to keep, or undefined if there is nothing to remove. */
export function withoutUserOwnership({ metadata }: KubernetesObject): object[] | undefined {
  const fields = metadata.managedFields ?? [];
  const rest = fields.filter(
    ({ manager = '', operation, subresource }) =>
      subresource !== 'scale' && !(operation === 'Update' && MANAGERS.includes(manager)),
  );
  // The API server ignores an empty list.
  return rest.length === fields.length || rest.length === 0 ? undefined : rest;
}

/** A JSON patch, or undefined if there is nothing to remove. */
function operationsFor(object: KubernetesObject): object[] | undefined {
  const { metadata } = object;
  const rest = withoutUserOwnership(object);
  if (rest === undefined) return undefined;
  return [
    // A newer version may have different entries.
    { op: 'test', path: '/metadata/resourceVersion', value: metadata.resourceVersion },
    { op: 'replace', path: '/metadata/managedFields', value: rest },
  ];
}
