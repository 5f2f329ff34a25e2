// Reads the planner's inputs from the API, and keeps the objects for subsequent updates.
import {
  CONFIG_MAPS,
  SECRETS,
  STATEFUL_SETS,
  awaitsRestore,
  isKubernetesError,
  parseKitFile,
  parseRecord,
  type ConfigMap,
  type KitFile,
  type KubernetesApi,
  type KubernetesObject,
  type Secret,
  type StatefulSet,
} from '../kubernetes/index.ts';
import { parseAuthority } from './authority-state.ts';
import {
  authoritySecret,
  kitConfigMap,
  policyConfigMap,
  policyCopyConfigMap,
  recordConfigMap,
  secretNames,
  type Role,
} from './names.ts';
import { mergePolicies, parsePolicy, targetPolicy, writePolicy } from './policy.ts';
import { withoutRetired } from './retired-cas.ts';
import type { Observed, StoredLeaf } from './step.ts';

export type Api = Pick<KubernetesApi, 'find' | 'create' | 'replace' | 'patch'>;

export const WRITTEN_AT = 'binnacle.dev/written-at';
export const GENERATION = 'binnacle.dev/certificate-generation';
export const POLICY_KEY = 'policy.json';
const KIT_KEY = 'kit.json';

export interface Snapshot {
  readonly observed: Observed;
  readonly statefulSet: StatefulSet | undefined;
  /** The policy's ConfigMap and its copy, by name. */
  readonly policyMaps: ReadonlyMap<string, ConfigMap | undefined>;
  readonly authoritySecret: Secret | undefined;
  readonly secrets: Readonly<Record<Role, Secret | undefined>>;
}

/**
 * Reads the current configuration, if its ConfigMap exists. The user can change it while a job
 * waits, and two jobs must not work toward different states.
 */
export async function newestKit(api: Api, mounted: KitFile): Promise<KitFile | undefined> {
  const { namespace } = mounted;
  const name = kitConfigMap(mounted);
  const text = (await api.find(CONFIG_MAPS, { namespace, name }))?.data?.[KIT_KEY];
  if (text === undefined) return undefined;
  return { ...parseKitFile(text, `ConfigMap ${name}, ${KIT_KEY}`), namespace };
}

/**
 * Reads the CA Secret after the Secrets that are derived from it, so that a plan is never older
 * than they are. If another run wrote one meanwhile, its resourceVersion has changed.
 */
export async function observe(api: Api, kit: KitFile): Promise<Snapshot> {
  const { namespace } = kit;
  const names = secretNames(kit);
  const secret = (name: string) => api.find(SECRETS, { namespace, name });
  const [server, peer, client, policyMaps, record, statefulSet] = await Promise.all([
    secret(names.server),
    secret(names.peer),
    secret(names.client),
    readPolicyMaps(api, kit),
    api.find(CONFIG_MAPS, { namespace, name: recordConfigMap(kit) }),
    api.find(STATEFUL_SETS, { namespace, name: kit.name }),
  ]);
  const isOwn = kit.tls.issuer === 'self';
  const authority = isOwn ? await secret(authoritySecret(kit)) : undefined;
  const secrets = { server, peer, client };
  const policyMap = policyMaps.get(policyConfigMap(kit));
  const policyWrittenAt = writtenAt(policyMap);
  const texts = [...policyMaps.values()].map((map) => map?.data?.[POLICY_KEY] ?? '');
  const copies = texts.flatMap((text) => parsePolicy(text) ?? []);
  // A copy alone is left over from an earlier installation.
  const policy = (policyMap ?? record) && mergePolicies(copies, targetPolicy(kit.tls.mode));
  const trust = withoutRetired({
    authority: authority && parseAuthority(textsOf(authority)),
    leaves: { server: storedLeaf(server), peer: storedLeaf(peer), client: storedLeaf(client) },
    retiredCas: copies.flatMap((copy) => copy.retiredCas ?? []),
  });
  return {
    observed: {
      ...trust,
      policy,
      isPolicySaved: texts.every(
        (text) => policy && text === writePolicy(policy, trust.retiredCas),
      ),
      ...(policyWrittenAt !== undefined && { policyWrittenAt }),
      hasRecord: record !== undefined && !isPlaceholder(record),
      replicas: statefulSet?.metadata.deletionTimestamp ? 0 : (statefulSet?.spec?.replicas ?? 0),
    },
    statefulSet,
    policyMaps,
    authoritySecret: authority,
    secrets,
  };
}

export async function readPolicyMaps(api: Api, kit: KitFile): Promise<Snapshot['policyMaps']> {
  const maps = new Map<string, ConfigMap | undefined>();
  const read = async (name: string) =>
    maps.set(name, await api.find(CONFIG_MAPS, { namespace: kit.namespace, name }));
  await read(policyConfigMap(kit));
  await read(policyCopyConfigMap(kit)).catch((error: unknown) => {
    // A chart before 0.4 neither mounts the copy nor grants access to it.
    if (!isKubernetesError(error, 'Forbidden')) throw error;
  });
  return maps;
}

/** Certificates are renewed even if the ConfigMap is invalid. The members report that. */
export function isPlaceholder(record: ConfigMap): boolean {
  try {
    return awaitsRestore(parseRecord(record, ''));
  } catch {
    return false;
  }
}

export function storedLeaf(secret: Secret | undefined): StoredLeaf | undefined {
  if (secret === undefined) return undefined;
  const texts = textsOf(secret);
  const at = writtenAt(secret);
  const generation = Number(secret.metadata.annotations?.[GENERATION]);
  return {
    pair: { certificate: texts['tls.crt'] ?? '', key: texts['tls.key'] ?? '' },
    bundle: texts['ca.crt'] ?? '',
    ...(at !== undefined && { writtenAt: at }),
    ...(Number.isSafeInteger(generation) && { generation }),
  };
}

export function writtenAt(object: KubernetesObject | undefined): Date | undefined {
  const time = new Date(object?.metadata.annotations?.[WRITTEN_AT] ?? NaN);
  return Number.isNaN(time.getTime()) ? undefined : time;
}

export function textsOf({ data }: Secret): Record<string, string> {
  const entries = Object.entries(data ?? {});
  return Object.fromEntries(
    entries.map(([key, value]) => [key, Buffer.from(value, 'base64').toString('utf8')]),
  );
}
