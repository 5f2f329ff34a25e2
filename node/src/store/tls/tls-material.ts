// Validates a set of certificate files, so that truncated or mismatched ones are never used.
import { constants, X509Certificate } from 'node:crypto';
import * as fs from 'node:fs';
import type { SecureContext } from 'node:tls';
import { messageOf } from '../../foundation/base/index.ts';
import { fingerprintOf } from '../../foundation/pki/index.ts';
import { privateKeyOf } from '../../foundation/platform/crypto/pem-keys.ts';
import { revocationCheck, type RevocationCheck } from './revocation.ts';
import type { TlsSettings } from '../server-flags/index.ts';
import { endMs, pathOf } from '../../foundation/platform/x509/path.ts';
import {
  createTlsContext,
  machineCas,
  PEM_CERTIFICATE,
  type ContextOptions,
} from '../../foundation/platform/x509/trust.ts';

/**
 * The certificate files of one endpoint, named after etcd's flags. Empty or absent means unused.
 */
export interface TlsPaths {
  readonly certFile: string;
  readonly keyFile: string;
  /** --client-cert-file: presented to servers instead of certFile. */
  readonly clientCertFile?: string | undefined;
  readonly clientKeyFile?: string | undefined;
  readonly trustedCaFile?: string | undefined;
  /** --client-crl-file, DER or PEM. */
  readonly crlFile?: string | undefined;
  /** Without a trustedCaFile, trust the system's CAs and not only those bundled with Node.js. */
  readonly trustsMachine?: boolean | undefined;
}

/** File contents by path, in the order of `pathsOf`. */
export type TlsContents = ReadonlyMap<string, Buffer>;

export interface TlsContexts {
  readonly server: SecureContext;
  readonly client: SecureContext;
  /** Checks incoming connections. Undefined without a crlFile. */
  readonly revocationOf: RevocationCheck | undefined;
}

/** Certificates as hex SHA-256 fingerprints. */
export interface TlsSummary {
  readonly leaf: string;
  readonly trust: readonly string[];
  /** The earliest expiry of the leaf and the CAs above it, in ISO 8601. */
  readonly notAfter: string;
}

export function pathsOf(paths: TlsPaths): string[] {
  const all = [
    paths.certFile,
    paths.keyFile,
    paths.clientCertFile,
    paths.clientKeyFile,
    paths.trustedCaFile,
    paths.crlFile,
  ];
  return all.filter(isGiven);
}

/** Changes when a file is written or replaced, or its symlink is swapped (Kubernetes Secrets). */
export async function signatureOf(paths: readonly string[]): Promise<string> {
  const found = await Promise.all(paths.map((path) => fs.promises.stat(path)));
  return found.map(({ dev, ino, size, mtimeMs }) => `${dev}:${ino}:${size}:${mtimeMs}`).join(' ');
}

/**
 * Validates the contents and builds the contexts.
 * @throws Error naming the file and the problem
 */
export function contextsFrom(
  paths: TlsPaths,
  contents: TlsContents,
  settings: TlsSettings,
): TlsContexts {
  const trusted = trustedCasOf(paths, contents);
  const server = readPair(paths.certFile, paths.keyFile, contents, trusted);
  const own = paths.clientCertFile ?? '';
  const client = own === '' ? server : readPair(own, paths.clientKeyFile ?? '', contents, trusted);
  const common = { ...(trusted.length > 0 && { ca: trusted.map(String) }), ...settings };
  const serverContext = contextOf(paths.certFile, {
    ...common,
    ...server,
    honorCipherOrder: true,
    // Go clients do not resume sessions, and issuing a ticket costs as much as verifying a
    // signature. They do not renegotiate either, and Go servers reject it.
    secureOptions: constants.SSL_OP_NO_TICKET | constants.SSL_OP_NO_RENEGOTIATION,
  });
  return {
    server: serverContext,
    client: contextOf(own || paths.certFile, {
      ...(trusted.length === 0 && paths.trustsMachine === true && { ca: machineCas() }),
      ...common,
      ...client,
    }),
    revocationOf: isGiven(paths.crlFile)
      ? revocationCheck(paths.crlFile, contentOf(contents, paths.crlFile))
      : undefined,
  };
}

