// Decides whether a certificate must be reissued, and why.
import { X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import { messageOf } from '../base/index.ts';
import { privateKeyOf } from '../platform/crypto/pem-keys.ts';
import type { LeafUsage, WantedLeaf } from './leaf.ts';
import type { Pair } from './pem.ts';
import { BACKDATE_MS, MS_PER_DAY } from './signing.ts';

/** Extended key usage OIDs (RFC 5280, 4.2.1.12). */
const USAGE_IDS: Readonly<Record<LeafUsage, string>> = {
  server: '1.3.6.1.5.5.7.3.1',
  client: '1.3.6.1.5.5.7.3.2',
};

/**
 * @param leaf the current pair, or undefined if either part is missing
 * @param authorities the acceptable issuers
 * @returns undefined if the certificate does not need to be reissued
 */
export function reasonToIssue(
  leaf: Pair | undefined,
  authorities: readonly X509Certificate[],
  wanted: WantedLeaf,
  now: Date,
): string | undefined {
  if (leaf === undefined) return 'new';
  try {
    const certificate = new X509Certificate(leaf.certificate);
    if (!certificate.checkPrivateKey(privateKeyOf(leaf.key))) return 'the key did not match';
    const isIssuer = (one: X509Certificate) =>
      certificate.checkIssued(one) && certificate.verify(one.publicKey);
    if (!authorities.some(isIssuer)) return 'the CA changed';
    if (isDue(certificate, now)) return 'renewal';
    if (isNotYetValid(certificate, now)) return 'the old one was not valid yet';
    if (livesLongerThan(certificate, wanted.lifetimeDays)) return 'the lifetime was shortened';
    if (certificate.subject !== `CN=${wanted.commonName}`) return 'the common name changed';
    if (missingNames(certificate, wanted.subjectNames).length > 0) return 'names were added';
    if (missingUsages(certificate, wanted.usages).length > 0) return 'the key usage changed';
    return undefined;
  } catch (error) {
    return `the old one was unreadable: ${messageOf(error)}`;
  }
}

/** Certificates store whole seconds. */
function livesLongerThan({ validFromDate, validToDate }: X509Certificate, days: number): boolean {
  const lifetimeMs = validToDate.getTime() - validFromDate.getTime() - BACKDATE_MS;
  return lifetimeMs > days * MS_PER_DAY + 1_000;
}

/** One day plus a margin, because the renewal job runs daily. */
const MIN_RENEW_BEFORE_MS = 30 * 3_600_000;

/**
 * True in the last third of the lifetime or the last 30 hours, whichever is longer. The 30 hours
 * are capped at three quarters of the lifetime.
 */
export function isDue(certificate: X509Certificate, now: Date): boolean {
  const lo = certificate.validFromDate.getTime() + BACKDATE_MS;
  const hi = certificate.validToDate.getTime();
  const lifetimeMs = hi - lo;
  const renewBeforeMs = Math.max(
    lifetimeMs / 3,
    Math.min(MIN_RENEW_BEFORE_MS, (lifetimeMs * 3) / 4),
  );
  return now.getTime() > hi - renewBeforeMs;
}

/** True if the issuer's clock was ahead. Clients reject a certificate that is not valid yet. */
export function isNotYetValid(certificate: X509Certificate, now: Date): boolean {
  return now < certificate.validFromDate;
}

/** The names, wildcards and addresses that the certificate does not cover. */
export function missingNames(certificate: X509Certificate, names: readonly string[]): string[] {
  const written = certificate.subjectAltName ?? '';
  return names.filter((name) => {
    // checkHost does not accept a wildcard as its argument.
    if (name.startsWith('*.')) return !written.split(', ').includes(`DNS:${name}`);
    const found = isIP(name) === 0 ? certificate.checkHost(name) : certificate.checkIP(name);
    return found === undefined;
  });
}

/** A certificate without the extension allows every usage. */
export function missingUsages(
  certificate: X509Certificate,
  usages: readonly LeafUsage[],
): LeafUsage[] {
  // Node.js calls the extended key usages `keyUsage`, and its type omits undefined.
  const written = certificate.keyUsage as readonly string[] | undefined;
  if (written === undefined) return [];
  return usages.filter((usage) => !written.includes(USAGE_IDS[usage]));
}
