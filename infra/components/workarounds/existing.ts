// Pulumi replaces a resource whose name or immutable fields have changed, which would abandon the
// cluster's data. This checks the program against the name, namespace and volumes that it has
// already deployed. It uses only Pulumi's state, so it works in a preview.
import type k8s from '@pulumi/kubernetes';
import * as pulumi from '@pulumi/pulumi';
import { volumesProblem } from '../../../node/src/operations/cluster-config/store.ts';
import type { Manifest } from '../../objects/index.ts';
import { knownValue } from './known-value.ts';
import type { Settings } from '../settings/index.ts';
import { stopDeployment } from './stop.ts';

export const STORAGE_LABEL = 'binnacle.dev/storage';

/** The fields of the members' ServiceAccount that keep their values from the first deployment. */
export const RECORDED_FIELDS = [
  'metadata.name',
  'metadata.namespace',
  'metadata.labels["app.kubernetes.io/instance"]',
  `metadata.labels["${STORAGE_LABEL}"]`,
];

/** Records the kind of storage, for `sameCluster`. */
export function withStorageLabel(
  account: Manifest<'ServiceAccount'>,
  { config }: Settings,
): Manifest<'ServiceAccount'> {
  const storage = config.storage.ephemeral ? 'ephemeral' : 'persistent';
  const labels = { ...account.metadata.labels, [STORAGE_LABEL]: storage };
  return { ...account, metadata: { ...account.metadata, labels } };
}

/**
 * For `dependsOn`. Resolves to the members' ServiceAccount if the program still describes the
 * cluster that it records, and otherwise stops the deployment.
 */
export async function sameCluster(
  account: k8s.core.v1.ServiceAccount,
  settings: Settings,
): Promise<pulumi.Resource> {
  const { name, storage } = settings.config;
  const [id = '', namespace] = await Promise.all([account.id, settings.namespace].map(knownValue));
  const [oldNamespace, oldName] = id.split('/');
  if (oldName !== undefined && namespace !== undefined && id !== `${namespace}/${name}`)
    return stopDeployment(
      `This stack manages cluster ${oldName} in namespace ${oldNamespace}. The change would abandon it and its data, and create an empty cluster ${name} in namespace ${namespace}. ` +
        `Restore name: ${oldName} and namespace: ${oldNamespace}, deploy the new cluster from another stack, or run pulumi destroy first (the volumes are kept).`,
    );
  const recorded = (await knownValue(account.metadata))?.labels?.[STORAGE_LABEL];
  const problem = recorded && volumesProblem(recorded === 'persistent', storage.ephemeral);
  return problem ? stopDeployment(problem) : account;
}

/**
 * Like `sameCluster`, for stacks that were created without the storage label. This fails a preview,
 * but an update without a preview has already changed the StatefulSet.
 */
export async function sameVolumes(
  members: k8s.apps.v1.StatefulSet,
  { config }: Settings,
): Promise<pulumi.Resource> {
  const spec = await knownValue(members.spec);
  const hasVolumes = (spec?.volumeClaimTemplates ?? []).length > 0;
  const problem = spec && volumesProblem(hasVolumes, config.storage.ephemeral);
  return problem ? stopDeployment(problem) : members;
}

/** Warns if the StorageClass that `key` sets differs from that of the existing volumes. */
export function warnOfClass(
  resource: pulumi.Resource,
  key: string,
  wanted: pulumi.Output<string>,
  existing: pulumi.Output<{ readonly storageClassName?: string } | undefined>,
): void {
  pulumi.all([wanted, existing]).apply(([name, claim]) => {
    const now = claim?.storageClassName;
    if (name === '' || claim === undefined || now === name) return;
    const fix =
      key === 'storage.class' ? 'raise storage.generation to replace them' : 'use another claim';
    void pulumi.log.warn(
      `${key}: ${name} is ignored, because the existing volumes use ${now === undefined ? 'the default class' : `class ${now}`} and their class cannot be changed. Use the existing class, or ${fix}.`,
      resource,
    );
  });
}
