// TLS for accepted sockets. Each handshake uses the latest certificates; established connections
// are unaffected.
import type { X509Certificate } from 'node:crypto';
import type { Socket } from 'node:net';
import { type PeerCertificate, type SecureContext, TLSSocket } from 'node:tls';
import type { Logger } from '../../foundation/base/logger.ts';
import { messageOf } from '../../foundation/base/thrown.ts';
import type { Clock } from '../../foundation/base/world.ts';
import { TlsRefusal } from '../../foundation/platform/tls-refusal.ts';
import { matchesHost, parseNames } from '../../foundation/platform/x509/names.ts';
import { isTrustedClient } from '../../foundation/platform/x509/trust.ts';

export interface TlsOptions {
  /** Called for each new connection, so that reloaded certificates take effect. */
  readonly secureContext: () => SecureContext;
  /**
   * `required` rejects clients without a valid certificate (--client-cert-auth). `optional`
   * verifies a certificate if one is presented. `none` does not request one.
   */
  readonly clientCertificate: 'none' | 'optional' | 'required';
  /**
   * Returns an error message if a certificate in the client's chain has been revoked
   * (--client-crl-file).
   */
  readonly revocationOf?: (shown: X509Certificate) => string | undefined;
  /**
   * --client-cert-allowed-hostname: when not empty, the certificate must be valid for one of these
   * hosts.
   */
  readonly allowedHostnames?: readonly string[];
  /** Called for each client whose certificate was accepted. It may destroy the socket. */
  readonly onVerified?: (socket: TLSSocket, leaf: X509Certificate, remoteAddress: string) => void;
}

export const HANDSHAKE_TIMEOUT_MS = 10_000;

export interface Secured {
  readonly socket: TLSSocket;
  /** The client presented a certificate, and it was verified. */
  readonly isVerified: boolean;
}

// Missing from the type declarations. node:tls's own server calls this after the handshake
// (lib/internal/tls/wrap.js onServerSocketSecure); null means that the chain is valid.
interface VerifyingHandle {
  verifyError?(): (Error & { code?: string }) | null;
  hasPeerCertificate?(): boolean;
}

export class TlsFront {
  private readonly clock: Clock;
  private readonly logger: Logger;
  private readonly pending = new Set<TLSSocket>();

  constructor(clock: Clock, logger: Logger) {
    this.clock = clock;
    this.logger = logger;
  }

  /** Runs the handshake and calls `ready` if the client is accepted. */
  accept(
    raw: Socket,
    remoteAddress: string,
    options: TlsOptions,
    ready: (secured: Secured) => void,
  ): void {
    const secureContext = options.secureContext();
    const socket = new TLSSocket(raw, {
      isServer: true,
      secureContext,
      requestCert: options.clientCertificate !== 'none',
      rejectUnauthorized: options.clientCertificate === 'required',
      ALPNProtocols: ['h2', 'http/1.1'],
    });
    this.pending.add(socket);
    const tlsRejection = options.clientCertificate === 'none' ? undefined : new TlsRefusal(socket);
    const logRejected = (error: string): void =>
      this.logger.warn('rejected connection on client endpoint', {
        'remote-addr': remoteAddress,
        'server-name': '',
        error,
      });
    const reject = (error: string): void => {
      logRejected(error);
      socket.destroy();
    };
    const timer = this.clock.after(HANDSHAKE_TIMEOUT_MS, () => reject('TLS handshake timed out'));
    const settled = (): void => {
      timer.cancel();
      this.pending.delete(socket);
      socket.off('error', onError);
      socket.off('close', onClose);
    };
    const onError = (error: Error): void => {
      settled();
      socket.on('error', () => socket.destroy());
      reject(messageOf(error));
    };
    const onClose = (): void => {
      settled();
      this.logger.debug('client disconnected during the TLS handshake', {
        'remote-addr': remoteAddress,
      });
    };
    // After the handshake, this is the only event that reports TLS errors.
    socket.on('_tlsError', () => socket.destroy());
    socket.on('error', onError);
    socket.on('close', onClose);
    // Use `once`: the event fires again if the client attempts renegotiation, even when that is
    // rejected.
    socket.once('secure', () => {
      settled();
      if (socket.destroyed) return;
      const handle = (socket as TLSSocket & { _handle?: VerifyingHandle })._handle;
      const shown = certificateOf(socket, handle, options);
      const refusal = refusalOf(socket, handle, shown, secureContext, options);
      if (refusal !== undefined) {
        socket.on('error', () => socket.destroy());
        logRejected(refusal.message);
        tlsRejection?.refuse(raw, refusal.code, this.clock);
        return;
      }
      tlsRejection?.forget();
      const isVerified =
        options.clientCertificate !== 'none' && handle?.hasPeerCertificate?.() === true;
      if (shown !== undefined) options.onVerified?.(socket, shown, remoteAddress);
      if (!socket.destroyed) ready({ socket, isVerified });
    });
  }

