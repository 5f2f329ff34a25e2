// Brings the Secrets that members and clients mount to what the issuer offers. Whatever the issuer,
// a new CA takes three steps:
//
//   1. Trust both: add the new CA to every ca.crt. Then wait until the members trust it, and until
//      clients have had time to load it, unless a cross-signed link makes that unnecessary.
//   2. Reissue: write the certificates that the new CA signed. Then wait until the members present
//      them, and until clients have had time to load theirs and have reconnected.
//   3. Remove the old CA, and retire it.
import type { X509Certificate } from 'node:crypto';
import { rotationKindText } from '../kubernetes/index.ts';
import { bundleOf } from '../../foundation/pki/index.ts';
import { hasCa, newestCopies } from './certificates.ts';
import {
  afterGrace,
  finalCas,
  recorded,
  sidesOf,
  trustGate,
  restartNotice,
  type Rotation,
} from './rotation-state.ts';
import { anchorsOf, chainsTo, keyMatches, neededFor } from './checks.ts';
import type { Offer } from './issuers/offer.ts';
import { keepsOldClients, linksFrom, planLink } from './links.ts';
import { ROLES, type Role } from './names.ts';
import { awaitSharedBundle } from './shared-bundle.ts';
import type { PlanInput, Step } from './step.ts';
import { areActive, isRetired, signerOf, type Signer } from './trust.ts';
import { idleMinutesOf, planRemoval, planRetired, planReturn } from './retirement.ts';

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
    const action = recorded(isRotation ? 'begin-rotation' : 'record-ca', trust, added);
    const ending =
      input.kit.tls.mode === 'mutual' ? `; ${rotationKindText(idleMinutesOf(input))}` : '';
    return { action: { ...action, ending } };
  }
  const link = planLink(input, offer);
  if (link !== undefined) return { action: link };
  const rotation = { ...input, offer, trust, isInUse };
  for (const role of ROLES) {
    const step = planReturn(rotation) ?? planSecret(rotation, role);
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
  const linksOf = (cas: readonly X509Certificate[]) =>
    role === 'server' ? bundleOf(linksFrom(rotation, cas)) : '';
  if (renewal !== undefined) {
    const { reason } = renewal;
    const links = linksOf(renewal.cas);
    const action = { kind: 'write-leaf', role, reason, leaf: renewal.leaf, links, bundle } as const;
    const hasExpired = pair && neededFor(leaf).some(({ validToDate }) => validToDate < now);
    if (hasExpired || areActive(trust, renewal.cas, role)) return { action };
    // Clients need a complete Secret, so it is written as soon as the members accept it.
    if (role === 'client' && !pair) return { gate: trustGate(observed), action };
  }
  // Members keep the certificate that they have loaded if the Secret has none.
  const kept = pair || { certificate: '', key: '' };
  const links = linksOf(anchorsOf(kept, trusted));
  const isRight = leaf?.bundle === bundle && leaf.pair.certificate === kept.certificate;
  if (isRight && (leaf.links ?? '') === links && leaf.issuedBy === undefined) return undefined;
  return { action: { kind: 'write-bundle', role, pair: kept, links, bundle } };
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
  const action = recorded('activate-ca', { ...trust, signers }, ready);
  if (!isInUse) return { action };
  const wait = awaitSharedBundle(rotation);
  if (wait !== undefined) return { action: wait };
  const gate = trustGate(observed);
  const isLinked = keepsOldClients(rotation, offer);
  // Not every library finds the link in a chain that also has the user's own intermediates or root.
  if (isLinked && observed.authority !== undefined) return { gate, action };
  const notBefore = afterGrace(rotation);
  return { gate, notBefore, notice: isLinked ? undefined : restartNotice(notBefore), action };
}
