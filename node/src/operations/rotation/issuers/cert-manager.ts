// cert-manager issues into Secrets that nothing mounts. It does not reissue a certificate when its
// CA changes, so the reconciler requests that by deleting the Secret. No manifest depends on a
// generation, and a rollback therefore changes nothing.
import type { X509Certificate } from 'node:crypto';
import type { KitFile } from '../../cluster-config/index.ts';
import { endMs } from '../../../foundation/platform/x509/path.ts';
import { CA_ORGANIZATION } from '../authority-state.ts';
import {
  hasCa,
  leafCertificate,
  leafFingerprint,
  readableCertificates,
  type StoredLeaf,
} from '../certificates.ts';
import { chainsTo, keyMatches, neededFor, problemOf } from '../checks.ts';
import { ROLES, authoritySecret, byRole, probeSecret, sourceNames } from '../names.ts';
import type { Action, Observed, PlanInput } from '../step.ts';
import { isRetired, isUsedKey, signerOf } from '../trust.ts';
import { requiredLeaf } from './flaws.ts';
import { reasonToReissue, type Offer } from './offer.ts';
import { casOf, sourceProblems, suppliedOffer, withTrustBundle } from './supplied.ts';

const reissue = (secret: string, reason: string): Action => ({
  kind: 'request-reissue',
  secret,
  reason,
});

const waitFor = ({ namespace }: KitFile, problem: string): Action => ({
  kind: 'wait',
  message:
    `${problem}. Check "kubectl -n ${namespace} describe certificates". If that resource type does not exist, ` +
    'cert-manager is not installed: install it, or set tls.issuer to self',
});

export const hasOwnCa = ({ tls }: KitFile): boolean => tls.certManager?.issuerName === '';

/** Returns an action if cert-manager must issue something first. */
export function certManagerOffer(input: PlanInput): Offer | Action {
  const { kit, observed, now } = input;
  const obstacle = (hasOwnCa(kit) ? planOwnCa(input) : planRenewedCa(input)) ?? planSources(input);
  if (obstacle !== undefined) return obstacle;
  const cas = nextCas(kit, observed, now);
  // The operator may have given the issuer another CA since it signed with the retired one.
  if (cas.some((ca) => isRetired(observed.trust, ca))) {
    const step = planProbe(input);
    if (step !== undefined) return step;
  }
  const offer = suppliedOffer(input);
  for (const role of ROLES) {
    const source = observed.sources[role];
    const isInUse = leafFingerprint(source) === leafFingerprint(observed.leaves[role]);
    const reason = isInUse ? reasonToReissue(input, role) : undefined;
    if (reason !== undefined) return reissue(sourceNames(kit)[role], reason);
    if (!cas.some((ca) => hasCa(offer[role].cas, ca)))
      return reissue(sourceNames(kit)[role], 'the CA changed');
  }
  // A renewed copy of the CA is needed before the old copy expires.
  return byRole((role) => ({ ...offer[role], alsoTrusted: [...offer[role].alsoTrusted, ...cas] }));
}

/**
 * Makes cert-manager sign a probe certificate once in each run. Returns undefined when that
 * certificate exists and is valid.
 */
export function planProbe({ kit, observed, now, probe }: PlanInput): Action | undefined {
  if (kit.tls.certManager === undefined || probe === undefined) return undefined;
  const name = probeSecret(kit);
  if (probe === 'due') return reissue(name, 'to check what the issuer signs with');
  const leaf = observed.probe && withTrustBundle(observed.probe, observed);
  const problem = problemOf(leaf, requiredLeaf(kit, 'server'), now) ?? issuerProblem(kit, leaf);
  return problem === undefined ? undefined : waitFor(kit, `Secret ${name} ${problem}`);
}

/**
 * The CAs that the issuer signs with now. They come from the issuer's own Secret if there is one,
 * and otherwise from its newest certificate.
 */
