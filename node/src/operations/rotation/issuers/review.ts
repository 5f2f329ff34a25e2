// Decides which certificates of an issuer may replace those in use, and what to report about both.
// A renewal is rejected only for a flaw that the certificate in use does not have, so that no
// certificate expires over a flaw that the cluster already lives with.
import type { KitFile } from '../../cluster-config/index.ts';
import { bundleOf } from '../../../foundation/pki/index.ts';
import { endMs, expiresSoon } from '../../../foundation/platform/x509/path.ts';
import { newestCopies, readableCertificates, type StoredLeaf } from '../certificates.ts';
import { keyMatches, neededFor, problemOf } from '../checks.ts';
import { ROLES, secretNames, sourceNames, type Role } from '../names.ts';
import { podName } from '../../kubernetes/object-names.ts';
import { PODS, SPARE_ORDINAL, type ObjectApi } from '../../kubernetes/index.ts';
import type { Observed, Rejection } from '../step.ts';
import { clientUserRemarks } from './client-user.ts';
import { flawsOf, flawsText, requiredLeaf, type Cluster, type Flaw } from './flaws.ts';
import type { Remark } from './remark.ts';
import { alsoTrustedWith, casOf, providedProblem } from './supplied.ts';

/**
 * This long before the certificate in use expires, a renewal that lacks names is deployed anyway,
 * because it is better than none.
 */
const LAST_RESORT_MS = 3_600_000;

export interface Review {
  readonly rejections: readonly Rejection[];
  readonly remarks: readonly Remark[];
}

interface Subject {
  readonly cluster: Cluster;
  readonly observed: Observed;
  readonly now: Date;
  readonly role: Role;
}

const NOTHING: Review = { rejections: [], remarks: [] };

const CONSEQUENCES: Readonly<Record<Role, string>> = {
  server: 'Clients that verify it cannot connect',
  peer: 'Members reject new connections to the affected pods, so these cannot join, and are cut off when they restart. Correct the Secret before any pod restarts',
  client: 'Jobs and clients that use it cannot connect',
};

const MINOR_CONSEQUENCE =
  'The members work, but a job or client that depends on this cannot connect';

export async function reviewCertificates(
  api: ObjectApi,
  kit: KitFile,
  observed: Observed,
  now: Date,
): Promise<Review> {
  const isTlsOff = kit.tls.mode === 'plain' && (observed.policy?.accept ?? 'plain') === 'plain';
  if (kit.tls.issuer === 'self' || isTlsOff) return NOTHING;
  const cluster = { ...kit, otherPods: await otherPodsOf(api, kit, observed) };
  const reviews = await Promise.all(
    ROLES.map((role) => reviewRole({ cluster, observed, now, role })),
  );
  return {
    rejections: reviews.flatMap(({ rejections }) => rejections),
    remarks: [...reviews.flatMap(({ remarks }) => remarks), ...clientUserRemarks(kit, observed)],
  };
}

async function otherPodsOf(
  api: ObjectApi,
  kit: KitFile,
  { replicas }: Observed,
): Promise<number[]> {
  const ordinals = Array.from({ length: replicas }, (_, ordinal) => ordinal).slice(kit.members);
  const place = { namespace: kit.namespace, name: podName(kit, SPARE_ORDINAL) };
  const spare = await api.find(PODS, place);
  return spare === undefined ? ordinals : [...ordinals, SPARE_ORDINAL];
}

async function reviewRole(subject: Subject): Promise<Review> {
  const { cluster, observed, now, role } = subject;
  const source = sourceAsDeployed(subject);
  const offered = source && (await flawsOf(cluster, role, source, now));
  const secret = (observed.sources[role] ? sourceNames : secretNames)(cluster)[role];
  const inUse = leafInUse(subject);
  if (inUse === undefined) {
    if (offered === undefined || offered.every(({ isOptional }) => isOptional)) return NOTHING;
    const message = `Secret ${secret} ${flawsText(offered)}`;
    return { rejections: [{ role, message, isFirst: true }], remarks: [] };
  }
  const present = await flawsOf(cluster, role, inUse, now);
  const added = (offered ?? []).filter((flaw) => !present.some((one) => isSame(one, flaw)));
  const isLastResort = isAboutToExpire(inUse, now) && added.every(({ kind }) => kind === 'name');
  if (added.length === 0 || isLastResort) {
    const isRenewing = source !== undefined && source.pair.certificate !== inUse.pair.certificate;
    const remarks = isRenewing
      ? remarksOn(subject, secret, source, offered ?? [])
      : remarksOn(subject, secret, inUse, present);
    return { rejections: [], remarks };
  }
  const message = `Secret ${secret} ${flawsText(offered ?? [])}. It was not deployed, and the previous certificate stays in use until ${new Date(expiryMs(inUse)).toISOString()}; correct the Secret`;
  // A deployment may scale down only after this check, so a pod that is leaving must not fail it.
  const level = added.every(({ isTemporary }) => isTemporary) ? 'warning' : 'error';
  return {
    rejections: [{ role, message, isFirst: false }],
    remarks: [
      { level, message },
      ...remarksOn(subject, secretNames(cluster)[role], inUse, present),
    ],
  };
}

/**
 * The issuer's certificate, with the CAs that its ca.crt would have once deployed. Undefined if the
 * certificate is invalid, which the issuer reports.
 */
function sourceAsDeployed({ cluster, observed, now, role }: Subject): StoredLeaf | undefined {
  const source = observed.sources[role];
  if (source === undefined || providedProblem(cluster, role, observed, now) !== undefined)
    return undefined;
  const cas = [
    ...casOf(cluster, source, observed, now),
    ...alsoTrustedWith(cluster, role, source),
    ...(role === 'peer' ? [] : readableCertificates(observed.trustBundle)),
  ];
  return { pair: source.pair, bundle: bundleOf(newestCopies(cas, now)) };
}

function leafInUse({ observed: { policy, hasRecord, leaves }, role }: Subject) {
  const isInUse = policy === undefined ? hasRecord : policy.accept !== 'plain';
  const leaf = leaves[role];
  return isInUse && leaf !== undefined && keyMatches(leaf.pair) ? leaf : undefined;
}

const isSame = (a: Flaw, b: Flaw): boolean =>
  a.kind === b.kind && (a.kind !== 'name' || a.text === b.text);

const expiryMs = (leaf: StoredLeaf): number => Math.min(...neededFor(leaf).map(endMs));

const isAboutToExpire = (leaf: StoredLeaf, now: Date): boolean =>
  neededFor(leaf).some(
    (one) => expiresSoon(one, now.getTime()) && endMs(one) - now.getTime() < LAST_RESORT_MS,
  );

/** The remarks on a certificate that is in use, or is about to be. */
function remarksOn(
  { cluster, now, role }: Subject,
  secret: string,
  leaf: StoredLeaf,
  flaws: readonly Flaw[],
): Remark[] {
  if (flaws.length === 0) return [];
  const problem = `Secret ${secret} ${flawsText(flaws)}`;
  if (flaws.every(({ isOptional }) => isOptional))
    return [{ level: 'notice', message: `${problem}. ${MINOR_CONSEQUENCE}` }];
  const isError = problemOf(leaf, requiredLeaf(cluster, role), now) !== undefined;
  return [{ level: isError ? 'error' : 'warning', message: `${problem}. ${CONSEQUENCES[role]}` }];
}
