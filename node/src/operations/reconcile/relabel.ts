// Brings commonLabels and commonAnnotations to the objects that were created before they were set.
// Objects that the reconciler may not update get them when their owner next writes them.
import { isDeepStrictEqual } from 'node:util';
import type { KitFile } from '../cluster-config/index.ts';
import { backupClaimName } from '../kubernetes/object-names.ts';
import * as names from '../rotation/names.ts';
import {
  CONFIG_MAPS,
  LEASES,
  PERSISTENT_VOLUME_CLAIMS as CLAIMS,
  SECRETS,
  runTimeMetadata,
  statusConfigMap,
  type KubernetesObject,
  type Resource,
  type ObjectApi,
} from '../kubernetes/index.ts';

/** @throws KubernetesError */
export async function relabel(api: ObjectApi, kit: KitFile): Promise<void> {
  if (kit.common === undefined) return;
  const update = async (of: Resource<KubernetesObject>, name: string) => {
    const found = await api.find(of, { namespace: kit.namespace, name });
    if (found !== undefined) await updateMetadata(api, kit, of, found);
  };
  const secrets = [names.caCopySecret(kit), ...Object.values(names.secretNames(kit))];
  if (kit.tls.issuer === 'self') secrets.push(names.authoritySecret(kit));
  await Promise.all([
    ...secrets.map((name) => update(SECRETS, name)),
    update(CONFIG_MAPS, names.policyConfigMap(kit)),
    update(CONFIG_MAPS, names.policyCopyConfigMap(kit)),
    update(CONFIG_MAPS, statusConfigMap(kit.name)),
    update(LEASES, `${kit.name}-reconciler`),
    ...(kit.backup?.claim ? [update(CLAIMS, backupClaimName(kit))] : []),
  ]);
}

export async function updateMetadata(
  api: ObjectApi,
  kit: KitFile,
  of: Resource<KubernetesObject>,
  object: KubernetesObject,
): Promise<void> {
  const metadata = runTimeMetadata(kit, object.metadata);
  if (isDeepStrictEqual(metadata, object.metadata)) return;
  const { namespace = '', name = '' } = metadata;
  // The Role allows only one of these verbs for each kind.
  if (of === CLAIMS) await api.patch(of, { namespace, name }, 'merge', { metadata });
  else await api.replace(of, { ...object, metadata });
}
