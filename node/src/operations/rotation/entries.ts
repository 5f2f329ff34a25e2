// How the planner's state is stored: as named entries with annotations. Secrets and ConfigMaps have
// this form, and a local cluster's file has it too.
import type { KitFile } from '../cluster-config/index.ts';
import { USUAL_TLS_KEYS } from '../kubernetes/index.ts';
import { mergeRetirements } from '../../store/server-flags/tls-policy.ts';
import { splitLinks, withLinks, type Leaves, type StoredLeaf } from './certificates.ts';
import { mergePolicies, parsePolicy, targetPolicy, writePolicy, type Policy } from './policy.ts';
import type { Observed } from './step.ts';
import { TRUST_KEY, oldCasOf, parseTrust, trustFrom, writeTrust, type Trust } from './trust.ts';

export const WRITTEN_AT = 'binnacle.dev/written-at';
const GENERATION = 'binnacle.dev/certificate-generation';
const SERIAL = 'binnacle.dev/trust-serial';
const LINKS_KEY = 'links.crt';
const POLICY_KEY = 'policy.json';

export type Texts = Readonly<Record<string, string>>;

export interface Entries {
  readonly metadata: { readonly annotations?: Texts | undefined };
  /** In Base64, except for those of the policy. */
  readonly data?: Texts | undefined;
}

interface TrustRecords {
  readonly kit: KitFile;
  /** The entries of each copy of the policy. */
  readonly policyCopies: readonly Texts[];
  /** The copies belong to an earlier installation, and are ignored. */
  readonly isLeftOver: boolean;
  readonly hasCluster: boolean;
  readonly leaves: Leaves;
  readonly now: Date;
}

export function recordedTrust(
  records: TrustRecords,
): Pick<Observed, 'policy' | 'trust' | 'isPolicySaved' | 'leaves'> {
  const { kit, policyCopies, isLeftOver, hasCluster, now } = records;
  const policies = policyCopies.flatMap((data) => parsePolicy(data[POLICY_KEY] ?? '') ?? []);
  const policy = isLeftOver ? undefined : mergePolicies(policies, targetPolicy(kit.tls.mode));
  const { trust, leaves } = trustFrom({
    copies: policy ? policyCopies.flatMap((data) => parseTrust(data[TRUST_KEY]) ?? []) : [],
    retirements: mergeRetirements(policies),
    leaves: records.leaves,
    // The CA of an existing cluster may be older than the configured generation.
    origin: { issuer: kit.tls.issuer, generation: hasCluster ? 1 : kit.tls.caGeneration },
    now,
  });
  const wanted = policy && policyData(policy, trust);
  const isSaved = (data: Texts) =>
    wanted !== undefined && Object.entries(wanted).every(([key, text]) => data[key] === text);
  return { policy, trust, leaves, isPolicySaved: policyCopies.every(isSaved) };
}

export const policyData = (policy: Policy, trust: Trust): Record<string, string> => ({
  [POLICY_KEY]: writePolicy(policy, trust, oldCasOf(trust)),
  ...((trust.serial > 0 || trust.signers.length > 0) && { [TRUST_KEY]: writeTrust(trust) }),
});

export function caCopyIn(entries: Entries | undefined): Observed['caCopy'] {
  const texts = textsOf(entries);
  const { 'tls.crt': certificate = '', 'tls.key': key = '', [LINKS_KEY]: links = '' } = texts;
  return { pair: { certificate, key }, links };
}

export const caCopyTexts = ({ pair, links }: Observed['caCopy']): Texts => ({
  'tls.crt': pair.certificate,
  'tls.key': pair.key,
  [LINKS_KEY]: links,
});

/** The inverse of `storedLeaf`. */
export function leafEntries(leaf: StoredLeaf): { texts: Texts; annotations: Texts } {
  const { pair, links = '', bundle, generation, serial, writtenAt: at } = leaf;
  return {
    texts: { 'tls.crt': withLinks(pair.certificate, links), 'tls.key': pair.key, 'ca.crt': bundle },
    annotations: {
      ...(generation !== undefined && { [GENERATION]: `${generation}` }),
      ...(serial !== undefined && { [SERIAL]: `${serial}` }),
      ...(at !== undefined && { [WRITTEN_AT]: at.toISOString() }),
    },
  };
}

export function storedLeaf(
  entries: Entries | undefined,
  keys = USUAL_TLS_KEYS,
): StoredLeaf | undefined {
  if (entries === undefined) return undefined;
  const texts = textsOf(entries);
  const at = writtenAt(entries);
  const { annotations = {} } = entries.metadata;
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

export function writtenAt(entries: Entries | undefined): Date | undefined {
  const time = new Date(entries?.metadata.annotations?.[WRITTEN_AT] ?? NaN);
  return Number.isNaN(time.getTime()) ? undefined : time;
}

export function textsOf(entries: Entries | undefined): Record<string, string> {
  const encoded = Object.entries(entries?.data ?? {});
  return Object.fromEntries(
    encoded.map(([key, value]) => [key, Buffer.from(value, 'base64').toString('utf8')]),
  );
}

export function base64(texts: Texts): Record<string, string> {
  const entries = Object.entries(texts);
  return Object.fromEntries(
    entries.map(([key, value]) => [key, Buffer.from(value).toString('base64')]),
  );
}
