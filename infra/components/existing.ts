// Checks the program against the immutable properties of what it has already deployed: the
// cluster's name and namespace, and its volumes.
import type kubernetes from '@pulumi/kubernetes';
import * as pulumi from '@pulumi/pulumi';
import { volumesProblem } from '../config/store.ts';
import type { PendingObject } from './resolve.ts';
import { knownValue, rejection } from './sdk-workarounds.ts';

export const STORAGE_LABEL = 'binnacle.dev/storage';

/** The fields of the members' ServiceAccount that keep their values from the first deployment. */
export const RECORDED_FIELDS = [
  'metadata.name',
  'metadata.namespace',
  'metadata.labels["app.kubernetes.io/instance"]',
  `metadata.labels["${STORAGE_LABEL}"]`,
];

/** Labels the ServiceAccount with the kind of storage, for `sameStorage`. */
export function withStorageLabel(account: PendingObject, isEphemeral: boolean): PendingObject {
  const label = { [STORAGE_LABEL]: isEphemeral ? 'ephemeral' : 'persistent' };
  const object = account.object.apply((known) => ({
    ...known,
    metadata: { ...known.metadata, labels: { ...known.metadata.labels, ...label } },
  }));
  return { ...account, object };
}

/**
 * Resolves if the program still describes the deployed cluster. Uses only Pulumi's state, so it
 * also works in a preview.
 * @param account the members' ServiceAccount, which keeps the cluster's original name
 * @param where the `namespace/name` that the program now specifies
 * @throws pulumi.RunError if the program would abandon the cluster and create an empty one
 */
export async function sameCluster(
  account: pulumi.CustomResource,
  where: pulumi.Output<string>,
): Promise<void> {
  const [found = '', wanted] = await Promise.all([knownValue(account.id), knownValue(where)]);
  if (!found.includes('/') || wanted === undefined || found === wanted) return;
  const [[namespace, cluster], [otherNamespace, other]] = [found.split('/'), wanted.split('/')];
  throw rejection(
    `This stack manages cluster ${cluster} in namespace ${namespace}. The change would abandon it and its data, and create an empty cluster ${other} in namespace ${otherNamespace}. ` +
      `Restore name: ${cluster} and namespace: ${namespace}, deploy the new cluster from another stack, or run pulumi destroy first (the volumes are kept).`,
  );
}

/**
 * Resolves if storage.ephemeral has the value that the cluster was created with.
 * @throws pulumi.RunError if it differs
 */
export async function sameStorage(
  account: pulumi.CustomResource,
  isEphemeral: boolean,
): Promise<void> {
  const metadata = await knownValue((account as kubernetes.core.v1.ServiceAccount).metadata);
  const recorded = metadata?.labels?.[STORAGE_LABEL];
  if (recorded === undefined) return;
  const problem = volumesProblem(recorded === 'persistent', isEphemeral);
  if (problem !== undefined) throw rejection(problem);
}

interface Claim {
  readonly storageClassName?: string;
}

/** The spec of a StatefulSet or a claim. */
interface Spec extends Claim {
  readonly volumeClaimTemplates?: readonly { readonly spec: Claim }[];
}

const specOf = (resource: pulumi.CustomResource): pulumi.Output<Spec> =>
  (resource as unknown as { readonly spec: pulumi.Output<Spec> }).spec; // both kinds have a spec

/**
 * Warns if the StorageClass set by `key` differs from that of the existing StatefulSet or claim.
 */
export function warnOfClass(
  resource: pulumi.CustomResource,
  wanted: PendingObject,
  key: string,
): void {
  const object = wanted.object.apply((each) => (each as { spec: Spec }).spec); // see Spec
  pulumi.all([specOf(resource), object]).apply((specs) => {
    const [now, then] = specs.map(
      (spec) => (spec?.volumeClaimTemplates?.[0]?.spec ?? spec)?.storageClassName,
    );
    if (then === undefined || now === then) return;
    void pulumi.log.warn(
      `${key}: ${then} is ignored, because the existing volumes use ${now === undefined ? 'the default class' : `class ${now}`} and their class cannot be changed. Use the existing class, or restore a backup into a new cluster.`,
      resource,
    );
  });
}

/**
 * Checks storage.ephemeral against the StatefulSet, for stacks that were created without the storage
 * label. This fails a preview, but an update without a preview has already changed the StatefulSet.
 * @throws pulumi.RunError if they differ
 */
export async function sameVolumes(
  members: pulumi.CustomResource,
  isEphemeral: boolean,
): Promise<void> {
  const spec = await knownValue(specOf(members));
  if (spec === undefined) return;
  const problem = volumesProblem((spec.volumeClaimTemplates ?? []).length > 0, isEphemeral);
  if (problem !== undefined) throw rejection(problem);
}
