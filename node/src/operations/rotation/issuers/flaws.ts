// What a certificate from an issuer lacks, judged by the code that members and clients verify it
// with.
import { peerCommonName } from '../../../foundation/base/index.ts';
import type { KitFile } from '../../cluster-config/index.ts';
import {
  neededPeerNames,
  neededServerNames,
  type NeededName,
  type Topology,
} from '../../kubernetes/index.ts';
import type { WantedLeaf } from '../../../foundation/pki/index.ts';
import {
  commonNameIn,
  namesText,
  uncoveredHosts,
} from '../../../foundation/platform/x509/names.ts';
import { handshakeProblem } from '../../../foundation/platform/x509/trial.ts';
import { cached, leafCertificate, type StoredLeaf } from '../certificates.ts';
import { wantedLeaves, type Role } from '../names.ts';

export type Cluster = KitFile & Topology;

export interface Flaw extends Pick<NeededName, 'isOptional' | 'isTemporary'> {
  readonly kind: 'name' | 'common-name' | 'handshake';
  /** The missing name. For the other kinds, it completes "a certificate …". */
  readonly text: string;
}

function neededNames(cluster: Cluster, role: Role): NeededName[] {
  if (role === 'server') return neededServerNames(cluster, cluster.tls.extraSans);
  return role === 'peer' ? neededPeerNames(cluster) : [];
}

/**
 * What a certificate must have, or the deployment fails. Other flaws of a certificate in use are
 * only warnings, because earlier releases accepted them.
 */
export function requiredLeaf(kit: KitFile, role: Role): WantedLeaf {
  const wanted = wantedLeaves(kit)[role];
  if (role === 'peer') return { ...wanted, subjectNames: [] };
  if (role === 'client') return { ...wanted, commonName: '' };
  const names = neededNames(kit, role).filter(({ isOptional }) => isOptional !== true);
  const subjectNames = names.map(({ name }) => name);
  return { ...wanted, commonName: '', usages: ['server'], subjectNames };
}

/** @param leaf with the CAs that the other side trusts as its bundle */
export async function flawsOf(
  cluster: Cluster,
  role: Role,
  leaf: StoredLeaf,
  now: Date,
): Promise<Flaw[]> {
  const certificate = leafCertificate(leaf);
  const needed = neededNames(cluster, role);
  const flaws = needed
    .filter(({ name }) => uncoveredHosts(certificate, [name]).length > 0)
    .map((need): Flaw => ({ ...need, kind: 'name', text: need.name }));
  const wantedName = peerCommonName(cluster.name);
  const commonName = commonNameIn(certificate?.toLegacyObject());
  if (role === 'peer' && commonName !== wantedName)
    flaws.push({
      kind: 'common-name',
      text: `with the common name "${commonName}"; its CN must be ${wantedName}`,
    });
  const problem = await tryHandshake(cluster, role, leaf, now);
  if (problem === undefined) return flaws;
  // Only jobs use the peer port of a single member, and only jobs load an unverified certificate.
  const isOptional = role === 'peer' ? needed.length === 0 : rolesOf(cluster, role).length === 0;
  return [...flaws, { kind: 'handshake', text: `that ${problem}`, isOptional }];
}

const rolesOf = (kit: KitFile, role: Role) =>
  role === 'client' && kit.tls.mode !== 'mutual' ? [] : requiredLeaf(kit, role).usages;

/** Only a success is remembered, because a CA that is not valid yet becomes valid later. */
const trialOf = cached((..._texts: string[]) => ({ hasPassed: false }));

async function tryHandshake(kit: KitFile, role: Role, { pair, bundle }: StoredLeaf, now: Date) {
  const roles = rolesOf(kit, role);
  const trial = trialOf(pair.certificate, pair.key, bundle, ...roles);
  if (trial.hasPassed) return undefined;
  const credentials = { cert: pair.certificate, key: pair.key, ca: bundle };
  const problem = await handshakeProblem(credentials, roles, now.getTime());
  trial.hasPassed = problem === undefined;
  return problem;
}

/** Completes "Secret NAME …". */
export function flawsText(flaws: readonly Flaw[]): string {
  const names = new Set(flaws.flatMap(({ kind, text }) => (kind === 'name' ? text : [])));
  const others = flaws.flatMap(({ kind, text }) => (kind === 'name' ? [] : text));
  const parts = names.size > 0 ? [`without ${namesText([...names])}`, ...others] : others;
  return `has a certificate ${parts.join(', and ')}`;
}
