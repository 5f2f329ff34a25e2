// Certificates that arrive in Secrets, from cert-manager or from the user.
import type { X509Certificate } from 'node:crypto';
import { podHosts, type KitFile } from '../../kubernetes/index.ts';
import type { WantedLeaf } from '../../pki/index.ts';
import { present } from '../../base/index.ts';
import { newestCopies, readableCertificates, type StoredLeaf } from '../certificates.ts';
import { anchorsOf, chainsTo, problemOf } from '../checks.ts';
import { ROLES, byRole, secretNames, sourceNames, wantedLeaves, type Role } from '../names.ts';
import type { Action, Observed, PlanInput } from '../step.ts';
import { signerOf } from '../trust.ts';
import { reasonToReissue, type Offer } from './offer.ts';

export function providedOffer(input: PlanInput): Offer | Action {
  const problems = sourceProblems(input);
  if (problems === '') return suppliedOffer(input);
  return { kind: 'fail', message: `tls.issuer is provided, but ${problems}` };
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
export function sourceProblems({ kit, observed, now }: PlanInput): string {
  const leaves = byRole((role) => {
    const source = observed.sources[role];
    return source && withTrustBundle(source, observed);
  });
  return problemsOf(kit, sourceNames(kit), leaves, now);
}

/** Describes all invalid Secrets among those that members and clients mount, or returns ''. */
export const mountedProblems = ({ kit, observed, now }: PlanInput): string =>
  problemsOf(kit, secretNames(kit), observed.leaves, now);

function problemsOf(
  kit: KitFile,
  names: Record<Role, string>,
  leaves: Observed['leaves'],
  now: Date,
): string {
  return ROLES.flatMap((role) => {
    const problem = problemOf(leaves[role], neededLeaf(kit, role), now);
    return problem === undefined ? [] : `Secret ${names[role]} ${problem}`;
  }).join('; ');
}

/** Requires that `sourceProblems` found none. */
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
      // Some client libraries accept only a root as a trust anchor.
      alsoTrusted:
        kit.tls.pinIssuer && role !== 'client' ? [] : readableCertificates(source.bundle),
      renewal: isSame ? undefined : { reason, leaf: { pair }, cas },
    };
  });
}

/**
 * The minimum requirements for an external certificate. Server and client certificates can have any
 * common name, but the server's must cover the addresses that clients use. Peers need the common
 * name that members check.
 */
export function neededLeaf(kit: KitFile, role: Role): WantedLeaf {
  const wanted = wantedLeaves(kit)[role];
  if (role === 'peer') return { ...wanted, subjectNames: [] };
  if (role === 'client') return { ...wanted, commonName: '' };
  const pods = podHosts(kit, kit.members);
  return {
    ...wanted,
    commonName: '',
    usages: ['server'],
    subjectNames: ['localhost', `${kit.name}.${kit.namespace}.svc`, ...pods, ...kit.tls.extraSans],
  };
}
