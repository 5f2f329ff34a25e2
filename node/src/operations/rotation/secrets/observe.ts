// Reads the planner's inputs from the API, and keeps the objects for subsequent updates.
import type { KitFile } from '../../cluster-config/index.ts';
import {
  CONFIG_MAPS,
  SECRETS,
  STATEFUL_SETS,
  needsRestore,
  parseRecord,
  usedGeneration,
  type ConfigMap,
  type ObjectApi,
  type Secret,
  type StatefulSet,
} from '../../kubernetes/index.ts';
import { parseAuthority } from '../authority-state.ts';
import { caCopyIn, recordedTrust, storedLeaf, textsOf, writtenAt } from '../entries.ts';
import {
  authoritySecret,
  byRole,
  caCopySecret,
  policyConfigMap,
  policyCopyConfigMap,
  probeSecret,
  secretNames,
  sourceKeys,
  sourceNames,
} from '../names.ts';
import { recordConfigMap } from '../../kubernetes/object-names.ts';
import type { Observed } from '../step.ts';

/** The operator sets this annotation on the policy's ConfigMap, and the reconciler removes it. */
export const REINSTATE = 'binnacle.dev/reinstate-ca';

export interface Snapshot {
  readonly observed: Observed;
  readonly statefulSet: StatefulSet | undefined;
  /** The policy's ConfigMap and its copy, by name. */
  readonly policyMaps: ReadonlyMap<string, ConfigMap | undefined>;
  /** All Secrets that were read, by name. */
  readonly secrets: ReadonlyMap<string, Secret | undefined>;
}

/**
 * Reads the mounted Secrets before the objects that they are derived from, so that a plan is never
 * older than they are. If another run wrote one meanwhile, its resourceVersion has changed.
 */
export async function observe(api: ObjectApi, kit: KitFile, now: Date): Promise<Snapshot> {
  const { namespace } = kit;
  const secrets = new Map<string, Secret | undefined>();
  const read = (names: readonly string[]) =>
    Promise.all(
      names.map(async (name) => secrets.set(name, await api.find(SECRETS, { namespace, name }))),
    );
  // The CA's copy is read before the other Secrets, so that a plan that is based on older objects
  // cannot overwrite it.
  await read([caCopySecret(kit)]);
  const [record, statefulSet] = await Promise.all([
    api.find(CONFIG_MAPS, { namespace, name: recordConfigMap(kit) }),
    api.find(STATEFUL_SETS, { namespace, name: kit.name }),
    read(Object.values(secretNames(kit))),
  ]);
  const policyMaps = await readPolicyMaps(api, kit);
  const [trustBundle] = await Promise.all([readTrustBundle(api, kit), read(issuerSecrets(kit))]);
  const leafIn = (name: string) => storedLeaf(secrets.get(name));
  const authority = secrets.get(authoritySecret(kit));
  const policyMap = policyMaps.get(policyConfigMap(kit));
  const policyWrittenAt = writtenAt(policyMap);
  const recorded = recordedTrust({
    kit,
    policyCopies: [...policyMaps.values()].map((map) => map?.data ?? {}),
    // Without the policy's own ConfigMap or a cluster, a copy is left from an earlier installation.
    isLeftOver: (policyMap ?? record) === undefined,
    hasCluster: record !== undefined,
    leaves: byRole((role) => leafIn(secretNames(kit)[role])),
    now,
  });
  return {
    observed: {
      ...recorded,
      ...(policyWrittenAt !== undefined && { policyWrittenAt }),
      usedCaGeneration: usedGeneration(policyMap, 'tls.caGeneration').used,
      reinstated: policyMap?.metadata.annotations?.[REINSTATE] ?? '',
      hasRecord: record !== undefined && !isPlaceholder(record),
      replicas: statefulSet?.metadata.deletionTimestamp ? 0 : (statefulSet?.spec?.replicas ?? 0),
      authority: authority && parseAuthority(textsOf(authority)),
      caCopy: caCopyIn(secrets.get(caCopySecret(kit))),
      sources: byRole((role) =>
        storedLeaf(secrets.get(sourceNames(kit)[role]), sourceKeys(kit, role)),
      ),
      probe: leafIn(probeSecret(kit)),
      trustBundle,
    },
    statefulSet,
    policyMaps,
    secrets,
  };
}

/** The Secrets that belong to the issuer. */
export function issuerSecrets(kit: KitFile): string[] {
  const { issuer, certManager, provided } = kit.tls;
  return [
    ...(issuer === 'self' || certManager?.issuerName === '' ? [authoritySecret(kit)] : []),
    ...((certManager ?? provided) === undefined ? [] : Object.values(sourceNames(kit))),
    ...(certManager === undefined ? [] : [probeSecret(kit)]),
  ];
}

async function readTrustBundle(api: ObjectApi, { namespace, tls }: KitFile): Promise<string> {
  if (tls.trustBundle === undefined) return '';
  const { kind, name, key } = tls.trustBundle;
  if (kind === 'ConfigMap')
    return (await api.find(CONFIG_MAPS, { namespace, name }))?.data?.[key] ?? '';
  return textsOf(await api.find(SECRETS, { namespace, name }))[key] ?? '';
}

export async function readPolicyMaps(
  api: ObjectApi,
  kit: KitFile,
): Promise<Snapshot['policyMaps']> {
  const maps = new Map<string, ConfigMap | undefined>();
  const read = async (name: string) =>
    maps.set(name, await api.find(CONFIG_MAPS, { namespace: kit.namespace, name }));
  await read(policyConfigMap(kit));
  await read(policyCopyConfigMap(kit));
  return maps;
}

/** Certificates are renewed even if the ConfigMap is invalid. The members report that. */
export function isPlaceholder(record: ConfigMap): boolean {
  try {
    return needsRestore(parseRecord(record, ''));
  } catch {
    return false;
  }
}
