// trust.json: the CAs that sign the cluster's certificates, and how far each is in its rotation. It
// is stored with the TLS policy, so that no issuer and no old copy of a Secret can change it.
import { createHash, type X509Certificate } from 'node:crypto';
import { z } from 'zod';
import {
  mergeRetirements,
  type OldCas,
  type Retirements,
} from '../../store/server-flags/tls-policy.ts';
import { bundleOf, fingerprintOf } from '../../foundation/pki/index.ts';
import { jsonRecordIn } from '../../foundation/platform/json-record.ts';
import { hasCa, idOf, newestCopies, readableCertificates, type Leaves } from './certificates.ts';
import { anchorsOf } from './checks.ts';
import { ROLES, byRole, type Role } from './names.ts';

export const TRUST_KEY = 'trust.json';

/**
 * `pending`: in ca.crt, but not every member and client has loaded it. `active`: its certificates
 * may be presented. `removed`: leaving ca.crt, and retired once no Secret contains it.
 */
const STAGES = ['pending', 'active', 'removed'] as const;

/** A CA for the certificates of one role. Provided Secrets can have a different CA for each. */
export interface Signer {
  readonly ca: X509Certificate;
  readonly role: Role;
  readonly stage: (typeof STAGES)[number];
  /** tls.issuer and tls.caGeneration when the CA was first seen. */
  readonly issuer: string;
  readonly generation: number;
  /** For an old CA whose grace period is over: what members do about its clients. */
  readonly clients?: 'reconnect' | 'report' | undefined;
}

export interface Trust extends Retirements {
  /**
   * Increases with each step. The Secrets are annotated with it, which reveals an outdated record.
   */
  readonly serial: number;
  readonly signers: readonly Signer[];
}

type Stored = Pick<Trust, 'serial' | 'signers'>;
type Origin = Pick<Signer, 'issuer' | 'generation'>;

export const signerOf = ({ signers }: Stored, ca: X509Certificate, role?: Role) =>
  signers.find((one) => idOf(one.ca) === idOf(ca) && one.role === (role ?? one.role));

/** Whether certificates that chain to these CAs may be presented. */
export const areActive = (trust: Trust, cas: readonly X509Certificate[], role: Role): boolean =>
  cas.length > 0 && cas.every((ca) => signerOf(trust, ca, role)?.stage === 'active');

export function oldCasOf({ signers }: Stored): OldCas {
  const old = signers.filter(({ clients }) => clients !== undefined);
  if (old.length === 0) return {};
  return {
    oldCas: [...new Set(old.map(({ ca }) => fingerprintOf(ca)))],
    ...(old.some(({ clients }) => clients === 'report') && { keepsConnections: true }),
  };
}

const keyIdOf = ({ publicKey }: X509Certificate): string =>
  createHash('sha256')
    .update(publicKey.export({ type: 'spki', format: 'der' }))
    .digest('hex');

/** How a retired CA is listed. */
export const marksOf = (ca: X509Certificate): string[] => [idOf(ca), keyIdOf(ca)];

/** Older records list a CA by its fingerprint. */
const isListed = ({ retiredCas }: Retirements, ca: X509Certificate): boolean =>
  retiredCas.includes(idOf(ca)) || retiredCas.includes(fingerprintOf(ca));

/** Whether a CA of any name, in use or retired, has had this key. */
export const isUsedKey = ({ signers, retiredCas }: Trust, ca: X509Certificate): boolean =>
  retiredCas.includes(keyIdOf(ca)) || signers.some((one) => one.ca.publicKey.equals(ca.publicKey));

export const isRetired = (trust: Trust, ca: X509Certificate): boolean =>
  isListed(trust, ca) || signerOf(trust, ca)?.stage === 'removed';

