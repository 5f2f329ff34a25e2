// --auto-tls and --peer-auto-tls: a self-signed certificate that is generated once and stored in
// the data directory (SelfCert in etcd client/pkg/transport/listener.go).
import * as fs from 'node:fs';
import { isIP } from 'node:net';
import { join, resolve } from 'node:path';
import type { JsonGeneralNames } from '@peculiar/x509';
import { withoutPort } from '../base/call.ts';
import type { Logger } from '../base/logger.ts';
import { keyPem, loadX509, newKeys, sign } from './signing.ts';

const MS_PER_YEAR = 365 * 24 * 3600 * 1000;

export interface SelfSignedOptions {
  /** `host:port` of each listen URL. */
  readonly hosts: readonly string[];
  /** --self-signed-cert-validity; at least 1. */
  readonly validityYears: number;
  /** Peers also present the certificate as clients. */
  readonly forClients: boolean;
}

/**
 * Creates `cert.pem` and `key.pem` unless both exist.
 * @throws Error if the validity is not positive or the files cannot be written
 */
export async function ensureSelfSigned(
  directory: string,
  options: SelfSignedOptions,
  logger: Logger,
): Promise<{ certFile: string; keyFile: string }> {
  if (options.validityYears <= 0)
    throw new Error('selfSignedCertValidity is invalid,it should be greater than 0');
  const certFile = resolve(join(directory, 'cert.pem'));
  const keyFile = resolve(join(directory, 'key.pem'));
  if (fs.existsSync(certFile) && fs.existsSync(keyFile)) return { certFile, keyFile };
  fs.mkdirSync(directory, { recursive: true, mode: 0o700 });
  const notAfter = new Date(Date.now() + options.validityYears * MS_PER_YEAR);
  logger.warn('creating a self-signed certificate', {
    'certificate-validity-bound-not-after': notAfter.toISOString(),
  });
  const { certificate, key } = await selfSign(options, notAfter);
  fs.writeFileSync(certFile, certificate, { mode: 0o644 });
  logger.info('wrote the self-signed certificate', { path: certFile });
  fs.writeFileSync(keyFile, key, { mode: 0o600 });
  logger.info('wrote the private key of the self-signed certificate', { path: keyFile });
  return { certFile, keyFile };
}

async function selfSign(
  options: SelfSignedOptions,
  notAfter: Date,
): Promise<{ certificate: string; key: string }> {
  const x509 = await loadX509();
  const { publicKey, privateKey } = await newKeys();
  const usages: string[] = [x509.ExtendedKeyUsage.serverAuth];
  if (options.forClients) usages.push(x509.ExtendedKeyUsage.clientAuth);
  const extensions = [
    new x509.BasicConstraintsExtension(true, undefined, true),
    new x509.KeyUsagesExtension(
      x509.KeyUsageFlags.keyEncipherment |
        x509.KeyUsageFlags.digitalSignature |
        x509.KeyUsageFlags.keyCertSign |
        x509.KeyUsageFlags.cRLSign,
      true,
    ),
    new x509.ExtendedKeyUsageExtension(usages),
    new x509.SubjectAlternativeNameExtension(subjectNames(options.hosts)),
  ];
  const fields = { subject: 'O=etcd', issuer: 'O=etcd', notBefore: new Date(), notAfter };
  const certificate = await sign(x509, { ...fields, extensions }, publicKey, privateKey);
  return { certificate, key: await keyPem(x509, privateKey) };
}

function subjectNames(hosts: readonly string[]): JsonGeneralNames {
  const names = new Set(hosts.map(withoutPort).filter((host) => host !== ''));
  return [...names].map((value) => ({ type: isIP(value) === 0 ? 'dns' : 'ip', value }));
}
