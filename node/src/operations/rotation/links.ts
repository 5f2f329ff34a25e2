// Many clients read ca.crt only at startup. The previous CA therefore signs a link to the new one,
// and members present the links after their server certificate.
import type { X509Certificate } from 'node:crypto';
import type { Pair } from '../../foundation/pki/index.ts';
import { endMs, hasSigned, pathOf } from '../../foundation/platform/x509/path.ts';
import { hasCa, readableCertificates } from './certificates.ts';
import { canIssue, chainsTo } from './checks.ts';
import type { Offer } from './issuers/offer.ts';
import type { Action, PlanInput } from './step.ts';

/**
 * Each link adds 450 bytes and a signature check to a handshake, and Java accepts only five
 * intermediate certificates.
 */
const MAX_LINKS = 4;
const EXPIRY_MARGIN_MS = 3_600_000;
const NO_PAIR: Pair = { certificate: '', key: '' };

const isLasting = (certificate: X509Certificate, now: Date): boolean =>
  endMs(certificate) - now.getTime() > EXPIRY_MARGIN_MS;

/** The links from one of `cas` back to the earlier CAs, newest first. */
export function linksFrom(
  { observed, now }: PlanInput,
  cas: readonly X509Certificate[],
): X509Certificate[] {
  const known = [observed.caCopy.links, observed.leaves.server?.links]
    .flatMap(readableCertificates)
    .filter((link) => isLasting(link, now));
  const chain: X509Certificate[] = [];
  let next = known.find((link) => hasCa(cas, link));
  while (next !== undefined && chain.push(next) < MAX_LINKS)
    next = known.find((link) => !hasCa(chain, link) && hasSigned(link, chain.at(-1)!));
  return chain;
}

/**
 * Keeps a copy of the key that signed the server certificate, and of no other. cert-manager
 * replaces the original before the new CA is known.
 */
export function planCaCopy({ observed }: PlanInput): Action | undefined {
  const { caCopy, authority, leaves } = observed;
  const server = leaves.server?.pair;
  if (!server?.certificate) return undefined;
  const isSigner = (ca: Pair | undefined) =>
    ca !== undefined && canIssue(ca) && chainsTo(server, readableCertificates(ca.certificate));
  const pair = [authority?.current, caCopy.pair].find(isSigner) ?? NO_PAIR;
  const isSame = pair.certificate === caCopy.pair.certificate && pair.key === caCopy.pair.key;
  return isSame ? undefined : { kind: 'copy-ca', pair };
}

export function planLink(input: PlanInput, offer: Offer): Action | undefined {
  const signer = input.observed.caCopy.pair;
  const [previous] = readableCertificates(signer.certificate);
  const [ca] = offer.server.cas;
  if (!previous || !ca?.ca || hasCa([previous], ca) || !canIssue(signer)) return undefined;
  if (![previous, ca].every((one) => isLasting(one, input.now))) return undefined;
  const [link] = linksFrom(input, [ca]);
  if (link !== undefined && hasSigned(previous, link)) return undefined;
  return { kind: 'link-ca', signer, ca, earlier: linksFrom(input, [previous]) };
}

/**
 * Whether a client that has loaded only the CAs from before the rotation accepts the new server
 * certificate.
 */
export function keepsOldClients(input: PlanInput, offer: Offer): boolean {
  const { cas } = offer.server;
  const links = linksFrom(input, cas);
  // With tls.pinIssuer, clients also have the root above the old and the new CA.
  const path = pathOf(cas, [...cas, ...offer.client.alsoTrusted]);
  return input.observed.trust.signers.every(
    ({ ca, role, stage }) =>
      role !== 'server' ||
      stage !== 'active' ||
      hasCa(path, ca) ||
      path.some((above) => hasSigned(above, ca)) ||
      links.some((link) => hasSigned(ca, link)),
  );
}
