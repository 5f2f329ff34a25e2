// Reads the planner's inputs from the API, and keeps the objects for subsequent updates.
import type { KitFile } from '../../cluster-config/index.ts';
import {
  CONFIG_MAPS,
  SECRETS,
  STATEFUL_SETS,
  USUAL_TLS_KEYS,
  needsRestore,
  parseRecord,
  usedGeneration,
  type ConfigMap,
  type ObjectApi,
  type KubernetesObject,
  type Secret,
  type StatefulSet,
} from '../../kubernetes/index.ts';
import { mergeRetirements } from '../../server-flags/tls-policy.ts';
import { parseAuthority } from '../authority-state.ts';
import { splitLinks, type StoredLeaf } from '../certificates.ts';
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
import { mergePolicies, parsePolicy, targetPolicy, writePolicy, type Policy } from '../policy.ts';
import type { Observed } from '../step.ts';
import { TRUST_KEY, oldCasOf, parseTrust, trustFrom, writeTrust, type Trust } from '../trust.ts';

export const WRITTEN_AT = 'binnacle.dev/written-at';
export const GENERATION = 'binnacle.dev/certificate-generation';
export const SERIAL = 'binnacle.dev/trust-serial';
/** The operator sets this annotation on the policy's ConfigMap, and the reconciler removes it. */
export const REINSTATE = 'binnacle.dev/reinstate-ca';
export const LINKS_KEY = 'links.crt';
const POLICY_KEY = 'policy.json';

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
  const stored = [...policyMaps.values()].map((map) => map?.data ?? {});
  const copies = stored.flatMap((data) => parsePolicy(data[POLICY_KEY] ?? '') ?? []);
  // Without the policy's own ConfigMap or a cluster, a copy is left from an earlier installation.
  const policy = (policyMap ?? record) && mergePolicies(copies, targetPolicy(kit.tls.mode));
  const { trust, leaves } = trustFrom({
    copies: policy ? stored.flatMap((data) => parseTrust(data[TRUST_KEY]) ?? []) : [],
    retirements: mergeRetirements(copies),
    leaves: byRole((role) => leafIn(secretNames(kit)[role])),
    // The CA of an existing cluster may be older than the configured generation.
    origin: { issuer: kit.tls.issuer, generation: record ? 1 : kit.tls.caGeneration },
    now,
  });
  const wanted = policy && policyData(policy, trust);
  const isSaved = (data: Readonly<Record<string, string>>) =>
    wanted !== undefined && Object.entries(wanted).every(([key, text]) => data[key] === text);
  return {
    observed: {
      policy,
      trust,
      isPolicySaved: stored.every(isSaved),
      ...(policyWrittenAt !== undefined && { policyWrittenAt }),
      usedCaGeneration: usedGeneration(policyMap, 'tls.caGeneration').used,
      reinstated: policyMap?.metadata.annotations?.[REINSTATE] ?? '',
      hasRecord: record !== undefined && !isPlaceholder(record),
      replicas: statefulSet?.metadata.deletionTimestamp ? 0 : (statefulSet?.spec?.replicas ?? 0),
      leaves,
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

function caCopyIn(secret: Secret | undefined): Observed['caCopy'] {
  const texts = textsOf(secret);
  const { 'tls.crt': certificate = '', 'tls.key': key = '', [LINKS_KEY]: links = '' } = texts;
  return { pair: { certificate, key }, links };
}

export const policyData = (policy: Policy, trust: Trust): Record<string, string> => ({
  [POLICY_KEY]: writePolicy(policy, trust, oldCasOf(trust)),
  ...((trust.serial > 0 || trust.signers.length > 0) && { [TRUST_KEY]: writeTrust(trust) }),
});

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

export function storedLeaf(
  secret: Secret | undefined,
  keys = USUAL_TLS_KEYS,
): StoredLeaf | undefined {
  if (secret === undefined) return undefined;
  const texts = textsOf(secret);
  const at = writtenAt(secret);
  const { annotations = {} } = secret.metadata;
  const generation = Number(annotations[GENERATION]);
  const serial = Number(annotations[SERIAL]);
  const issuer = annotations['cert-manager.io/issuer-name'];
  const kind = annotations['cert-manager.io/issuer-kind'] || 'Issuer';
  const [certificate, links] = splitLinks(texts[keys.certificate] ?? '');
  return {
    pair: { certificate, key: texts[keys.key] ?? '' },
    ...(links !== '' && { links }),
    bundle: texts[keys.ca] ?? '',
    ...(at !== undefined && { writtenAt: at }),
    ...(Number.isSafeInteger(generation) && { generation }),
    ...(Number.isSafeInteger(serial) && { serial }),
    ...(issuer !== undefined && { issuedBy: `${kind}/${issuer}` }),
  };
}

export function writtenAt(object: KubernetesObject | undefined): Date | undefined {
  const time = new Date(object?.metadata.annotations?.[WRITTEN_AT] ?? NaN);
  return Number.isNaN(time.getTime()) ? undefined : time;
}

export function textsOf(secret: Secret | undefined): Record<string, string> {
  const entries = Object.entries(secret?.data ?? {});
  return Object.fromEntries(
    entries.map(([key, value]) => [key, Buffer.from(value, 'base64').toString('utf8')]),
  );
}
