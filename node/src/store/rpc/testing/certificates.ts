// The certificates of the TLS tests.
import {
  extension,
  issue,
  type Wanted,
} from '../../../foundation/platform/testing/certificate-issuer.ts';

export interface Pair {
  readonly cert: string;
  readonly key: string;
}

export interface Certificates {
  readonly ca: string;
  readonly server: Pair;
  readonly secondServer: Pair;
  /** Common name `alice`, DNS name `client.test`. */
  readonly client: Pair;
  /** Self-signed, and so untrusted. */
  readonly stranger: Pair;
  /** Expired yesterday. */
  readonly expired: Pair;
}

export async function makeCertificates(): Promise<Certificates> {
  const issuer = await issue({ name: 'CN=ca', extensions: [extension.ca()] });
  const server = { issuer, extensions: [extension.names('ip:127.0.0.1', 'dns:localhost')] };
  const client = { issuer, extensions: [extension.names('dns:client.test')] };
  const pair = (commonName: string, wanted: Wanted): Promise<Pair> =>
    issue({ ...wanted, name: `CN=${commonName}` }).then(({ cert, key }) => ({ cert, key }));
  return {
    ca: issuer.cert,
    server: await pair('server', server),
    secondServer: await pair('second', server),
    client: await pair('alice', client),
    stranger: await pair('stranger', { extensions: [extension.ca()] }),
    expired: await pair('late', { ...client, days: [-2, -1] }),
  };
}
