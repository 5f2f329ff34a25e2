// Which certificates a handshake depends on. Whether they are valid is for OpenSSL and chain.ts to
// decide.
import type { X509Certificate } from 'node:crypto';

const MAX_PATH_LENGTH = 10;
const MAX_WARNING_MS = 30 * 86_400_000;

/** "link" in hexadecimal. It marks the cross-certificates that pki/link.ts issues. */
export const LINK_SERIAL_PREFIX = '6C696E6B';

export const isLink = ({ serialNumber }: X509Certificate): boolean =>
  serialNumber.startsWith(LINK_SERIAL_PREFIX);

const verdicts = new WeakMap<X509Certificate, WeakMap<X509Certificate, boolean>>();

/** Remembers its result, because the reconciler checks the same chains at every step. */
export function hasSigned(ca: X509Certificate, certificate: X509Certificate): boolean {
  const known = verdicts.get(certificate) ?? new WeakMap<X509Certificate, boolean>();
  const verdict =
    known.get(ca) ??
    ((certificate.issuer === ca.subject || certificate.checkIssued(ca)) &&
      certificate.verify(ca.publicKey));
  verdicts.set(certificate, known.set(ca, verdict));
  return verdict;
}

/**
 * What a peer sent.
 * @param leaf from the socket's first `getPeerX509Certificate` call
 */
export function presentedWith(leaf: X509Certificate | undefined): X509Certificate[] {
  const presented: X509Certificate[] = [];
  for (let one = leaf; one !== undefined; one = one.issuerCertificate) presented.push(one);
  return presented;
}

/**
 * The first of `presented` and its issuers, up to the last one that is trusted, or all if none is.
 * A trusted copy of a CA takes precedence, and links are not followed.
 */
export function pathOf(
  presented: readonly X509Certificate[],
  trusted: readonly X509Certificate[],
): X509Certificate[] {
  const candidates = [
    ...trusted.toSorted((a, b) => endMs(b) - endMs(a)),
    ...presented.slice(1, MAX_PATH_LENGTH).filter((one) => one.ca && !isLink(one)),
  ];
  const path = presented.slice(0, 1);
  for (const below of path) {
    const isRoot = path.length > 1 && hasSigned(below, below);
    if (isRoot || path.length === MAX_PATH_LENGTH) break;
    const issuer = candidates.find((one) => !path.includes(one, 1) && hasSigned(one, below));
    if (issuer !== undefined) path.push(issuer);
  }
  const last = path.findLastIndex((one) => trusted.includes(one));
  return last < 0 ? path : path.slice(0, last + 1);
}

export const endMs = ({ validTo }: X509Certificate): number => Date.parse(validTo);

export const firstToExpire = (all: readonly X509Certificate[]): X509Certificate | undefined =>
  all.toSorted((a, b) => endMs(a) - endMs(b))[0];

/**
 * Certificates are renewed when a third of their lifetime remains, so this one has missed its
 * renewal.
 */
export function expiresSoon(certificate: X509Certificate, nowMs: number): boolean {
  const lifetimeMs = endMs(certificate) - Date.parse(certificate.validFrom);
  return endMs(certificate) - nowMs < Math.min(lifetimeMs / 6, MAX_WARNING_MS);
}