/**
 * OpenSSL rejects short keys and weak signatures anywhere in the chain without naming the
 * certificate.
 */
function contextOf(certFile: string, options: ContextOptions): SecureContext {
  try {
    return createTlsContext(options);
  } catch (error) {
    const reason = messageOf(error).replace(/^error:.*::/, '');
    const remedy = reason.includes('key too small')
      ? ': the certificate and its CA need RSA keys of at least 2048 bits or EC keys of at least 224 bits'
      : '';
    throw new Error(`${certFile} cannot be used: ${reason}${remedy}`, { cause: error });
  }
}

/** @throws Error if `contents` was not validated by `contextsFrom` */
export function summaryOf(paths: TlsPaths, contents: TlsContents): TlsSummary {
  const presented = parseCertificates(paths.certFile, contentOf(contents, paths.certFile));
  const trusted = trustedCasOf(paths, contents);
  return {
    leaf: fingerprintOf(presented[0]!),
    trust: trusted.map(fingerprintOf),
    notAfter: new Date(Math.min(...pathOf(presented, trusted).map(endMs))).toISOString(),
  };
}

/** @throws Error if the file is invalid */
export function trustedCasOf(
  { trustedCaFile }: TlsPaths,
  contents: TlsContents,
): X509Certificate[] {
  if (!isGiven(trustedCaFile)) return [];
  return parseCertificates(trustedCaFile, contentOf(contents, trustedCaFile));
}

function isGiven(path: string | undefined): path is string {
  return path !== undefined && path !== '';
}

function contentOf(contents: TlsContents, path: string): Buffer {
  const content = contents.get(path);
  if (content === undefined) throw new Error(`no certificate file is configured for "${path}"`);
  return content;
}

function readPair(
  certFile: string,
  keyFile: string,
  contents: TlsContents,
  trusted: readonly X509Certificate[],
): { cert: string; key: Buffer } {
  const key = contentOf(contents, keyFile);
  const chain = parseCertificates(certFile, contentOf(contents, certFile));
  const leaf = chain[0];
  let privateKey;
  try {
    privateKey = privateKeyOf(key);
  } catch (error) {
    throw new Error(`${keyFile} contains no valid private key: ${messageOf(error)}`, {
      cause: error,
    });
  }
  if (leaf?.checkPrivateKey(privateKey) !== true)
    throw new Error(`the key in ${keyFile} does not match the certificate in ${certFile}`);
  if (chain.length === 1) chain.push(...issuersOf(leaf, trusted));
  return { cert: chain.join(''), key };
}

/**
 * The chain from the leaf's issuer to the root. If a file has only the leaf, OpenSSL would
 * otherwise rebuild and verify the chain for every handshake.
 */
function issuersOf(leaf: X509Certificate, trusted: readonly X509Certificate[]): X509Certificate[] {
  const issuers: X509Certificate[] = [];
  let last = leaf;
  while (!last.checkIssued(last)) {
    const issuer = trusted.find((each) => last.checkIssued(each) && last.verify(each.publicKey));
    if (issuer === undefined || issuers.includes(issuer)) break;
    issuers.push(issuer);
    last = issuer;
  }
  return issuers;
}

/** All certificates in a PEM file. A truncated one is an error, not a shorter chain. */
function parseCertificates(path: string, content: Buffer): X509Certificate[] {
  const text = content.toString('latin1');
  const begun = text.split('-----BEGIN CERTIFICATE-----').length - 1;
  const whole = text.match(PEM_CERTIFICATE) ?? [];
  if (begun === 0) throw new Error(`${path} contains no certificate`);
  if (whole.length !== begun) throw new Error(`${path} contains a truncated certificate`);
  return whole.map((pem) => {
    try {
      return new X509Certificate(pem);
    } catch (error) {
      const reason = messageOf(error);
      throw new Error(`${path} contains an invalid certificate: ${reason}`, { cause: error });
    }
  });
}
