// Creates, renews and loads certificate authorities.
import { X509Certificate, type webcrypto } from 'node:crypto';
import { messageOf } from '../base/index.ts';
import { privateKeyOf } from '../platform/crypto/pem-keys.ts';
import type { Pair } from './pem.ts';
import {
  BACKDATE_MS,
  MS_PER_DAY,
  keyPem,
  keysOf,
  loadX509,
  newKeys,
  sign,
  subjectKeyId,
} from './signing.ts';

export interface AuthorityTerms {
  readonly lifetimeDays: number;
  readonly now: Date;
}

/** A CA whose certificate and key were verified to match. */
export interface Authority {
  /** The distinguished name on one line. */
  readonly subject: string;
  readonly certificate: X509Certificate;
  readonly keys: webcrypto.CryptoKeyPair;
}

/**
 * Creates a self-signed CA with a new key. `subject` is a distinguished name such as `CN=binnacle
 * CA, O=Binnacle`.
 */
export async function createAuthority(subject: string, terms: AuthorityTerms): Promise<Pair> {
  const keys = await newKeys();
  return { certificate: await selfSign(subject, keys, terms), key: keyPem(keys.privateKey) };
}

/**
 * Extends the validity with the same key and subject, so existing leaf certificates verify under
 * either version.
 * @returns the PEM certificate
 */
export function renewAuthority(authority: Authority, terms: AuthorityTerms): Promise<string> {
  return selfSign(authority.subject, authority.keys, terms);
}

/** @throws Error if the certificate or key is invalid, or they do not match */
export async function readAuthority(pair: Pair): Promise<Authority> {
  let certificate: X509Certificate;
  try {
    certificate = new X509Certificate(pair.certificate);
  } catch (error) {
    throw new Error(`invalid certificate (${messageOf(error)})`, {
      cause: error,
    });
  }
  let keys: webcrypto.CryptoKeyPair;
  try {
    keys = await keysOf(pair.key);
  } catch (error) {
    throw new Error(`invalid or unsupported key (${messageOf(error)})`, {
      cause: error,
    });
  }
  if (!certificate.checkPrivateKey(privateKeyOf(pair.key)))
    throw new Error('the key does not match the certificate');
  // Node.js prints one attribute per line, but the generator needs a single line.
  return { subject: certificate.subject.split('\n').join(', '), certificate, keys };
}

async function selfSign(
  subject: string,
  keys: webcrypto.CryptoKeyPair,
  { lifetimeDays, now }: AuthorityTerms,
): Promise<string> {
  const x509 = await loadX509();
  const { keyCertSign, cRLSign, digitalSignature } = x509.KeyUsageFlags;
  return sign(
    x509,
    {
      subject,
      issuer: subject,
      notBefore: new Date(now.getTime() - BACKDATE_MS),
      notAfter: new Date(now.getTime() + lifetimeDays * MS_PER_DAY),
      extensions: [
        new x509.BasicConstraintsExtension(true, undefined, true),
        new x509.KeyUsagesExtension(keyCertSign | cRLSign | digitalSignature, true),
        await subjectKeyId(x509, keys.publicKey),
      ],
    },
    keys.publicKey,
    keys.privateKey,
  );
}
