// Admits new connections as plaintext, TLS or either, according to the listener's current settings.
import type { Socket } from 'node:net';
import type { TLSSocket } from 'node:tls';
import type { ClientCosts } from '../../foundation/base/client-costs.ts';
import { FairQueue } from '../../foundation/base/fair-queue.ts';
import { FirstBytes } from '../../foundation/base/first-bytes.ts';
import type { Logger } from '../../foundation/base/logger.ts';
import type { Clock } from '../../foundation/base/world.ts';
import { remoteAddressOf } from './addresses.ts';
import type { PeerInfo } from './h2/connection.ts';
import { HANDSHAKE_TIMEOUT_MS, TlsFront, commonNameOf, type TlsOptions } from './tls.ts';

/** What a listener currently accepts. If both are set, a connection's first byte decides. */
export interface Acceptance {
  readonly plain: boolean;
  /** Undefined disables TLS. */
  readonly tls: TlsOptions | undefined;
}

/** How a connection is secured. `verified` means TLS with a verified client certificate. */
export type Security = 'plain' | 'tls' | 'verified';

export interface Admitted {
  readonly socket: Socket;
  readonly peer: PeerInfo;
  readonly security: Security;
}

/** A handshake blocks the main thread for about a millisecond, and Raft must run in between. */
const HANDSHAKES_PER_ITERATION = 8;

export class Admission {
  private readonly clock: Clock;
  private readonly handshakes = new FairQueue(HANDSHAKES_PER_ITERATION);
  private readonly tls: TlsFront;
  private readonly firstBytes: FirstBytes;

  constructor(clock: Clock, logger: Logger) {
    this.clock = clock;
    this.tls = new TlsFront(clock, logger);
    this.firstBytes = new FirstBytes(clock, HANDSHAKE_TIMEOUT_MS);
  }

  /** Calls `ready` for an accepted client and closes all others. The socket may be paused. */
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
    this.firstBytes.read(raw, (isTls) => {
      if (plain && !isTls) admitPlain();
      else
        this.queueHandshake(raw, remoteAddress, () => this.secure(raw, remoteAddress, tls, ready));
    });
  }

  /** Closes connections that have not been admitted yet. */
  closeAll(): void {
    this.tls.closeAll();
    this.firstBytes.closeAll();
  }

  private queueHandshake(raw: Socket, remoteAddress: string, start: () => void): void {
    raw.on('error', () => raw.destroy());
    // A closed socket stays queued, and is skipped without a delay.
    void this.handshakes.run({ remoteAddress, onCancel: () => () => {} }, async () => {
      if (raw.destroyed) return;
      start();
      await this.clock.yieldNow();
    });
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

/** Parses the certificate's common name lazily, because few calls need it. */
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

/** False if the listener now requires more security than this connection has. */
export function isStillAccepted(security: Security, acceptance: Acceptance): boolean {
  if (acceptance.plain) return true;
  if (security === 'plain') return false;
  return security === 'verified' || acceptance.tls?.clientCertificate !== 'required';
}
