// TLS contexts and sockets that trust what etcd trusts: every certificate in a CA file is a trust
// anchor, and a chain that OpenSSL rejects is accepted if it is valid by Go's rules.
import { X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import tls from 'node:tls';
import { privateKeyOf } from '../crypto/pem-keys.ts';
import { hasValidChain } from './chain.ts';
import { presentedWith } from './path.ts';

export const PEM_CERTIFICATE = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g;

export type ContextOptions = tls.SecureContextOptions & { key?: string | Buffer | undefined };

/** The CA certificates of each context, parsed when first needed. */
const anchorsOf = new WeakMap<tls.SecureContext, () => readonly X509Certificate[]>();

/**
 * `tls.createSecureContext`, with every certificate in `ca` as a trust anchor, self-signed or not,
 * and a key under any label.
 */
export function createTlsContext({ key, ...others }: ContextOptions): tls.SecureContext {
  const pkcs8 = key && privateKeyOf(key).export({ type: 'pkcs8', format: 'pem' });
  const options = { ...others, key: pkcs8 };
  const { ca } = options;
  // The flag would make Node copy its store of public CAs, which are all self-signed.
  if (ca === undefined) return tls.createSecureContext(options);
  const context = tls.createSecureContext({ ...options, allowPartialTrustChain: true });
  let anchors: X509Certificate[] | undefined;
  anchorsOf.set(context, () => (anchors ??= certificatesIn([ca].flat().join('\n'))));
  return context;
}

/** Node's CAs and those of the operating system, which Go trusts when it is given no CA file. */
export function machineCas(): string[] {
  return [...new Set([...tls.getCACertificates('default'), ...tls.getCACertificates('system')])];
}

/**
 * The name for SNI, which may be neither an IP address nor end with a dot (RFC 6066, section 3);
 * empty for none.
 */
export function serverNameOf(host: string): string {
  return isIP(host) === 0 ? host.replace(/\.$/, '') : '';
}

/**
 * For a server, after OpenSSL has rejected a client's chain.
 * @param leaf from the socket's first `getPeerX509Certificate` call
 */
export function isTrustedClient(
  leaf: X509Certificate | undefined,
  context: tls.SecureContext,
  nowMs = Date.now(),
): boolean {
  return hasValidChain(presentedWith(leaf), anchorsOf.get(context)?.() ?? [], 'client', nowMs);
}

/**
 * For a client, before the handshake completes. Node has no hook for chain verification: it calls
 * the handle's `verifyError` on the `secure` event, so that result is replaced for a chain that is
 * valid. If Node stops doing so, OpenSSL's rejection stands.
 */
export function verifyServerLikeGo(
  socket: tls.TLSSocket,
  context: tls.SecureContext,
  nowMs?: number,
): void {
  socket.prependOnceListener('secure', () => {
    const { _handle: handle } = socket as { _handle?: { verifyError?: () => Error | null } | null };
    if (!handle?.verifyError?.()) return;
    const anchors = anchorsOf.get(context)?.() ?? [];
    if (hasValidChain(presentedBy(socket), anchors, 'server', nowMs ?? Date.now()))
      handle.verifyError = () => null;
  });
}

/**
 * Not `getPeerX509Certificate`: it takes the certificates out of the connection, and Node still has
 * to check the name.
 */
function presentedBy(socket: tls.TLSSocket): X509Certificate[] {
  const seen = new Set<Partial<tls.DetailedPeerCertificate>>();
  let one: Partial<tls.DetailedPeerCertificate> | undefined = socket.getPeerCertificate(true);
  for (; one !== undefined && !seen.has(one); one = one.issuerCertificate) seen.add(one);
  return [...seen].flatMap(({ raw }) => (raw === undefined ? [] : new X509Certificate(raw)));
}

function certificatesIn(pem: string): X509Certificate[] {
  return (pem.match(PEM_CERTIFICATE) ?? []).flatMap((block) => {
    try {
      return new X509Certificate(block);
    } catch {
      return []; // OpenSSL skips it too
    }
  });
}
