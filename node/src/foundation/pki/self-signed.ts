// --auto-tls and --peer-auto-tls: a self-signed certificate that is generated once and stored in
// the data directory.
import * as fs from 'node:fs';
import { isIP } from 'node:net';
import { resolve } from 'node:path';
import type { JsonGeneralNames } from '@peculiar/x509';
import { assert } from '../base/assert.ts';
import { withoutPort } from '../base/call.ts';
import type { Logger } from '../base/logger.ts';
import type { Pair } from './pem.ts';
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
 * Returns the paths of `cert.pem` and `key.pem`, which are issued unless both exist.
 * @throws Error if the files cannot be written
 */
export async function ensureSelfSigned(
  directory: string,
  options: SelfSignedOptions,
  logger: Logger,
): Promise<{ certFile: string; keyFile: string }> {
  const files = {
    certFile: resolve(directory, 'cert.pem'),
    keyFile: resolve(directory, 'key.pem'),
  };
  if (Object.values(files).every((path) => fs.existsSync(path))) return files;
  assert(options.validityYears > 0, 'a certificate is valid for at least a year');
  const notAfter = new Date(Date.now() + options.validityYears * MS_PER_YEAR);
  const { certificate, key } = await selfSign(options, notAfter);
  fs.mkdirSync(directory, { recursive: true, mode: 0o700 });
  // The certificate appears last and whole, so a start that is interrupted here issues a new pair.
  const pending = `${files.certFile}.tmp`;
  fs.rmSync(files.certFile, { force: true });
  fs.writeFileSync(files.keyFile, key, { mode: 0o600, flush: true });
  fs.writeFileSync(pending, certificate, { mode: 0o644, flush: true });
  fs.renameSync(pending, files.certFile);
  logger.warn('issued a self-signed certificate; to renew it, delete it and restart the member', {
    path: files.certFile,
    'certificate-validity-bound-not-after': notAfter.toISOString(),
  });
  return files;
}

async function selfSign(options: SelfSignedOptions, notAfter: Date): Promise<Pair> {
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
  return { certificate, key: keyPem(privateKey) };
}

function subjectNames(hosts: readonly string[]): JsonGeneralNames {
  const names = new Set(hosts.map(withoutPort).filter((host) => host !== ''));
  return [...names].map((value) => ({ type: isIP(value) === 0 ? 'dns' : 'ip', value }));
}
