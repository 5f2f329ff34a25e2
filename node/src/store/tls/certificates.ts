// TLS for the client and peer ports, from one of three sources: certificate files that are reloaded
// when they change, self-signed certificates, or a live policy (--tls-dir).
import type { LookupFunction } from 'node:net';
import { join } from 'node:path';
import type { SecureContext } from 'node:tls';
import { peerCommonName, present, type Logger } from '../../foundation/base/index.ts';
import { TlsFiles } from './tls-files.ts';
import { ensureSelfSigned } from '../../foundation/pki/index.ts';
import {
  isSecure,
  isSharedWithPlain,
  parseTlsSettings,
  urlsForClients,
  type ServerConfig,
  type TlsConfig,
} from '../server-flags/index.ts';
import { withScheme } from '../server-flags/tls-policy.ts';
import type { PeerTls } from '../peer/index.ts';
import type { Acceptance, ListenOptions, TlsOptions } from '../rpc/index.ts';
import { LiveTls } from './tls-policy.ts';

export interface Certificates {
  /** Set with --tls-dir, instead of `client` and `peer`. Await its waitUntilReady before use. */
  readonly live: LiveTls | undefined;
  /** Undefined if no URL uses TLS. */
  readonly client: TlsFiles | undefined;
  readonly peer: TlsFiles | undefined;
  /** Resolves peer addresses when DNS is not sufficient. Used only with `live`. */
  readonly lookup?: LookupFunction;
  close(): void;
}

/** @throws Error that names the missing or invalid file */
export async function openCertificates(
  config: ServerConfig,
  logger: Logger,
): Promise<Certificates> {
  if (config.tlsDir !== '') {
    const { kubernetes, tlsDir: directory } = config;
    const madeBy = kubernetes && `Deployment ${kubernetes.statefulSet}-reconciler`;
    const live = new LiveTls({ directory, settings: settingsOf(config), madeBy }, logger);
    return { live, client: undefined, peer: undefined, close: () => live.close() };
  }
  const client = await openSide(config, config.clientTls, 'client', urlsForClients(config), logger);
  const peer = await openSide(config, config.peerTls, 'peer', config.listenPeerUrls, logger);
  return {
    live: undefined,
    client,
    peer,
    close() {
      client?.close();
      peer?.close();
    },
  };
}

async function openSide(
  config: ServerConfig,
  tls: TlsConfig,
  side: 'client' | 'peer',
  urls: readonly string[],
  logger: Logger,
): Promise<TlsFiles | undefined> {
  // Templates set these paths even if the files do not exist. Peers can have https:// URLs anyway.
  if (side === 'client' && !urls.some(isSecure)) {
    if (tls.certFile !== '')
      logger.warn('ignoring the client certificate files, because no client URL uses TLS', {
        'cert-file': tls.certFile,
      });
    return undefined;
  }
  let { certFile, keyFile } = tls;
  if (certFile === '' && tls.auto && urls.some(isSecure)) {
    const hosts = urls.flatMap((url) => URL.parse(url)?.host ?? []);
    const options = {
      hosts,
      validityYears: config.selfSignedCertValidityYears,
      forClients: side === 'peer',
    };
    const made = await ensureSelfSigned(join(config.dataDir, 'fixtures', side), options, logger);
    ({ certFile, keyFile } = made);
  }
  if (certFile === '') return undefined;
  return new TlsFiles(
    {
      ...tls,
      certFile,
      keyFile,
      trustsMachine: side === 'peer' && tls.certFile !== '',
      settings: settingsOf(config),
    },
    logger,
  );
}

const settingsOf = (config: ServerConfig) =>
  parseTlsSettings(config.tlsMinVersion, config.tlsMaxVersion, config.cipherSuites);

/** TLS options for a client URL, based on its scheme or on the current policy. */
export function clientSecurity(
  config: ServerConfig,
  { client: files, live }: Certificates,
  url: string,
): Pick<ListenOptions, 'tls' | 'acceptance'> {
  if (live !== undefined) return { acceptance: () => liveAcceptance(config, live) };
  if (files === undefined || !isSecure(url)) return {};
  const { clientCertAuth, trustedCaFile, crlFile, allowedHostnames } = config.clientTls;
  const tls: TlsOptions = {
    secureContext: () => files.secureContext(),
    clientCertificate: clientCertAuth || trustedCaFile !== '' ? 'required' : 'none',
    allowedHostnames,
    ...(crlFile !== '' && { revocationOf: (shown) => files.revocationOf(shown) }),
  };
  return isSharedWithPlain(config, url) ? { acceptance: () => ({ plain: true, tls }) } : { tls };
}

/**
 * TLS options for a metrics URL, based on its scheme. With --tls-dir, no client certificate is
 * requested.
 */
