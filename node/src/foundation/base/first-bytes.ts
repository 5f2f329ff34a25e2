// Distinguishes TLS from plaintext by peeking at the first byte of a connection.
import type { Clock } from './world.ts';

/**
 * The content type of a TLS handshake record (RFC 8446 section 5.1). No text protocol starts with
 * this byte.
 */
const TLS_HANDSHAKE = 0x16;

/** The subset of net.Socket used here. */
export interface FirstByteSocket {
  on(event: string, listener: (chunk: Uint8Array) => void): unknown;
  off(event: string, listener: (chunk: Uint8Array) => void): unknown;
  pause(): unknown;
  unshift(chunk: Uint8Array): void;
  destroy(): unknown;
}

export class FirstBytes {
  private readonly clock: Clock;
  private readonly timeoutMs: number;
  private readonly pending = new Set<FirstByteSocket>();

  /** @param timeoutMs a connection that sends nothing for this long is closed */
  constructor(clock: Clock, timeoutMs: number) {
    this.clock = clock;
    this.timeoutMs = timeoutMs;
  }

  /**
   * Calls `found` when the first bytes arrive. The socket is then paused with those bytes pushed
   * back, so the next reader sees the whole stream. A socket that ends earlier is destroyed.
   */
  read(socket: FirstByteSocket, found: (isTls: boolean) => void): void {
    this.pending.add(socket);
    const onFailure = (): void => void socket.destroy();
    const timer = this.clock.after(this.timeoutMs, onFailure);
    const finish = (): void => {
      timer.cancel();
      this.pending.delete(socket);
      socket.off('data', onData);
      socket.off('close', finish);
      socket.off('error', onFailure);
      socket.off('end', onFailure);
    };
    const onData = (chunk: Uint8Array): void => {
      finish();
      socket.pause();
      socket.unshift(chunk);
      found(chunk[0] === TLS_HANDSHAKE);
    };
    socket.on('data', onData);
    socket.on('close', finish);
    socket.on('error', onFailure);
    socket.on('end', onFailure);
  }

  /** Closes all pending connections. */
  closeAll(): void {
    for (const socket of [...this.pending]) socket.destroy();
  }
}
