// The built-in CA. A CA in the last third of its lifetime is replaced, because renewing it would
// keep the same key forever.
import { isDue, reasonToIssue, type Pair } from '../../../foundation/pki/index.ts';
import type { AuthorityState } from '../authority-state.ts';
import { readableCertificates } from '../certificates.ts';
import { canIssue } from '../checks.ts';
import { ROLES, byRole, wantedLeaves } from '../names.ts';
import type { Action, PlanInput } from '../step.ts';
import { areActive, isRetired, signerOf } from '../trust.ts';
import { reasonToReissue, type Offer } from './offer.ts';

const AGED = 'the CA is in the last third of its lifetime';
const RAISED = 'tls.caGeneration changed';

const casOf = (pair: Pair | undefined) => readableCertificates(pair?.certificate).slice(0, 1);

/** Returns an action if the CA Secret must change first. */
export function builtInOffer(input: PlanInput): Offer | Action {
  const { kit, observed, now } = input;
  const { authority, trust } = observed;
  const cas = [...casOf(authority?.current), ...casOf(authority?.next?.pair)];
  if (authority === undefined || cas.some((ca) => isRetired(trust, ca))) return replaceLost(input);
  const { current, next } = authority;
  if (next !== undefined && !canIssue(next.pair))
    return createNext(input, current, 'the key of the next CA is corrupt');
  if (casOf(next?.pair).some((ca) => ca.validToDate <= now))
    return createNext(input, current, 'the next CA expired before the rotation completed');
  if (next === undefined) {
    const reason = reasonToRotate(input, authority);
    if (reason !== undefined) return createNext(input, current, reason);
  } else if (ROLES.every((role) => areActive(trust, casOf(next.pair), role)))
    return { kind: 'switch-authority' };
  const target = next?.pair ?? current;
  const isAlive = canIssue(current) && casOf(current).every((ca) => ca.validToDate > now);
  return byRole((role) => {
    // Certificates are renewed even while a rotation waits for a member.
    const signer = isAlive && areActive(trust, casOf(current), role) ? current : target;
    const reason =
      reasonToIssue(observed.leaves[role]?.pair, cas, wantedLeaves(kit)[role], now) ??
      reasonToReissue(input, role);
    const renewal =
      reason === undefined ? undefined : { reason, leaf: { signer }, cas: casOf(signer) };
    return { cas: casOf(target), alsoTrusted: [], renewal };
  });
}

function replaceLost(input: PlanInput): Action {
  const trusted = input.observed.trust.signers.find(({ stage }) => stage !== 'removed');
  if (trusted === undefined)
    return { kind: 'create-authority', generation: input.kit.tls.caGeneration };
  const current = { certificate: trusted.ca.toString(), key: '' };
  return createNext(input, current, 'the key of the trusted CA is not available');
}

/**
 * Whether the operator wants a trusted CA replaced, by this configuration or in a rotation under
 * way.
 */
function isRequested({ kit: { tls }, observed }: PlanInput): boolean {
  const signers = observed.trust.signers.filter(({ stage }) => stage !== 'removed');
  const oldest = Math.min(...signers.map(({ generation }) => generation));
  return (
    tls.caGeneration > Math.max(oldest, observed.usedCaGeneration) ||
    signers.some(({ issuer, generation }) => issuer !== 'self' || generation > oldest)
  );
}

function createNext(input: PlanInput, current: Pair, reason: string): Action {
  const { kit, observed } = input;
  const { authority, trust } = observed;
  const numbers = trust.signers.map(({ ca }) => Number(/ CA (\d+)$/m.exec(ca.subject)?.[1] ?? 0));
  return {
    kind: 'create-next-authority',
    current,
    number: Math.max(authority?.number ?? 1, ...numbers),
    generation: Math.max(kit.tls.caGeneration, authority?.generation ?? observed.usedCaGeneration),
    isAutomatic: reason === AGED || !(reason.startsWith(RAISED) || isRequested(input)),
    reason,
  };
}

function reasonToRotate(
  { kit, observed: { trust }, now }: PlanInput,
  { current, generation }: AuthorityState,
): string | undefined {
  const [ca] = casOf(current);
  if (ca === undefined || !canIssue(current))
    return 'the CA key is missing, corrupt or of an unsupported type';
  if ((signerOf(trust, ca)?.issuer ?? 'self') !== 'self') return 'tls.issuer changed to self';
  // CAs are compared by key, because cert-manager renames the CA if its Certificate is deleted only
  // after the reconciler has run.
  const isKnown = trust.signers.some((one) => one.ca.publicKey.equals(ca.publicKey));
  if (!isKnown && trust.signers.length > 0)
    return 'the certificates in use were issued by a CA that is not in the CA Secret';
  if (kit.tls.caGeneration > generation)
    return `${RAISED} from ${generation} to ${kit.tls.caGeneration}`;
  return isDue(ca, now) ? AGED : undefined;
}