const storedSigner = z.object({
  ca: z.string(),
  role: z.enum(ROLES),
  stage: z.enum(STAGES),
  issuer: z.string(),
  generation: z.int(),
  clients: z.enum(['reconnect', 'report']).optional(),
});
type StoredSigner = z.infer<typeof storedSigner>;
const storedTrust = z.object({ serial: z.int(), signers: z.array(storedSigner) });

/** Returns undefined if the text is invalid. */
export function parseTrust(text: string | undefined): Stored | undefined {
  const stored = jsonRecordIn(storedTrust, text);
  if (stored === undefined) return undefined;
  const signers = stored.signers.flatMap((signer) =>
    readableCertificates(signer.ca).map((ca) => ({ ...signer, ca })),
  );
  return { serial: stored.serial, signers };
}

export function writeTrust({ serial, signers }: Stored): string {
  const stored = signers.map(({ role, stage, issuer, generation, clients, ca }): StoredSigner => {
    return { role, stage, issuer, generation, clients, ca: bundleOf([ca]) };
  });
  return JSON.stringify({ serial, signers: stored });
}

export interface TrustSources {
  readonly copies: readonly Stored[];
  readonly retirements: Retirements;
  readonly leaves: Leaves;
  /** For CAs that are in use but not recorded. */
  readonly origin: Origin;
  readonly now: Date;
}

/**
 * Combines the record with what the Secrets show, because either can be missing or outdated. A
 * Secret that trusts a retired CA counts as missing, as it does for the members.
 */
export function trustFrom(sources: TrustSources): { trust: Trust; leaves: Leaves } {
  const { copies, retirements, origin, now } = sources;
  const leaves = byRole((role) => {
    const leaf = sources.leaves[role];
    const isOld = readableCertificates(leaf?.bundle).some((ca) => isListed(retirements, ca));
    return isOld ? undefined : leaf;
  });
  const held = ROLES.flatMap((role) => readableCertificates(leaves[role]?.bundle));
  const [record] = copies.toSorted((a, b) => b.serial - a.serial);
  const serial = Math.max(record?.serial ?? 0, ...ROLES.map((role) => leaves[role]?.serial ?? 0));
  const isCurrent = record?.serial === serial;
  const recorded = (record?.signers ?? []).filter(({ ca }) => !isListed(retirements, ca));
  const gone = recorded.filter(
    ({ ca, stage }) =>
      (stage === 'removed' || (stage === 'active' && !isCurrent)) && !hasCa(held, ca),
  );
  const signers = recorded.filter((one) => !gone.includes(one));
  for (const role of ROLES) {
    const leaf = leaves[role];
    if (leaf === undefined) continue;
    const trusted = readableCertificates(leaf.bundle);
    // With tls.pinIssuer, clients keep the root that members must not trust.
    const isShared = (ca: X509Certificate) =>
      role !== 'client' || hasCa(readableCertificates((leaves.server ?? leaf).bundle), ca);
    const anchors = anchorsOf(leaf.pair, trusted).filter(
      (ca, depth) => depth === 0 || isShared(ca),
    );
    // A root above a recorded CA may be leaving this Secret.
    if (isCurrent && anchors[0] && signerOf({ serial, signers }, anchors[0], role)) continue;
    // Without a record, any other CA may belong to a rotation that is under way.
    for (const ca of isCurrent ? anchors : trusted)
      if (signerOf({ serial, signers }, ca, role) === undefined)
        signers.push({ ca, role, stage: hasCa(anchors, ca) ? 'active' : 'pending', ...origin });
  }
  const newest = newestCopies([...held, ...signers.map(({ ca }) => ca)], now);
  const retiredCas = gone.flatMap(({ ca }) => marksOf(ca));
  return {
    leaves,
    trust: {
      ...mergeRetirements([retirements, { ...retirements, retiredCas }]),
      serial,
      signers: signers.map((one) => ({
        ...one,
        ca: newest.find((ca) => idOf(ca) === idOf(one.ca)) ?? one.ca,
      })),
    },
  };
}
