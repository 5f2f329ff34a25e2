// Issues test certificates with arbitrary properties, including invalid ones.
import { KeyObject, randomBytes, webcrypto } from 'node:crypto';
import 'reflect-metadata';
import * as x509 from '@peculiar/x509';

const DAY_MS = 86_400_000;

export interface Issued {
  readonly name: string;
  readonly keys: webcrypto.CryptoKeyPair;
  readonly cert: string;
  readonly key: string;
}

export interface Wanted {
  /** The distinguished name. */
  readonly name?: string;
  /** Default: self-signed. */
  readonly issuer?: Issued;
  /** Default: a new P-256 key, or an RSA key if `rsaBits` is set. */
  readonly keys?: webcrypto.CryptoKeyPair;
  readonly rsaBits?: number;
  readonly hash?: string;
  /** Validity, in days from now. */
  readonly days?: readonly [from: number, to: number];
  /** OpenSSL uses key identifiers to distinguish CAs with the same name. */
  readonly hasKeyIds?: boolean;
  readonly extensions?: readonly x509.Extension[];
}

export async function issue(wanted: Wanted): Promise<Issued> {
  const { name = 'CN=leaf', issuer, hash = 'SHA-256', days: [from, to] = [-1, 2] } = wanted;
  const keys = wanted.keys ?? (await newKeys(wanted.rsaBits));
  const signingKey = (issuer?.keys ?? keys).privateKey;
  const keyIds = wanted.hasKeyIds
    ? [
        await x509.SubjectKeyIdentifierExtension.create(keys.publicKey),
        await x509.AuthorityKeyIdentifierExtension.create((issuer?.keys ?? keys).publicKey),
      ]
    : [];
  const certificate = await x509.X509CertificateGenerator.create({
    serialNumber: `01${randomBytes(8).toString('hex')}`,
    subject: name,
    issuer: issuer?.name ?? name,
    notBefore: new Date(Date.now() + from * DAY_MS),
    notAfter: new Date(Date.now() + to * DAY_MS),
    publicKey: keys.publicKey,
    signingKey,
    signingAlgorithm: { name: signingKey.algorithm.name, hash },
    extensions: [...(wanted.extensions ?? []), ...keyIds],
  });
  const key = KeyObject.from(keys.privateKey).export({ type: 'pkcs8', format: 'pem' });
  return { name, keys, cert: `${certificate.toString('pem')}\n`, key };
}

/** A long-expired revocation list in DER, the format that etcd reads. */
export async function expiredCrl(issuer: Issued, revoked: Issued): Promise<Buffer> {
  const signingKey = issuer.keys.privateKey;
  const list = await x509.X509CrlGenerator.create({
    issuer: issuer.name,
    thisUpdate: new Date('2020-01-01'),
    nextUpdate: new Date('2020-01-02'),
    entries: [{ serialNumber: new x509.X509Certificate(revoked.cert).serialNumber }],
    signingKey,
    signingAlgorithm: { name: signingKey.algorithm.name, hash: 'SHA-256' },
  });
  return Buffer.from(list.rawData);
}

function newKeys(rsaBits: number | undefined): Promise<webcrypto.CryptoKeyPair> {
  const publicExponent = Uint8Array.of(1, 0, 1);
  const algorithm =
    rsaBits === undefined
      ? { name: 'ECDSA', namedCurve: 'P-256' }
      : { name: 'RSASSA-PKCS1-v1_5', modulusLength: rsaBits, publicExponent, hash: 'SHA-256' };
  return webcrypto.subtle.generateKey(algorithm, true, ['sign', 'verify']);
}

const USAGES = { server: '1.3.6.1.5.5.7.3.1', client: '1.3.6.1.5.5.7.3.2', any: '2.5.29.37.0' };

export const extension = {
  ca: (pathLength?: number) => new x509.BasicConstraintsExtension(true, pathLength, true),
  notCa: () => new x509.BasicConstraintsExtension(false, undefined, true),
  keyUsage: (...usages: (keyof typeof x509.KeyUsageFlags)[]) =>
    new x509.KeyUsagesExtension(
      usages.reduce((all, usage) => all | x509.KeyUsageFlags[usage], 0),
      true,
    ),
  extendedUsage: (...usages: (keyof typeof USAGES)[]) =>
    new x509.ExtendedKeyUsageExtension(usages.map((usage) => USAGES[usage])),
  /** `dns:name` or `ip:address`. */
  names: (...names: string[]) =>
    new x509.SubjectAlternativeNameExtension(
      names.map((name) => ({
        type: name.startsWith('ip:') ? 'ip' : 'dns',
        value: name.replace(/^\w+:/, ''),
      })),
    ),
  raw: (oid: string, isCritical: boolean, hex: string) =>
    new x509.Extension(oid, isCritical, Uint8Array.from(Buffer.from(hex, 'hex'))),
};
