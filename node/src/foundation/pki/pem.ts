// PEM encoding of certificates and keys.
import { createHash, X509Certificate } from 'node:crypto';

/** A PEM certificate and its private key. Intermediate certificates may follow the first. */
export interface Pair {
  readonly certificate: string;
  /** PKCS #8. */
  readonly key: string;
}

const PEM_CERTIFICATE = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g;

/**
 * All certificates in a PEM text, in order.
 * @throws Error if there are none, or one is corrupt or truncated
 */
export function certificatesOf(pem: string): X509Certificate[] {
  const begun = pem.split('-----BEGIN CERTIFICATE-----').length - 1;
  const whole = pem.match(PEM_CERTIFICATE) ?? [];
  if (begun === 0) throw new Error('no certificate found');
  if (whole.length !== begun) throw new Error('a certificate is truncated');
  return whole.map((each) => new X509Certificate(each));
}

/** Concatenates certificates in order and without duplicates, for a ca.crt. */
export function bundleOf(certificates: readonly X509Certificate[]): string {
  const texts = certificates.map((certificate) => certificate.toString().trim());
  return [...new Set(texts)].map((text) => `${text}\n`).join('');
}

/** SHA-256 of the DER encoding, in lowercase hex. */
export function fingerprintOf(certificate: X509Certificate): string {
  return certificate.fingerprint256.replaceAll(':', '').toLowerCase();
}

/**
 * SHA-256 of the name and the key, which is how TLS identifies a CA. A renewal does not change it.
 */
export function caIdOf({ subject, publicKey }: X509Certificate): string {
  const key = publicKey.export({ type: 'spki', format: 'der' });
  return createHash('sha256').update(key).update(subject).digest('hex');
}
