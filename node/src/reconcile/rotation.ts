// Brings the Secrets that members and clients mount to what the issuer offers. Whatever the issuer, a
// new CA takes three steps:
//
//   1 trust both  add the new CA to every ca.crt         gate: members trust it, clients had time
//   2 reissue     write the certificates that it signed  gate: members present them, clients had time
//   3 remove old  remove the old CA, and retire it
import type { X509Certificate } from 'node:crypto';
import { bundleOf, fingerprintOf } from '../pki/index.ts';
import { CA_ORGANIZATION } from './authority-state.ts';
import {
  caName,
  hasCa,
  idOf,
  leafCertificate,
  leafFingerprint,
  newestCopies,
  readableCertificates,
} from './certificates.ts';
import { chainsTo, keyMatches } from './checks.ts';
import type { Gate } from './gates.ts';
import type { Offer } from './issuers/offer.ts';
import { ROLES, policyConfigMap, type Role } from './names.ts';
import { REINSTATE } from './objects.ts';
import type { Action, Observed, PlanInput, Step } from './step.ts';
import { areActive, isRetired, marksOf, signerOf, type Signer, type Trust } from './trust.ts';

/** The roles whose certificates meet in a handshake. Peers can have a CA that clients do not. */
const sidesOf = (role: Role): readonly Role[] => (role === 'peer' ? [role] : ['server', 'client']);

interface Rotation extends PlanInput {
  readonly offer: Offer;
  /** With the offered CAs. */
  readonly trust: Trust;
  /** Whether members use the certificates, and so must confirm each step. */
  readonly isInUse: boolean;
}

/** Returns undefined if the Secrets contain exactly what the issuer offers. */
export function planRotation(input: PlanInput, offer: Offer, isInUse: boolean): Step | undefined {
  const { observed } = input;
  const retired = ROLES.flatMap((role) => offer[role].cas).filter((ca) =>
    isRetired(observed.trust, ca),
  );
  if (retired.length > 0) return { action: planRetired(input, retired) };
  const added = newSigners(input, offer, isInUse);
  const trust = { ...observed.trust, signers: [...observed.trust.signers, ...added] };
  // The first policy is written after the Secrets, and records their CAs.
  if (added.length > 0 && observed.policy !== undefined) {
    const isRotation = added.some(({ stage }) => stage === 'pending');
    return { action: recorded(isRotation ? 'begin-rotation' : 'record-ca', trust, added) };
  }
  const rotation = { ...input, offer, trust, isInUse };
  for (const role of ROLES) {
    const step = planSecret(rotation, role);
    if (step !== undefined) return step;
  }
  return planActivation(rotation) ?? planRemoval(rotation);
}

function newSigners({ kit, observed, now }: PlanInput, offer: Offer, isInUse: boolean): Signer[] {
  const { trust } = observed;
  const { issuer, caGeneration: generation } = kit.tls;
  const hasOthers = trust.signers.some(({ ca }) => ca.validToDate > now);
  const stage = isInUse && hasOthers ? 'pending' : 'active';
  return ROLES.flatMap((role) =>
    offer[role].cas
      .filter((ca) => signerOf(trust, ca, role) === undefined)
      .map((ca): Signer => ({ ca, role, stage, issuer, generation })),
  );
}

function planSecret(rotation: Rotation, role: Role): Step | undefined {
  const { observed, offer, trust, now } = rotation;
  const leaf = observed.leaves[role];
  const trusted = trustedCas(rotation, role);
  const bundle = bundleOf(trusted);
  const { renewal } = offer[role];
  const pair = leaf && keyMatches(leaf.pair) && chainsTo(leaf.pair, trusted) && leaf.pair;
  if (renewal !== undefined) {
    const { reason } = renewal;
    const action = { kind: 'write-leaf', role, reason, leaf: renewal.leaf, bundle } as const;
    const hasExpired = pair && (leafCertificate(leaf)?.validToDate ?? now) < now;
    if (hasExpired || areActive(trust, renewal.cas, role)) return { action };
    // Clients need a complete Secret, so it is written as soon as the members accept it.
    if (role === 'client' && !pair) return { gate: trustGate(observed), action };
  }
  // Members keep the certificate that they have loaded if the Secret has none.
  const kept = pair || { certificate: '', key: '' };
  const isRight = leaf?.bundle === bundle && leaf.pair.certificate === kept.certificate;
  if (isRight && leaf.issuedBy === undefined) return undefined;
  return { action: { kind: 'write-bundle', role, pair: kept, bundle } };
}

/** What the role's ca.crt contains when no rotation is under way. */
function finalCas({ offer, observed, trust }: Rotation, role: Role): X509Certificate[] {
  const own = role === 'peer' ? [] : readableCertificates(observed.trustBundle);
  const cas = sidesOf(role).flatMap((side) => offer[side].cas);
  return [...cas, ...offer[role].alsoTrusted, ...own].filter((ca) => !isRetired(trust, ca));
}

