// Keeps connections from using up the file descriptors or the memory of the process. All ports
// share one limit. At that limit, a new connection replaces one of the port that has more than its
// share, so a leak cannot lock out peers, probes or other clients.
import type { Socket } from 'node:net';
import type { Logger } from '../../base/logger.ts';
import { resourceShares } from '../../base/resource-shares.ts';
import { memoryLimits } from '../memory/memory-limits.ts';
import { descriptorLimit } from './descriptor-limit.ts';
import { chooseVictims, type Activity, type Candidate } from './victims.ts';

/** For the log, the database, snapshots, threads, DNS and Node.js. An idle member has about 30. */
const RESERVED_DESCRIPTORS = 96;
/** Choosing reads every connection, so this part of them is closed at once. */
const BATCH_PART = 1 / 512;
const WARNING_INTERVAL_MS = 10_000;

/** `metrics` includes probes. */
export type PortKind = 'client' | 'metrics' | 'peer';

export interface Accepted {
  readonly port: PortKind;
  readonly logger: Logger;
  activity(): Activity;
  /** Called just before the socket is destroyed to make room. */
  onEvict?(): void;
}

interface Entry extends Candidate {
  readonly socket: Socket;
  readonly accepted: Accepted;
}

export class ConnectionBudget {
  readonly evictions: Record<PortKind, number> = { client: 0, metrics: 0, peer: 0 };
  /** Oldest first. */
  private readonly ports: Record<PortKind, Set<Entry>> = {
    client: new Set(),
    metrics: new Set(),
    peer: new Set(),
  };
  private readonly limitWith: (plainCount: number) => number;
  private plainCount = 0;
  private outgoing = 0;
  private warnedMs = -Infinity;

  constructor(limitWith: (plainCount: number) => number) {
    this.limitWith = limitWith;
  }

  limit(): number {
    return this.limitWith(this.plainCount);
  }

  /**
   * Call for an open connection that turns out not to use TLS, which is most of a connection's
   * cost.
   */
  markPlain(socket: Socket): void {
    this.plainCount++;
    socket.once('close', () => this.plainCount--);
  }

  get size(): number {
    const { client, metrics, peer } = this.ports;
    return client.size + metrics.size + peer.size + this.outgoing;
  }

  /** Counts a new TCP or Unix socket until it closes. */
  accept(socket: Socket, accepted: Accepted): void {
    this.makeRoom();
    const host = socket.remoteAddress ?? '';
    const entry: Entry = { socket, accepted, host, activity: () => accepted.activity() };
    const entries = this.ports[accepted.port].add(entry);
    socket.once('close', () => entries.delete(entry));
  }

  /** Counts a connection to a peer, which is never closed to make room. */
  dialed(socket: Socket): void {
    this.makeRoom();
    this.outgoing++;
    socket.once('close', () => this.outgoing--);
  }

  private makeRoom(): void {
    const limit = this.limit();
    while (this.size >= limit) {
      const port = this.fullestPort(limit);
      const entries = [...this.ports[port]];
      if (entries.length === 0) return;
      const count = Math.max(Math.ceil(entries.length * BATCH_PART), this.size - limit + 1);
      for (const victim of chooseVictims(entries, count)) this.evict(victim, limit);
    }
  }

  private fullestPort(limit: number): PortKind {
    const { metrics, peer } = this.ports;
    if (metrics.size > Math.min(64, limit / 16)) return 'metrics';
    return peer.size > Math.min(256, limit / 4) ? 'peer' : 'client';
  }

  private evict(entry: Entry, limit: number): void {
    const { port, logger } = entry.accepted;
    this.ports[port].delete(entry);
    this.evictions[port]++;
    if (performance.now() - this.warnedMs >= WARNING_INTERVAL_MS) {
      this.warnedMs = performance.now();
      logger.warn(
        'closing connections because the member is at its connection limit; fix the client that leaks them, or raise the limit on open files or memory',
        { limit, port, 'remote-host': entry.host, activity: entry.activity() },
      );
    }
    entry.accepted.onEvict?.();
    entry.socket.destroy();
  }
}

let memoryLimit: number | undefined;

/** The budget of this process. */
export const connectionBudget = new ConnectionBudget((plainCount) => {
  const descriptors = descriptorLimit();
  memoryLimit ??= resourceShares(memoryLimits()).connections;
  return Math.min(
    memoryLimit + Math.floor(plainCount / 2),
    Math.max(descriptors - RESERVED_DESCRIPTORS, descriptors / 2),
  );
});
