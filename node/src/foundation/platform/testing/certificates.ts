// A test CA, with one certificate for servers and peers and one for clients.
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { extension, issue, type Issued, type Wanted } from './certificate-issuer.ts';

/** Paths of PEM files. */
export interface CertificateFiles {
  readonly caFile: string;
  readonly serverCertFile: string;
  readonly serverKeyFile: string;
  readonly clientCertFile: string;
  readonly clientKeyFile: string;
}

const USUAL: Wanted = { days: [-1, 30], hasKeyIds: true };
const LOOPBACK = ['dns:localhost', 'ip:127.0.0.1', 'ip:::1'];

/** A certificate with its key, as PEM. */
export interface PemPair {
  readonly certificate: string;
  readonly key: string;
}

/** Issues certificates. */
export class Authority {
  readonly #issued: Issued;

  private constructor(issued: Issued) {
    this.#issued = issued;
  }

  static async create(name: string): Promise<Authority> {
    const extensions = [extension.ca(), extension.keyUsage('keyCertSign', 'cRLSign')];
    return new Authority(await issue({ ...USUAL, name: `CN=${name}`, extensions }));
  }

  get pem(): string {
    return this.#issued.cert;
  }

  /** Issues a certificate for both server and client use. */
  issueServer(
    commonName = 'server',
    names: readonly string[] = LOOPBACK,
    validity: Pick<Wanted, 'days'> = {},
  ): Promise<PemPair> {
    const extensions = [extension.extendedUsage('server', 'client'), extension.names(...names)];
    return this.#issue({ name: `CN=${commonName}`, extensions, ...validity });
  }

  issueClient(commonName = 'client'): Promise<PemPair> {
    return this.#issue({
      name: `CN=${commonName}`,
      extensions: [extension.extendedUsage('client')],
    });
  }

  async #issue(wanted: Wanted): Promise<PemPair> {
    const { cert, key } = await issue({ ...USUAL, ...wanted, issuer: this.#issued });
    return { certificate: cert, key };
  }
}

export const certificateFilesIn = (directory: string): CertificateFiles => ({
  caFile: join(directory, 'ca.crt'),
  serverCertFile: join(directory, 'server.crt'),
  serverKeyFile: join(directory, 'server.key'),
  clientCertFile: join(directory, 'client.crt'),
  clientKeyFile: join(directory, 'client.key'),
});

/**
 * Writes a new CA and its certificates to `directory`. The server certificate is valid for
 * localhost, 127.0.0.1, ::1 and `addresses`.
 */
export async function makeCertificates(
  directory: string,
  authorityName = 'test-ca',
  addresses: readonly string[] = [],
): Promise<CertificateFiles> {
  mkdirSync(directory, { recursive: true });
  const authority = await Authority.create(authorityName);
  const server = await authority.issueServer('server', [
    ...LOOPBACK,
    ...addresses.map((ip) => `ip:${ip}`),
  ]);
  const client = await authority.issueClient();
  const files = certificateFilesIn(directory);
  const write = (path: string, text: string) => writeFileSync(path, text, { mode: 0o600 });
  write(files.caFile, authority.pem);
  write(files.serverCertFile, server.certificate);
  write(files.serverKeyFile, server.key);
  write(files.clientCertFile, client.certificate);
  write(files.clientKeyFile, client.key);
  return files;
}