function trustedCas(rotation: Rotation, role: Role): X509Certificate[] {
  const signers = rotation.trust.signers.filter((one) =>
    one.stage === 'active'
      ? sidesOf(role).includes(one.role)
      : one.stage === 'pending' && one.role === role,
  );
  const cas = [...signers.map(({ ca }) => ca), ...finalCas(rotation, role)];
  return newestCopies(cas, rotation.now);
}

function planActivation(rotation: Rotation): Step | undefined {
  const { observed, offer, trust, isInUse } = rotation;
  const ready = trust.signers.filter(
    ({ ca, role, stage }) => stage === 'pending' && hasCa(offer[role].cas, ca),
  );
  if (ready.length === 0) return undefined;
  const signers = trust.signers.map((one): Signer => {
    return ready.includes(one) ? { ...one, stage: 'active' } : one;
  });
  const wait = isInUse && { gate: trustGate(observed), notBefore: afterGrace(rotation) };
  return { ...wait, action: recorded('activate-ca', { ...trust, signers }, ready) };
}

function planRemoval(rotation: Rotation): Step | undefined {
  const { observed, trust, isInUse } = rotation;
  const old = trust.signers.filter(
    ({ ca, role, stage }) =>
      stage !== 'removed' && !sidesOf(role).some((side) => hasCa(finalCas(rotation, side), ca)),
  );
  if (old.length === 0) return undefined;
  const kept = trust.signers.filter((one) => !old.includes(one));
  const stillTrusted = ROLES.flatMap((role) => finalCas(rotation, role));
  // A CA of the user that was withdrawn before it signed anything can be offered again.
  const removed = old
    .filter(({ ca, stage }) => stage === 'active' || ca.subject.includes(CA_ORGANIZATION))
    .filter(({ ca }) => !hasCa(stillTrusted, ca))
    .map((one): Signer => ({ ...one, stage: 'removed' }));
  const gate = loadedGate(observed, 'every member presents certificates from the new CA');
  const showsCertificates = observed.policy?.accept !== 'server';
  const wait = isInUse && { gate, ...(showsCertificates && { notBefore: afterGrace(rotation) }) };
  const after = { ...trust, signers: [...kept, ...removed] };
  return { ...wait, action: recorded('end-rotation', after, old) };
}

/** Only an annotation reinstates a CA. A setting would apply again in a rollback. */
function planRetired({ kit, observed }: PlanInput, cas: readonly X509Certificate[]): Action {
  const { trust, reinstated } = observed;
  const names = namesOf(cas);
  const [id = ''] = cas.map((ca) => idOf(ca).slice(0, 8));
  if (reinstated !== id)
    return {
      kind: 'fail',
      message:
        `the issuer signs with CA ${names}, which was retired; members keep their current certificates. Switch to another CA. ` +
        `If its key is safe and you want to use it again, run "kubectl -n ${kit.namespace} annotate --overwrite configmap ${policyConfigMap(kit)} ${REINSTATE}=${id}"`,
    };
  const marks = cas.flatMap(marksOf);
  return {
    kind: 'reinstate',
    cas: names,
    trust: {
      serial: trust.serial + 1,
      signers: trust.signers.filter(({ ca }) => !hasCa(cas, ca)),
      retiredCas: trust.retiredCas.filter((mark) => !marks.includes(mark)),
      reinstatements: trust.reinstatements + 1,
    },
  };
}

function recorded(
  kind: Extract<Action, { trust: Trust }>['kind'],
  trust: Trust,
  changed: readonly Signer[],
): Action {
  const cas = namesOf(changed.map(({ ca }) => ca));
  return { kind, trust: { ...trust, serial: trust.serial + 1 }, cas };
}

const namesOf = (cas: readonly X509Certificate[]): string =>
  [...new Set(cas.map(caName))].join(' and ');

function trustGate({ leaves }: Observed): Gate {
  const trustOf = (role: Role) => readableCertificates(leaves[role]?.bundle).map(fingerprintOf);
  return {
    title: 'every member trusts the old CA and the new one',
    trusts: { server: trustOf('server'), peer: trustOf('peer') },
    onlyRunning: [leaves.server, leaves.peer].some((leaf) => leafCertificate(leaf) === undefined),
  };
}

/** Requires the members to have loaded the current Secrets. */
export function loadedGate(observed: Observed, title: string): Gate {
  const { server, peer } = observed.leaves;
  const leaves = { server: leafFingerprint(server), peer: leafFingerprint(peer) };
  return { ...trustGate(observed), title, leaves };
}

/** The reconciler cannot check when kubelets deliver Secrets to clients, so it waits for a grace period. */
function afterGrace({ observed, clientGraceMs }: PlanInput): Date {
  const written = ROLES.map((role) => observed.leaves[role]?.writtenAt?.getTime() ?? 0);
  return new Date(Math.max(...written) + clientGraceMs);
}
