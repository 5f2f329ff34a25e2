// Keeps gRPC clients waiting at a port that does not serve yet, such as a standby's.
//
// After each failed connection, grpc-go waits longer, up to two minutes, so it would reach a
// promoted standby only after its leases have expired. A connection that rejects calls would get a
// share of all calls instead. A connection without the server's SETTINGS gets no calls, and counts
// as a success if they arrive in time.
import type { Duplex } from 'node:stream';

/** grpc-go and gRPC's C core give up on a handshake after 20 seconds. */
const PARKED_MS = 10_000;
/** For a client that does not close its end. */
const CLOSE_MS = 1_000;
/** Empty SETTINGS, and a GOAWAY without an error which says that no stream was processed. */
const FAREWELL = Buffer.from('000000040000000000' + '000008070000000000' + '0'.repeat(16), 'hex');

export class ParkedConnections {
  private readonly timers = new Map<Duplex, NodeJS.Timeout>();
  private readonly parkedMs: number;

  constructor(parkedMs: number = PARKED_MS) {
    this.parkedMs = parkedMs;
  }

  /** Takes an HTTP/2 connection to which nothing was written. */
  add(socket: Duplex): void {
    this.timers.set(
      socket,
      setTimeout(() => this.dismiss(socket), this.parkedMs),
    );
    socket.on('error', () => socket.destroy());
    socket.once('end', () => socket.destroy());
    socket.once('close', () => this.forget(socket));
    socket.resume();
  }

  /** Makes all clients connect again. */
  release(): void {
    for (const socket of [...this.timers.keys()]) this.dismiss(socket);
  }

  private dismiss(socket: Duplex): void {
    this.forget(socket);
    socket.end(FAREWELL);
    setTimeout(() => socket.destroy(), CLOSE_MS).unref();
  }

  private forget(socket: Duplex): void {
    clearTimeout(this.timers.get(socket));
    this.timers.delete(socket);
  }
}
