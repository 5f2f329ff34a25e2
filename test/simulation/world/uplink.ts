// A machine's network interface with limited bandwidth. All of its connections share one queue.
// Like TCP, each connection delivers in order, and sends more and more until the queue is full.
import type { Scheduler } from './scheduler.ts';

export interface Bandwidth {
  readonly megabitsPerSecond: number;
  /** How long a packet waits in the queue when that is full. */
  readonly queueMs: number;
}

/** A TLS record. The receiver sees nothing smaller of a large message. */
const SEGMENT_BYTES = 16 * 1024;

interface Transfer {
  leftBytes: number;
  readonly onSegment: (isLast: boolean) => void;
}

interface Connection {
  readonly transfers: Transfer[];
  queuedBytes: number;
  windowBytes: number;
}

export class Uplink {
  private readonly scheduler: Scheduler;
  private readonly bandwidth: Bandwidth;
  private readonly connections = new Map<string, Connection>();
  private busyUntilMs = 0;

  constructor(scheduler: Scheduler, bandwidth: Bandwidth) {
    this.scheduler = scheduler;
    this.bandwidth = bandwidth;
  }

  /** Calls `onSegment` as each part of the message leaves the machine. */
  send(name: string, bytes: number, onSegment: Transfer['onSegment']): void {
    const connection = this.connections.get(name) ?? {
      transfers: [],
      queuedBytes: 0,
      windowBytes: SEGMENT_BYTES,
    };
    this.connections.set(name, connection);
    connection.transfers.push({ leftBytes: bytes, onSegment });
    this.fill(connection);
  }

  private fill(connection: Connection): void {
    const { scheduler, bandwidth } = this;
    while (connection.transfers.length > 0 && connection.queuedBytes < connection.windowBytes) {
      const transfer = connection.transfers[0]!;
      const bytes = Math.min(transfer.leftBytes, SEGMENT_BYTES);
      const isLast = (transfer.leftBytes -= bytes) === 0;
      if (isLast) connection.transfers.shift();
      connection.queuedBytes += bytes;
      this.busyUntilMs =
        Math.max(this.busyUntilMs, scheduler.nowMs) + bytes / (125 * bandwidth.megabitsPerSecond);
      scheduler.after(this.busyUntilMs - scheduler.nowMs, () => {
        connection.queuedBytes -= bytes;
        const isFull = this.busyUntilMs - scheduler.nowMs >= bandwidth.queueMs;
        const grows = !isFull && connection.transfers.length > 0;
        connection.windowBytes = Math.max(
          SEGMENT_BYTES,
          connection.windowBytes + (grows ? bytes : -bytes / 2),
        );
        transfer.onSegment(isLast);
        this.fill(connection);
      });
    }
  }
}