export function metricsSecurity(
  config: ServerConfig,
  certificates: Certificates,
  url: string,
): Pick<ListenOptions, 'tls' | 'acceptance'> {
  const { live } = certificates;
  if (live === undefined) return clientSecurity(config, certificates, url);
  if (!isSecure(url)) return {};
  return {
    acceptance: () => {
      const files = live.server.current;
      if (files === undefined) return { plain: false, tls: undefined };
      const secureContext = (): SecureContext => files.secureContext();
      return { plain: false, tls: { secureContext, clientCertificate: 'none' } };
    },
  };
}

function liveAcceptance({ clientTls }: ServerConfig, live: LiveTls): Acceptance {
  const accept = live.current?.accept ?? 'plain';
  const files = live.server.current;
  if (accept === 'plain' || files === undefined)
    return { plain: accept === 'plain', tls: undefined };
  const clientCertificate = { both: 'optional', server: 'none', mutual: 'required' } as const;
  return {
    plain: accept === 'both',
    tls: {
      secureContext: () => files.secureContext(),
      clientCertificate: clientCertificate[accept],
      allowedHostnames: clientTls.allowedHostnames,
      onVerified: (socket, leaf, address) => live.connections.server.add(socket, leaf, address),
    },
  };
}

/**
 * TLS options for the peer transport and for calls to peers.
 * @param isNew the member has no data yet, so with --discovery-srv it knows its peers only from DNS
 */
export function peerTlsOf(
  config: ServerConfig,
  certificates: Certificates,
  isNew = false,
): PeerTls | undefined {
  const { live, peer: files } = certificates;
  if (live !== undefined) {
    const { lookup } = certificates;
    return { ...livePeerTls(config, live), ...(lookup && { lookup }) };
  }
  if (files === undefined) return undefined;
  const { peerTls } = config;
  // With --peer-auto-tls nothing can be verified, as in etcd.
  const selfSigned = peerTls.certFile === '';
  // If public CAs are trusted, an attacker who forges a DNS response can hold a valid certificate
  // for the name in it. Peers must therefore present a certificate for the discovery domain itself
  // (etcd: PeerURLsMapAndToken).
  const isNamedByDomain = isNew && config.discoverySrv !== '' && peerTls.trustedCaFile === '';
  return {
    clientOptions: () => ({
      secureContext: files.clientContext(),
      ...(isNamedByDomain && { servername: config.discoverySrv }),
      ...(selfSigned ? { rejectUnauthorized: false } : {}),
    }),
    serverContext: (): SecureContext => files.secureContext(),
    revocationOf: (shown) => files.revocationOf(shown),
    requestClientCertificate: peerTls.clientCertAuth || peerTls.trustedCaFile !== '',
    skipClientSanVerification: peerTls.skipClientSanVerification,
    allowedCommonName: peerTls.allowedCommonNames,
    allowedHostname: peerTls.allowedHostnames,
  };
}

/**
 * Peer TLS is always mutual. Pod addresses change on Kubernetes, so there a peer is identified only
 * by its certificate's common name, unless a flag overrides that.
 */
function livePeerTls({ peerTls, kubernetes }: ServerConfig, live: LiveTls): PeerTls {
  const { allowedCommonNames, allowedHostnames } = peerTls;
  const byFlag = allowedCommonNames.length + allowedHostnames.length > 0;
  const accept = () => live.current?.accept ?? 'plain';
  return {
    clientOptions() {
      const files = live.peer.current;
      // Without certificates the handshake fails, as it should.
      return files === undefined ? {} : { secureContext: files.clientContext() };
    },
    serverContext: () =>
      present(
        live.peer.current,
        'an active TLS policy has its certificates loaded',
      ).secureContext(),
    onVerified(socket, leaf) {
      live.connections.peer.add(socket, leaf, `${socket.remoteAddress}:${socket.remotePort}`);
      // An HTTP agent emits this between two requests, when closing the connection fails none.
      const stop = live.peer.onChange(() =>
        socket.prependOnceListener('free', () => socket.destroy()),
      );
      socket.once('close', stop);
    },
    requestClientCertificate: true,
    skipClientSanVerification: kubernetes !== undefined || peerTls.skipClientSanVerification,
    allowedCommonName:
      kubernetes === undefined || byFlag
        ? allowedCommonNames
        : [peerCommonName(kubernetes.statefulSet)],
    allowedHostname: allowedHostnames,
    accepts() {
      const accepted = accept();
      return accepted === 'plain' || accepted === 'both' ? accepted : 'tls';
    },
    // A peer's known URLs may predate a scheme change that this member has not seen yet.
    dialUrls(urls) {
      const plain = urls.map((url) => withScheme(url, 'http'));
      const secure = urls.map((url) => withScheme(url, 'https'));
      const accepted = accept();
      if (accepted === 'plain') return plain;
      if (accepted !== 'both') return secure;
      return [...new Set([...urls, ...plain, ...secure])];
    },
  };
}
