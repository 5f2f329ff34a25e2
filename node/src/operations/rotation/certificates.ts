// Reads and compares certificates. A CA is its name and key, so a renewed copy is the same CA.
import type { X509Certificate } from 'node:crypto';
import { caIdOf, certificatesOf, fingerprintOf, type Pair } from '../../foundation/pki/index.ts';
import { isLink } from '../../foundation/platform/x509/path.ts';
import type { Role } from './names.ts';

/** A TLS Secret. */
export interface StoredLeaf {
  readonly pair: Pair;
  /** ca.crt: the trusted CAs. */
  readonly bundle: string;
  /** The end of tls.crt, which `pair` does not include. See links.ts. */
  readonly links?: string;
  /** When the reconciler last wrote the Secret. */
  readonly writtenAt?: Date;
  /** The highest tls.certificateGeneration that the certificate was issued for. Defaults to 1. */
  readonly generation?: number;
  /** The serial of trust.json when the reconciler last wrote the Secret. */
  readonly serial?: number;
  /** The issuer, as `KIND/NAME`, if cert-manager wrote the Secret. */
  readonly issuedBy?: string;
}

export type Leaves = Readonly<Record<Role, StoredLeaf | undefined>>;

const MAX_CACHED = 256;

/**
 * A waiting job checks the same few certificates every second, and OpenSSL is slow to parse them.
 */
export function cached<Args extends string[], T>(
  compute: (...texts: Args) => T,
): (...texts: Args) => T {
  const results = new Map<string, T>();
  return (...texts) => {
    if (results.size >= MAX_CACHED) results.clear();
    return results.getOrInsertComputed(texts.join('\0'), () => compute(...texts));
  };
}

const parse = cached((pem: string): readonly X509Certificate[] => {
  try {
    return certificatesOf(pem);
  } catch {
    return [];
  }
});

/** The certificates in a PEM text, or none if it is invalid. */
export const readableCertificates = (pem: string | undefined) => parse(pem ?? '');

export const withLinks = (certificate: string, links: string): string =>
  links === '' ? certificate : `${certificate}\n${links}`;

/** The inverse of `withLinks`. */
export function splitLinks(text: string): [certificate: string, links: string] {
  const first = readableCertificates(text).find(isLink);
  const at = first === undefined ? -1 : text.indexOf(`\n${first.toString().trim()}`);
  return at < 0 ? [text, ''] : [text.slice(0, at), text.slice(at + 1)];
}

export const leafCertificate = (leaf: StoredLeaf | undefined): X509Certificate | undefined =>
  readableCertificates(leaf?.pair.certificate)[0];

export function leafFingerprint(leaf: StoredLeaf | undefined): string {
  const certificate = leafCertificate(leaf);
  return certificate === undefined ? '' : fingerprintOf(certificate);
}

export const commonNameOf = (leaf: StoredLeaf | undefined): string =>
  String(leafCertificate(leaf)?.toLegacyObject().subject.CN ?? '');

const ids = new WeakMap<X509Certificate, string>();

export function idOf(ca: X509Certificate): string {
  const id = ids.get(ca) ?? caIdOf(ca);
  ids.set(ca, id);
  return id;
}

export const hasCa = (cas: readonly X509Certificate[], ca: X509Certificate): boolean =>
  cas.some((one) => idOf(one) === idOf(ca));

/** One copy of each CA, in the given order: the one that stays valid for the longest. */
export function newestCopies(cas: readonly X509Certificate[], now: Date): X509Certificate[] {
  const endMs = (ca: X509Certificate) => (ca.validFromDate > now ? 0 : ca.validToDate.getTime());
  const newest = new Map<string, X509Certificate>();
  for (const ca of cas) {
    const other = newest.get(idOf(ca));
    if (other === undefined || endMs(ca) > endMs(other)) newest.set(idOf(ca), ca);
  }
  return [...newest.values()];
}

/** Names a CA in messages. The subject is not enough, because successive CAs often share it. */
export const caName = (ca: X509Certificate): string =>
  `"${ca.subject.split('\n').join(', ')}" (${idOf(ca).slice(0, 8)})`;
