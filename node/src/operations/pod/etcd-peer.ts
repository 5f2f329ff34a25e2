// Detects an etcd at a pod's address. It has none of Binnacle's routes, and may use other TLS
// settings, so the usual queries take it for a pod that is down.
import { once } from 'node:events';
import { connect } from 'node:tls';
import { codeOf } from '../../foundation/base/index.ts';
import { callUrl, textOf, type PeerTls } from '../../store/peer/index.ts';
import { PEER_ROUTES } from '../../foundation/wire/peer-routes.ts';

const TIMEOUT_MS = 1_000;

/**
 * Whether a Raft member listens on the pod's peer port, with or without TLS. An open port alone
 * proves nothing, because the proxy of a service mesh accepts every connection. Never rejects.
 * @param url the peer URL with the scheme http
 */
export async function hasPeerListener(url: string, tls: PeerTls | undefined): Promise<boolean> {
  const found = await Promise.all([servesVersion(url, tls), speaksTls(new URL(url), tls)]);
  return found.includes(true);
}

function servesVersion(url: string, tls: PeerTls | undefined): Promise<boolean> {
  return callUrl(PEER_ROUTES.version, url, { timeoutMs: TIMEOUT_MS }, tls).then(
    (response) => textOf(response).includes('"etcdserver"'),
    () => false,
  );
}

/** Nothing is sent after the handshake, so the certificate need not be trusted. */
async function speaksTls({ hostname, port }: URL, tls: PeerTls | undefined): Promise<boolean> {
  const socket = connect({
    host: hostname,
    port: Number(port),
    lookup: tls?.lookup,
    rejectUnauthorized: false,
  });
  socket.on('error', () => {});
  try {
    await once(socket, 'secureConnect', { signal: AbortSignal.timeout(TIMEOUT_MS) });
    return true;
  } catch (error) {
    // With TLS 1.2, a server that requires a client certificate ends the handshake with an alert.
    return codeOf(error)?.includes('ALERT') === true;
  } finally {
    socket.destroy();
  }
}
