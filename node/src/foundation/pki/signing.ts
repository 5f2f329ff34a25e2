// Keys, serial numbers, key identifiers and signatures for the certificates that Binnacle issues.
import { randomBytes, webcrypto, KeyObject, createPublicKey } from 'node:crypto';
import 'reflect-metadata';
import type { Extension, PublicKey, X509CertificateGenerator } from '@peculiar/x509';
import { privateKeyOf } from '../platform/crypto/pem-keys.ts';

/** Loaded on first use, to keep it out of the startup time. */
export type X509 = typeof import('@peculiar/x509');

type CreateParams = Parameters<typeof X509CertificateGenerator.create>[0];

export const MS_PER_DAY = 24 * 3600 * 1000;
/** Certificates are backdated so that clients with a slow clock accept them immediately. */
export const BACKDATE_MS = 3600 * 1000;

const KEY_ALGORITHM = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' };
// Node and the DOM declare the same interface separately.
const CRYPTO = webcrypto as unknown as Crypto;

export function loadX509(): Promise<X509> {
  return import('@peculiar/x509');
}

export function newKeys(): Promise<webcrypto.CryptoKeyPair> {
  return webcrypto.subtle.generateKey(KEY_ALGORITHM, true, ['sign', 'verify']);
}

/**
 * Derives the key pair from a PEM private key.
 * @throws Error unless it is a P-256 key
 */
export async function keysOf(pem: string): Promise<webcrypto.CryptoKeyPair> {
  const key = privateKeyOf(pem);
  const privateKey = key.toCryptoKey(KEY_ALGORITHM, true, ['sign']);
  const publicKey = createPublicKey(key).toCryptoKey(KEY_ALGORITHM, true, ['verify']);
  return { privateKey, publicKey };
}

export const keyPem = (key: webcrypto.CryptoKey): string =>
  KeyObject.from(key).export({ type: 'pkcs8', format: 'pem' }).toString();

/** Returns the signed certificate as PEM. */
export async function sign(
  x509: X509,
  params: Pick<
    CreateParams,
    'serialNumber' | 'subject' | 'issuer' | 'notBefore' | 'notAfter' | 'extensions'
  >,
  publicKey: webcrypto.CryptoKey | PublicKey,
  signingKey: webcrypto.CryptoKey,
): Promise<string> {
  const all = {
    serialNumber: positiveSerial(),
    ...params,
    signingAlgorithm: KEY_ALGORITHM,
    publicKey,
    signingKey,
  };
  const certificate = await x509.X509CertificateGenerator.create(all, CRYPTO);
  return `${certificate.toString('pem')}\n`;
}

/** Lets verifiers distinguish two CAs with the same subject (RFC 5280, section 4.2.1.2). */
export function subjectKeyId(x509: X509, key: webcrypto.CryptoKey): Promise<Extension> {
  return x509.SubjectKeyIdentifierExtension.create(key, false, CRYPTO);
}

/** Identifies the issuer's key (RFC 5280, section 4.2.1.1). */
export function authorityKeyId(x509: X509, key: webcrypto.CryptoKey): Promise<Extension> {
  return x509.AuthorityKeyIdentifierExtension.create(key, false, CRYPTO);
}

/** X.509 requires a positive serial number. */
function positiveSerial(): string {
  const bytes = randomBytes(16);
  bytes[0] = (bytes[0]! & 0x7f) | 0x40;
  return bytes.toString('hex');
}