  closeAll(): void {
    for (const socket of this.pending) socket.destroy();
  }
}

interface Refusal {
  readonly message: string;
  /** The OpenSSL error code, if any. */
  readonly code?: string | undefined;
}

/**
 * Only the first call on a connection returns the whole chain. It is slow, so it is made only when
 * needed.
 */
function certificateOf(
  socket: TLSSocket,
  handle: VerifyingHandle | undefined,
  { clientCertificate, revocationOf, onVerified }: TlsOptions,
): X509Certificate | undefined {
  const isNeeded =
    clientCertificate !== 'none' && (revocationOf ?? onVerified ?? handle?.verifyError?.());
  return isNeeded ? socket.getPeerX509Certificate() : undefined;
}

/** Returns the reason to reject the client, if any. */
function refusalOf(
  socket: TLSSocket,
  handle: VerifyingHandle | undefined,
  shown: X509Certificate | undefined,
  secureContext: SecureContext,
  options: TlsOptions,
): Refusal | undefined {
  if (options.clientCertificate === 'none') return undefined;
  // Fail closed if Node's internal API is missing.
  if (handle?.verifyError === undefined || handle.hasPeerCertificate === undefined)
    return { message: 'tls: cannot verify the client certificate' };
  const isShown = handle.hasPeerCertificate();
  if (!isShown && options.clientCertificate === 'optional') return undefined;
  const error = handle.verifyError();
  if (error && !isTrustedClient(shown, secureContext))
    return { message: `tls: ${messageOf(error)}`, code: error.code };
  if (!isShown) return { message: "tls: client didn't provide a certificate" };
  const revocation = revocationRefusal(shown, options);
  if (revocation !== undefined) return { message: revocation, code: 'CERT_REVOKED' };
  const message = nameRefusal(socket, options);
  return message === undefined ? undefined : { message };
}

function revocationRefusal(
  shown: X509Certificate | undefined,
  { revocationOf }: TlsOptions,
): string | undefined {
  if (revocationOf === undefined) return undefined;
  return shown === undefined ? 'tls: cannot verify the client certificate' : revocationOf(shown);
}

function nameRefusal(socket: TLSSocket, { allowedHostnames = [] }: TlsOptions): string | undefined {
  if (allowedHostnames.length === 0) return undefined;
  const names = parseNames(socket.getPeerCertificate().subjectaltname);
  const isAllowed = allowedHostnames.some((name) => matchesHost(names, name));
  return isAllowed ? undefined : 'client certificate authentication failed';
}

/**
 * The common name of the client's certificate: empty if it has none, and undefined once the socket
 * is closed. Parsing a certificate costs as much as verifying it.
 */
export function commonNameOf(socket: { getPeerCertificate(): object | null }): string | undefined {
  // The declarations omit that a closed socket gives null, and that there is no subject without a
  // certificate.
  const certificate = socket.getPeerCertificate() as Partial<PeerCertificate> | null;
  const subject = certificate?.subject;
  if (subject === undefined) return undefined;
  // Go, and therefore CAs written in Go, use the last of several common names.
  const name = Array.isArray(subject.CN) ? subject.CN.at(-1) : subject.CN;
  return name ?? '';
}