export function nextCas(kit: KitFile, observed: Observed, now: Date): readonly X509Certificate[] {
  if (hasOwnCa(kit)) return readableCertificates(observed.authority?.current.certificate);
  const newest = newestIssued(kit, observed);
  return newest === undefined ? [] : casOf(kit, newest, observed, now);
}

export const issuedAtMs = (leaf: StoredLeaf | undefined): number =>
  leafCertificate(leaf)?.validFromDate.getTime() ?? 0;

export function newestIssued(kit: KitFile, { probe, sources }: Observed): StoredLeaf | undefined {
  return [probe, ...ROLES.map((role) => sources[role])]
    .filter((leaf) => leaf !== undefined && issuerProblem(kit, leaf) === undefined)
    .toSorted((a, b) => issuedAtMs(b) - issuedAtMs(a))[0];
}

/**
 * cert-manager's certificates outlive their CA, and keep the copy of it that they were issued with.
 */
function planRenewedCa(input: PlanInput): Action | undefined {
  const { kit, observed, now } = input;
  const chainEndMs = (leaf: StoredLeaf | undefined): number => {
    const cas = neededFor(leaf && withTrustBundle(leaf, observed)).slice(1);
    return cas.length === 0 ? NaN : Math.min(...cas.map(endMs));
  };
  const newestMs = chainEndMs(newestIssued(kit, observed));
  const endsBefore = (atMs: number) =>
    ROLES.find((role) => chainEndMs(observed.sources[role]) < atMs);
  const role = endsBefore(newestMs);
  if (role !== undefined)
    return reissue(sourceNames(kit)[role], 'the issuer has a newer CA certificate');
  return endsBefore(now.getTime()) && planProbe(input);
}

function planSources(input: PlanInput): Action | undefined {
  const { kit, observed } = input;
  const problems = sourceProblems(input);
  if (problems !== '') return waitFor(kit, problems);
  for (const role of ROLES) {
    const name = sourceNames(kit)[role];
    const source = observed.sources[role];
    const problem = issuerProblem(kit, source);
    if (problem !== undefined) return waitFor(kit, `Secret ${name} ${problem}`);
    if (source && chainsTo(source.pair, readableCertificates(source.pair.certificate).slice(0, 1)))
      return {
        kind: 'fail',
        message: `Secret ${name} has a self-signed certificate; set tls.certManager.issuerName to an issuer that signs with a CA`,
      };
  }
  return undefined;
}

/** The reconciler can start before the deployment tool has updated the Certificates. */
function issuerProblem(kit: KitFile, leaf: StoredLeaf | undefined): string | undefined {
  const { issuerKind = '', issuerName = '' } = kit.tls.certManager ?? {};
  const wanted = hasOwnCa(kit) ? `Issuer/${authoritySecret(kit)}` : `${issuerKind}/${issuerName}`;
  const actual = leaf?.issuedBy ?? wanted;
  return actual === wanted ? undefined : `was issued by ${actual}, not yet by ${wanted}`;
}

function planOwnCa({ kit, observed: { authority, trust } }: PlanInput): Action | undefined {
  const name = authoritySecret(kit);
  const [ca] = readableCertificates(authority?.current.certificate);
  if (authority === undefined || ca === undefined || !keyMatches(authority.current))
    return waitFor(kit, `Secret ${name} has no CA yet`);
  if (isRetired(trust, ca)) return reissue(name, 'its CA was retired');
  // The built-in CA is kept until cert-manager shows that it runs, by rewriting the Secret.
  if (ca.subject.split('\n').includes(CA_ORGANIZATION))
    return waitFor(kit, `Secret ${name} still has the built-in CA`);
  const signer = signerOf(trust, ca);
  // cert-manager keeps a key that it finds in the Secret, and only renames the CA.
  if (signer === undefined && isUsedKey(trust, ca))
    return reissue(name, 'it has the key of an earlier CA');
  const { caGeneration } = kit.tls;
  if (signer?.stage === 'active' && caGeneration > signer.generation)
    return reissue(name, `tls.caGeneration changed from ${signer.generation} to ${caGeneration}`);
  return undefined;
}
