// Builds the planner's input directly, for states that take many steps or a fault to reach.
import type { X509Certificate } from 'node:crypto';
import { bundleOf, createAuthority, type Pair } from '../../../foundation/pki/index.ts';
import type { KitTls } from '../../cluster-config/index.ts';
import { START_MS, testKit } from '../../cluster-config/testing/kit.ts';
import { readableCertificates, type StoredLeaf } from '../certificates.ts';
import type { Offer } from '../issuers/offer.ts';
import { ROLES, byRole, wantedLeaves, type Role } from '../names.ts';
import type { Observed, PlanInput } from '../step.ts';
import type { Signer, Trust } from '../trust.ts';
import { createIntermediate, signWithChain } from './company-pki.ts';
import { DAY_MS, GRACE_MS } from './planner.ts';

export const NOW = new Date(START_MS);
export const daysLater = (days: number): Date => new Date(START_MS + days * DAY_MS);

export interface TestCa {
  readonly pair: Pair;
  readonly ca: X509Certificate;
}

export const caOf = (pair: Pair): TestCa => ({
  pair,
  ca: readableCertificates(pair.certificate)[0]!,
});

export const newCa = async (subject: string, lifetimeDays = 3650, now = NOW): Promise<TestCa> =>
  caOf(await createAuthority(subject, { lifetimeDays, now }));

export const newIntermediate = async ({ pair }: TestCa): Promise<TestCa> =>
  caOf(await createIntermediate(pair, { lifetimeDays: 1000, now: NOW }));

export const pemOf = (...cas: TestCa[]): string => bundleOf(cas.map(({ ca }) => ca));

/** A Secret for each role, with a certificate from `issuer`. */
export async function leavesOf(
  issuer: TestCa,
  trusted: TestCa[] = [issuer],
  now = NOW,
): Promise<Record<Role, StoredLeaf>> {
  const wanted = wantedLeaves(testKit());
  const pairs = await Promise.all(
    ROLES.map((role) => signWithChain(issuer.pair, wanted[role], now)),
  );
  return byRole((role) => ({ pair: pairs[ROLES.indexOf(role)]!, bundle: pemOf(...trusted) }));
}

export const NO_LEAVES = byRole(() => undefined);

export const signersOf = (
  { ca }: TestCa,
  stage: Signer['stage'] = 'active',
  more: Partial<Signer> = {},
): Signer[] =>
  (more.role ? [more.role] : ROLES).map((role) => {
    return { ca, role, stage, issuer: 'self', generation: 1, ...more };
  });

export const trustOf = (...signers: Signer[][]): Trust => ({
  serial: 1,
  signers: signers.flat(),
  retiredCas: [],
  reinstatements: 0,
});

export const offerOf = ({ ca }: TestCa, ...alsoTrusted: TestCa[]): Offer =>
  byRole(() => ({ cas: [ca], alsoTrusted: alsoTrusted.map((one) => one.ca), renewal: undefined }));

/** A running cluster with mutual TLS, and only the objects in `observed`. */
export function inputOf(observed: Partial<Observed>, tls: Partial<KitTls> = {}): PlanInput {
  return {
    kit: testKit(tls),
    now: NOW,
    clientGraceMs: GRACE_MS,
    changed: false,
    observed: {
      policy: { accept: 'mutual', advertise: 'https' },
      trust: trustOf(),
      isPolicySaved: true,
      usedCaGeneration: 1,
      reinstated: '',
      hasRecord: true,
      replicas: 3,
      leaves: NO_LEAVES,
      authority: undefined,
      caCopy: { pair: { certificate: '', key: '' }, links: '' },
      sources: NO_LEAVES,
      probe: undefined,
      trustBundle: '',
      ...observed,
    },
  };
}
