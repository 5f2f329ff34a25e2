// Which connections may come in: plain, TLS, or either on one port, as the listener says at that moment.
import type { Socket } from 'node:net';
import type { TLSSocket } from 'node:tls';
import type { ClientCosts } from '../base/client-costs.ts';
import { FirstBytes } from '../base/first-bytes.ts';
import type { Logger } from '../base/logger.ts';
import type { Clock } from '../base/world.ts';
import { remoteAddressOf } from './addresses.ts';
import type { PeerInfo } from './h2/connection.ts';
import { HANDSHAKE_LIMITS, TlsFront, commonNameOf, type TlsOptions } from './tls.ts';

/** What a listener takes now. With both, the first byte of a connection decides. */
export interface Acceptance {
  readonly plain: boolean;
  /** Undefined: no TLS. */
  readonly tls: TlsOptions | undefined;
}

/** How a connection came in. `verified`: it showed a certificate that was checked. */
export type Security = 'plain' | 'tls' | 'verified';

export interface Admitted {
  readonly socket: Socket;
  readonly peer: PeerInfo;
  readonly security: Security;
}

export class Admission {
  private readonly tls: TlsFront;
  private readonly firstBytes: FirstBytes;

  constructor(clock: Clock, logger: Logger) {
    this.tls = new TlsFront(clock, logger);
    this.firstBytes = new FirstBytes(clock, HANDSHAKE_LIMITS);
  }

  /** Calls `ready` for a client that may come in; every other one is closed. The socket may be paused. */
  accept(raw: Socket, acceptance: Acceptance, ready: (admitted: Admitted) => void): void {
    const { plain, tls } = acceptance;
    const remoteAddress = remoteAddressOf(raw);
    const admitPlain = (): void =>
      ready({ socket: raw, peer: unnamed(remoteAddress, false), security: 'plain' });
    if (tls === undefined) {
      if (plain) admitPlain();
      else raw.destroy();
      return;
    }
    const secure = (): void => this.secure(raw, remoteAddress, tls, ready);
    if (!plain) secure();
    else this.firstBytes.read(raw, (isTls) => (isTls ? secure() : admitPlain()));
  }

  /** Closes connections that are not in yet. */
  closeAll(): void {
    this.tls.closeAll();
    this.firstBytes.closeAll();
  }

  private secure(
    raw: Socket,
    remoteAddress: string,
    tls: TlsOptions,
    ready: (admitted: Admitted) => void,
  ): void {
    this.tls.accept(raw, remoteAddress, tls, ({ socket, isVerified }) => {
      if (isVerified)
        ready({ socket, peer: new VerifiedPeer(remoteAddress, socket), security: 'verified' });
      else ready({ socket, peer: unnamed(remoteAddress, true), security: 'tls' });
    });
  }
}

const unnamed = (remoteAddress: string, isSecure: boolean): PeerInfo => ({
  remoteAddress,
  certificateCommonName: undefined,
  isSecure,
});

/** Reads the name in the certificate when it is first asked for, which few calls do. */
class VerifiedPeer implements PeerInfo {
  readonly remoteAddress: string;
  readonly isSecure = true;
  private readonly socket: TLSSocket;
  client: ClientCosts | undefined = undefined;
  private commonName: string | undefined = undefined;

  constructor(remoteAddress: string, socket: TLSSocket) {
    this.remoteAddress = remoteAddress;
    this.socket = socket;
  }

  get certificateCommonName(): string | undefined {
    return (this.commonName ??= commonNameOf(this.socket));
  }
}

/** False when a new connection has to be safer than one that came in as `security` is. */
export function isStillWelcome(security: Security, acceptance: Acceptance): boolean {
  if (acceptance.plain) return true;
  if (security === 'plain') return false;
  return security === 'verified' || acceptance.tls?.clientCertificate !== 'required';
}
