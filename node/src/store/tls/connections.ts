// The certificates of one port's connections. A handshake verifies a certificate only once, so the
// connections of a CA that is no longer trusted are closed here.
import type { X509Certificate } from 'node:crypto';
import { withoutPort, type Clock, type Logger } from '../../foundation/base/index.ts';
import { pathOf, presentedWith } from '../../foundation/platform/x509/path.ts';

/** Time for calls in flight, after the other side was asked to reconnect. */
const CLOSE_DELAY_MS = 3_000;
/** Limits the memory for clients that have disconnected. */
const MAX_DISCONNECTED = 256;

export interface TrackedSocket {
  once(event: 'close', listener: () => void): unknown;
  destroy(): unknown;
}

/** A host that uses a certificate. */
export interface Holder {
  readonly user: string;
  readonly host: string;
  readonly presented: readonly X509Certificate[];
  /** The open connections, with their remote addresses. */
  readonly sockets: Map<TrackedSocket, string>;
  path: readonly X509Certificate[];
  /** The trusted certificates that vouch for it. */
  anchors: readonly X509Certificate[];
  /** When the client last connected, on the monotonic clock. */
  connectedMs: number;
}

export class TlsConnections {
  /** Called with the remote addresses of connections that are about to be closed. */
  onUntrusted: (remoteAddresses: ReadonlySet<string>) => void = () => {};
  onDisconnect: (holder: Holder) => void = () => {};
  private readonly byKey = new Map<string, Holder>();
  private readonly disconnected = new Set<string>();
  private trusted: readonly X509Certificate[] = [];
  private readonly clock: Clock;
  private readonly logger: Logger;

  constructor(clock: Clock, logger: Logger) {
    this.clock = clock;
    this.logger = logger;
  }

  get holders(): Holder[] {
    return [...this.byKey.values()];
  }

  /** Call after a successful handshake. */
  add(socket: TrackedSocket, leaf: X509Certificate, remoteAddress: string): void {
    const presented = presentedWith(leaf);
    const host = withoutPort(remoteAddress);
    const key = [host, ...presented.map((one) => one.fingerprint256)].join();
    const holder: Holder = this.byKey.get(key) ?? {
      user: [leaf.toLegacyObject().subject?.CN ?? ''].flat().at(-1) ?? '',
      host,
      presented,
      sockets: new Map(),
      connectedMs: 0,
      ...this.verify(presented),
    };
    // The CAs may have changed during the handshake.
    if (holder.anchors.length === 0) return void socket.destroy();
    holder.connectedMs = this.clock.monotonicMs();
    holder.sockets.set(socket, remoteAddress);
    this.byKey.set(key, holder);
    this.disconnected.delete(key);
    socket.once('close', () => {
      holder.sockets.delete(socket);
      this.onDisconnect(holder);
      if (holder.sockets.size === 0) this.noteDisconnected(key);
    });
  }

  trust(cas: readonly X509Certificate[]): void {
    this.trusted = cas;
    for (const holder of this.byKey.values()) {
      Object.assign(holder, this.verify(holder.presented));
      const { anchors, sockets, user, host } = holder;
      if (anchors.length > 0 || sockets.size === 0) continue;
      this.onUntrusted(new Set(sockets.values()));
      this.clock.after(CLOSE_DELAY_MS, () => {
        if (holder.anchors.length > 0 || sockets.size === 0) return;
        this.logger.warn('closed connections whose CA is no longer trusted', { user, host });
        for (const socket of sockets.keys()) socket.destroy();
      });
    }
  }

  private verify(presented: readonly X509Certificate[]): Pick<Holder, 'path' | 'anchors'> {
    const path = pathOf(presented, this.trusted);
    const anchors = this.trusted.filter(({ raw }) => path.some((one) => one.raw.equals(raw)));
    return { path, anchors };
  }

  private noteDisconnected(key: string): void {
    const [oldest = ''] = this.disconnected.add(key);
    if (this.disconnected.size <= MAX_DISCONNECTED) return;
    this.disconnected.delete(oldest);
    this.byKey.delete(oldest);
  }
}
