// Certificates that arrive in Secrets, from cert-manager or from the user.
import type { X509Certificate } from 'node:crypto';
import type { KitFile } from '../../cluster-config/index.ts';
import { present } from '../../../foundation/base/index.ts';
import { newestCopies, readableCertificates, type StoredLeaf } from '../certificates.ts';
import { anchorsOf, chainsTo, problemOf } from '../checks.ts';
import { ROLES, byRole, secretNames, sourceKeys, sourceNames, type Role } from '../names.ts';
import type { Action, Observed, PlanInput } from '../step.ts';
import { signerOf } from '../trust.ts';
import { requiredLeaf } from './flaws.ts';
import { reasonToReissue, type Offer } from './offer.ts';

export function providedOffer(input: PlanInput): Offer | Action {
  const { kit, observed, now } = input;
  const problems = problemsOf(sourceNames(kit), (role) =>
    providedProblem(kit, role, observed, now),
  );
  if (problems === '') return suppliedOffer(input);
  return { kind: 'fail', message: `tls.issuer is provided, but ${problems}` };
}

/**
 * Checks a provided Secret, except for its names. review.ts compares those with the names of the
 * certificate in use.
 */
export function providedProblem(kit: KitFile, role: Role, observed: Observed, now: Date) {
  const wanted = { ...requiredLeaf(kit, role), commonName: '', subjectNames: [] };
  const { certificate, key, ca } = sourceKeys(kit, role);
  const entries: Record<string, string> = { 'tls.crt': certificate, 'tls.key': key, 'ca.crt': ca };
  // The checks are shared with the mounted Secrets, and name their entries.
  const problem = problemOf(sourceOf(observed, role), wanted, now);
  return problem?.replace(/\b(tls\.crt|tls\.key|ca\.crt)\b/g, (usual) => entries[usual] ?? usual);
}

function sourceOf(observed: Observed, role: Role): StoredLeaf | undefined {
  const source = observed.sources[role];
  return source && withTrustBundle(source, observed);
}

/** Some issuers do not report their CA, which tls.trustBundle then supplies. */
export const withTrustBundle = (leaf: StoredLeaf, { trustBundle }: Observed): StoredLeaf => ({
  ...leaf,
  bundle: `${leaf.bundle}\n${trustBundle}`,
});

/** The CAs that members must trust for a certificate, nearest first. */
export function casOf({ tls }: KitFile, leaf: StoredLeaf, observed: Observed, now: Date) {
  const presented = readableCertificates(leaf.pair.certificate).slice(1);
  const anchorsAmong = (cas: readonly X509Certificate[]) =>
    anchorsOf(leaf.pair, newestCopies(cas, now));
  const own = readableCertificates(leaf.bundle);
  // Otherwise the bundle would make peers trust the root above the issuer's own CA.
  const trusted = chainsTo(leaf.pair, own)
    ? own
    : readableCertificates(withTrustBundle(leaf, observed).bundle);
  if (tls.pinIssuer) return anchorsAmong([...presented, ...trusted]).slice(0, 1);
  // An intermediate that was pinned is not retired while it is in use.
  const pinned = presented.filter((ca) => signerOf(observed.trust, ca)?.stage === 'active');
  return anchorsAmong([...pinned, ...trusted]);
}

/** Describes all invalid Secrets of the issuer, or returns ''. */
export const sourceProblems = ({ kit, observed, now }: PlanInput): string =>
  problemsOf(sourceNames(kit), (role) =>
    problemOf(sourceOf(observed, role), requiredLeaf(kit, role), now),
  );

/** Describes all invalid Secrets among those that members and clients mount, or returns ''. */
export const mountedProblems = ({ kit, observed, now }: PlanInput): string =>
  problemsOf(secretNames(kit), (role) =>
    problemOf(observed.leaves[role], requiredLeaf(kit, role), now),
  );

function problemsOf(
  names: Record<Role, string>,
  check: (role: Role) => string | undefined,
): string {
  return ROLES.flatMap((role) => {
    const problem = check(role);
    return problem === undefined ? [] : `Secret ${names[role]} ${problem}`;
  }).join('; ');
}

/** Some client libraries accept only a root as a trust anchor. */
export const alsoTrustedWith = ({ tls }: KitFile, role: Role, { bundle }: StoredLeaf) =>
  tls.pinIssuer && role !== 'client' ? [] : readableCertificates(bundle);

/** What cert-manager or the user offers. The source Secrets must be valid. */
export function suppliedOffer(input: PlanInput): Offer {
  const { kit, observed, now } = input;
  return byRole((role) => {
    const source = present(observed.sources[role], 'the sources were validated');
    const cas = casOf(kit, source, observed, now);
    const { pair } = source;
    const held = observed.leaves[role]?.pair;
    const isSame = held?.certificate === pair.certificate && held.key === pair.key;
    const reason = reasonToReissue(input, role) ?? `copied from Secret ${sourceNames(kit)[role]}`;
    return {
      cas,
      alsoTrusted: alsoTrustedWith(kit, role, source),
      renewal: isSame ? undefined : { reason, leaf: { pair }, cas },
    };
  });
}

/**
 * Keeps the certificate and the CAs of each role whose source was rejected. Other roles are
 * renewed.
 */
export function withoutRejected(input: PlanInput, offer: Offer): Offer | Action {
  const { kit, observed, rejections = [] } = input;
  if (rejections.some(({ isFirst }) => isFirst)) {
    const problems = rejections.map(({ message }) => message).join('; ');
    return { kind: 'fail', message: `tls.issuer is ${kit.tls.issuer}, but ${problems}` };
  }
  return byRole((role) => {
    const leaf = observed.leaves[role];
    if (leaf === undefined || !rejections.some((one) => one.role === role)) return offer[role];
    const trusted = readableCertificates(leaf.bundle);
    const isSigner = (ca: X509Certificate) => signerOf(observed.trust, ca, role) !== undefined;
    const cas = anchorsOf(leaf.pair, trusted).filter(isSigner);
    return { cas, alsoTrusted: trusted, renewal: undefined };
  });
}
