// Checks whether two sides trust each other's certificates, either at a simulated time or with a
// real handshake.
import { X509Certificate } from 'node:crypto';
import { duplexPair } from 'node:stream';
import { connect, createServer } from 'node:tls';
import { certificatesOf, type Pair } from '../../../foundation/pki/index.ts';

export interface Side {
  readonly pair: Pair;
  readonly bundle: string;
}

const parsed = new Map<string, X509Certificate[]>();

const certificates = (pem: string) => parsed.getOrInsertComputed(pem, certificatesOf);

const verdicts = new Map<X509Certificate, Map<X509Certificate, boolean>>();

/** Whether `bundle` validates the certificate at that time. */
export function isTrusted(pem: string, bundle: string, now: Date): boolean {
  const chain = certificates(pem);
  for (const [index, one] of chain.entries()) {
    if (!isValidAt(one, now) || (index > 0 && !hasIssued(one, chain[index - 1]!))) return false;
    if (certificates(bundle).some((ca) => isValidAt(ca, now) && hasIssued(ca, one))) return true;
  }
  return false;
}

function hasIssued(ca: X509Certificate, leaf: X509Certificate): boolean {
  return verdicts
    .getOrInsertComputed(ca, () => new Map())
    .getOrInsertComputed(leaf, () => ca.ca && leaf.checkIssued(ca) && leaf.verify(ca.publicKey));
}

const lives = new Map<X509Certificate, readonly [lo: Date, hi: Date]>();

function isValidAt(certificate: X509Certificate, now: Date): boolean {
  const [from, to] = lives.getOrInsertComputed(certificate, (one) => [
    one.validFromDate,
    one.validToDate,
  ]);
  return from <= now && now <= to;
}

/**
 * Runs a mutual TLS handshake over a pipe. Resolves with undefined, or with either side's error.
 */
export function handshake(server: Side, client: Side, name: string): Promise<string | undefined> {
  const [serverEnd, clientEnd] = duplexPair();
  const settings = ({ pair, bundle }: Side) => ({
    cert: pair.certificate,
    key: pair.key,
    ca: bundle,
  });
  return new Promise((resolve) => {
    const listener = createServer({
      ...settings(server),
      requestCert: true,
      rejectUnauthorized: true,
    });
    const dialed = connect({ ...settings(client), socket: clientEnd, servername: name });
    const end = (problem: string | undefined): void => {
      resolve(problem);
      dialed.destroy();
      serverEnd.destroy();
    };
    listener.on('tlsClientError', (error) => end(`server: ${error.message}`));
    dialed.on('error', (error) => end(`client: ${error.message}`));
    dialed.on('end', () => end('server: hung up'));
    // In TLS 1.3 the client finishes before the server verifies its certificate, so wait for data
    // from the server.
    listener.on('secureConnection', (accepted) => accepted.write('welcome'));
    dialed.on('data', () => end(undefined));
    listener.emit('connection', serverEnd);
  });
}
