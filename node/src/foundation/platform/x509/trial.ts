// Tries a certificate in a TLS handshake with itself, in memory. Node.js has no other way to ask
// OpenSSL about a chain, or about a key that it cannot sign with.
import { duplexPair } from 'node:stream';
import tls from 'node:tls';
import { messageOf } from '../../base/thrown.ts';
import type { Role } from './certificate.ts';
import { createTlsContext, isTrustedClient, verifyServerLikeGo } from './trust.ts';

/** In PEM. */
export interface Credentials {
  readonly cert: string;
  readonly key: string;
  readonly ca: string;
}

/** Missing from the type declarations. */
interface Verifying {
  readonly _handle?: { verifyError(): Error | null } | null;
}

/**
 * Why a member or client that trusts `ca` would reject the certificate in one of the roles, or
 * undefined if it would not. Names are not checked.
 */
export async function handshakeProblem(
  credentials: Credentials,
  roles: readonly Role[],
  nowMs: number,
): Promise<string | undefined> {
  try {
    const rejections = await handshake(createTlsContext(credentials), nowMs);
    const role = roles.find((one) => rejections[one] !== undefined);
    return role && `is rejected as a TLS ${role} (${rejections[role]})`;
  } catch (error) {
    const message = messageOf(error);
    return `cannot be used for TLS (${/ routines:[^:]*:([^:]+)/.exec(message)?.[1] ?? message})`;
  }
}

async function handshake(
  secureContext: tls.SecureContext,
  nowMs: number,
): Promise<Record<Role, string | undefined>> {
  const [serverEnd, clientEnd] = duplexPair();
  const options = { secureContext, rejectUnauthorized: false };
  const server = new tls.TLSSocket(serverEnd, { ...options, isServer: true, requestCert: true });
  const client = tls.connect({
    ...options,
    socket: clientEnd,
    checkServerIdentity: () => undefined,
  });
  verifyServerLikeGo(client, secureContext, nowMs);
  try {
    await new Promise((resolve, reject) => {
      for (const socket of [server, client]) {
        socket.on('error', reject).on('_tlsError', reject);
        socket.once('close', () => reject(new Error('the connection was closed')));
      }
      Promise.all([secured(server), secured(client)]).then(resolve, reject);
    });
    const isTrusted = isTrustedClient(server.getPeerX509Certificate(), secureContext, nowMs);
    return { server: chainErrorOn(client), client: isTrusted ? undefined : chainErrorOn(server) };
  } finally {
    client.destroy();
    server.destroy();
  }
}

const secured = (socket: tls.TLSSocket): Promise<void> =>
  new Promise((resolve) => socket.once('secure', resolve));

function chainErrorOn(socket: tls.TLSSocket): string | undefined {
  const { _handle: handle } = socket as Verifying;
  return handle ? handle.verifyError()?.message.split(';')[0] : 'the connection was closed';
}
