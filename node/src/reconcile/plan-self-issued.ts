// Plans certificate issuance with the built-in CA, and the three steps of a CA rotation.
//
//   1 trust both  create the next CA and add it to every ca.crt  gate: all members trust both
//   2 reissue     the next CA issues all leaf certificates       gate: all present the new leaf
//   3 remove old  remove the old CA from every ca.crt            gate: none trusts the old CA
//
// A CA in the last third of its lifetime is also rotated, because renewing it would keep the same
// key forever.
import type { X509Certificate } from 'node:crypto';
import { bundleOf, fingerprintOf, isDue, reasonToIssue, type Pair } from '../pki/index.ts';
import { phaseOf, trustedBy, type AuthorityState } from './authority-state.ts';
import { canIssue, isUsable } from './checks.ts';
import type { Gate } from './gates.ts';
import { ROLES, wantedLeaves, type Role } from './names.ts';
import { leafFingerprint, readableCertificates, type Observed, type Step } from './step.ts';
import type { PlanInput } from './plan-input.ts';

/** @param isInUse whether members use the certificates, and so must confirm each step */
export function planSelfIssued(input: PlanInput, isInUse: boolean): Step | undefined {
  const { kit, observed } = input;
  const { authority } = observed;
  if (authority === undefined) return planFirstAuthority(input);
  const trusted = trustedBy(authority);
  const unknownCas = isInUse ? unknownIssuers(trusted, observed) : [];
  if (unknownCas.length > 0) {
    const generation = Math.max(kit.tls.caGeneration, authority.generation);
    const reason = 'the certificates in use were issued by a CA that is not in the CA Secret';
    // The Secret's own CA may be one that a rotation has replaced.
    const adopted = bundleOf([...unknownCas, ...foreignTrust(observed)]);
    return { action: { kind: 'begin-rotation', generation, reason, adopted } };
  }
  for (const role of ROLES) {
    const step = planLeaf(input, authority, trusted, role);
    if (step !== undefined) return step;
  }
  switch (phaseOf(authority)) {
    case 'widening': {
      const gate: Gate = {
        title: 'every member trusts the old CA and the new one',
        trusts: trusted.map(fingerprintOf),
      };
      const wait = isInUse ? { gate, ...afterGrace(input) } : {};
      return { ...wait, action: { kind: 'switch-authority' } };
    }
    case 'reissuing': {
      const gate: Gate = {
        title: 'every member presents certificates from the new CA',
        trusts: trusted.map(fingerprintOf),
        leaves: {
          server: leafFingerprint(observed.leaves.server),
          peer: leafFingerprint(observed.leaves.peer),
        },
      };
      const showsCertificates = observed.policy?.accept !== 'server';
      const wait = isInUse ? { gate, ...(showsCertificates && afterGrace(input)) } : {};
      return { ...wait, action: { kind: 'end-rotation' } };
    }
    case 'stable': {
      const reason = reasonToRotate(authority, kit.tls.caGeneration, input.now);
      if (reason === undefined) return undefined;
      const generation = Math.max(kit.tls.caGeneration, authority.generation);
      return { action: { kind: 'begin-rotation', generation, reason } };
    }
  }
}

/**
 * A CA that is already trusted, from another issuer or a lost CA Secret, is replaced by a normal
 * rotation.
 */
function planFirstAuthority({ kit, observed }: PlanInput): Step {
  const { caGeneration: generation } = kit.tls;
  const adopted = foreignTrust(observed);
  if (adopted.length === 0) return { action: { kind: 'create-authority', generation } };
  const reason = 'the key of the trusted CA is not available';
  return {
    action: { kind: 'begin-rotation', generation, reason, adopted: bundleOf(adopted) },
  };
}

function foreignTrust({ leaves }: Observed): X509Certificate[] {
  return ROLES.flatMap((role) => readableCertificates(leaves[role]?.bundle ?? ''));
}

/**
 * CAs that issued the current certificates but are not in the CA Secret, for example after an older
 * Secret was restored. Removing them immediately would lock out all clients.
 */
function unknownIssuers(
  trusted: readonly X509Certificate[],
  observed: Observed,
): X509Certificate[] {
  const known = new Set(trusted.map(fingerprintOf));
  const leaves = ROLES.flatMap((role) =>
    readableCertificates(observed.leaves[role]?.pair.certificate ?? '').slice(0, 1),
  );
  return foreignTrust(observed).filter(
    (one) =>
      !known.has(fingerprintOf(one)) &&
      leaves.some((leaf) => leaf.checkIssued(one) && leaf.verify(one.publicKey)),
  );
}

function reasonToRotate(
  authority: AuthorityState,
  caGeneration: number,
  now: Date,
): string | undefined {
  const { current, generation } = authority;
  if (caGeneration > generation)
    return `tls.caGeneration changed from ${generation} to ${caGeneration}`;
  if (!canIssue(current)) return 'the CA key is missing, corrupt or of an unsupported type';
  const [certificate] = readableCertificates(current.certificate);
  if (certificate !== undefined && isDue(certificate, now))
    return 'the CA is in the last third of its lifetime';
  return undefined;
}

function planLeaf(
  input: PlanInput,
  authority: AuthorityState,
  trusted: readonly X509Certificate[],
  role: Role,
): Step | undefined {
  const { kit, observed, now } = input;
  const leaf = observed.leaves[role];
  const bundle = bundleOf(trusted);
  const { signer, issuers } = signersOf(authority, now);
  const wanted = wantedLeaves(kit)[role];
  const reason = reasonToIssue(leaf?.pair, issuers, wanted, now) ?? reasonToReissue(input, role);
  // Members may not trust the next CA yet, so it only replaces certificates that are already
  // unusable.
  const mayIssue =
    signer !== undefined && (signer === authority.current || !isUsable(leaf, trusted, now));
  if (reason !== undefined && mayIssue)
    return { action: { kind: 'write-leaf', role, reason, signer, bundle } };
  if (leaf !== undefined && leaf.bundle !== bundle)
    return { action: { kind: 'write-bundle', role, leaf, bundle } };
  return undefined;
}

function reasonToReissue({ kit, observed, retired }: PlanInput, role: Role): string | undefined {
  const leaf = observed.leaves[role];
  const [wanted, issued] = [kit.tls.certificateGeneration ?? 1, leaf?.generation ?? 1];
  if (wanted > issued) return `tls.certificateGeneration changed from ${issued} to ${wanted}`;
  return retired?.includes(leafFingerprint(leaf)) === true ? 'rotation was requested' : undefined;
}

function signersOf(
  { current, next }: AuthorityState,
  now: Date,
): { signer: Pair | undefined; issuers: X509Certificate[] } {
  const own = readableCertificates(current.certificate);
  const isAlive = own[0] !== undefined && own[0].validToDate > now;
  const coming = readableCertificates(next?.pair.certificate ?? '');
  const signer = isAlive && canIssue(current) ? current : next?.pair;
  return { signer, issuers: [...own, ...coming] };
}

/**
 * The job cannot check when kubelets deliver Secrets to clients, so it waits for a grace period.
 */
function afterGrace({ observed, clientGraceMs }: PlanInput): Pick<Step, 'notBefore'> {
  const written = ROLES.map((role) => observed.leaves[role]?.writtenAt?.getTime() ?? 0);
  return { notBefore: new Date(Math.max(...written) + clientGraceMs) };
}
