// The ConfigMap <name>-status. The reconciler writes its status there, and `binnacle reconcile` its
// request for a new check.
import { z } from 'zod';
import type { KitFile } from '../../cluster-config/index.ts';
import { jsonRecordIn } from '../../../foundation/platform/json-record.ts';
import { metadataOf } from '../../rotation/index.ts';
import { kitConfigMap } from '../../kubernetes/object-names.ts';
import { newestKit } from '../configuration.ts';
import {
  CONFIG_MAPS,
  STATUS_KEY,
  parseReconcilerStatus,
  statusConfigMap,
  type ObjectMeta,
  type ReconcilerStatus,
  type ObjectApi,
} from '../../kubernetes/index.ts';

const REQUEST_KEY = 'request.json';

const storedRequest = z.object({ serial: z.int(), reissue: z.array(z.string()) });
export type Request = z.infer<typeof storedRequest>;

export const FIRST_REQUEST: Request = { serial: 1, reissue: [] };

export interface StoredStatus {
  readonly status: ReconcilerStatus | undefined;
  readonly request: Request;
  /** @throws KubernetesError (409) if the ConfigMap has changed since it was read */
  write(change: { status: ReconcilerStatus } | { request: Request }): Promise<void>;
}

export async function readStatus(api: ObjectApi, kit: KitFile): Promise<StoredStatus> {
  const name = statusConfigMap(kit.name);
  const found = await api.find(CONFIG_MAPS, { namespace: kit.namespace, name });
  return {
    status: parseReconcilerStatus(found?.data?.[STATUS_KEY]),
    request: jsonRecordIn(storedRequest, found?.data?.[REQUEST_KEY]) ?? FIRST_REQUEST,
    async write(change) {
      const [key, value] =
        'status' in change ? [STATUS_KEY, change.status] : [REQUEST_KEY, change.request];
      const text = `${JSON.stringify(value, undefined, 2)}\n`;
      if (found?.data?.[key] === text) return;
      const data = { ...found?.data, [key]: text };
      if (found !== undefined) await api.replace(CONFIG_MAPS, { ...found, data });
      else await api.create(CONFIG_MAPS, { metadata: await ownedMetadata(api, kit, name), data });
    },
  };
}

/** The metadata of an object that Kubernetes deletes together with the configuration. */
export async function ownedMetadata(
  api: ObjectApi,
  kit: KitFile,
  name: string,
): Promise<ObjectMeta> {
  const owner = { apiVersion: 'v1', kind: 'ConfigMap', name: kitConfigMap(kit) };
  const found = await api.find(CONFIG_MAPS, { namespace: kit.namespace, name: owner.name });
  const ownerReferences = found ? [{ ...owner, uid: found.metadata.uid }] : [];
  // An invalid configuration must still get a status.
  const newest = await newestKit(api, kit).catch(() => undefined);
  return { ...metadataOf(newest ?? kit, name, {}), ownerReferences };
}
