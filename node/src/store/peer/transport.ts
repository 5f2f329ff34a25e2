// The direct connections to the other members: the peer port, and one channel for each member.
import { atNextPeriod, formatId, type MemberId, type Timer } from '../../foundation/base/index.ts';
import type { Message } from '../../foundation/wire/gen/raft.ts';
import type { CertificateError } from '../../foundation/wire/member-states.ts';
import { Channel } from './channel.ts';
import { newContext, type TransportContext } from './context.ts';
import { listenForPeers, type PeerListener } from './listener.ts';
import type { OutgoingSnapshot, PeerTransportOptions } from './options.ts';
import { Routes } from './routes.ts';
import type { DirectTransport } from './routing/deps.ts';
import type { Lane } from './routing/packets.ts';

/** Senders that are not members yet get a channel only while there are fewer than this. */
const MAX_CHANNELS = 64;
/** The upkeep interval as a fraction of the link timeout, so that three keepalives fit in it. */
const UPKEEP_SHARE = 0.3;
const RESOLVED = Promise.resolve();

export class PeerTransport implements DirectTransport {
  private readonly context: TransportContext;
  private readonly channels = new Map<MemberId, Channel>();
  private readonly listeners: PeerListener[] = [];
  private readonly routes: Routes;
  private timer: Timer | undefined;
  private hasUnflushed = false;
  private stopped = false;

  constructor(options: PeerTransportOptions) {
    this.context = newContext(options);
    this.routes = new Routes(this.context, (id, urls) => {
      if (urls.length > 0) {
        this.addRemote(id, urls);
        options.handlers.called?.(id, urls);
      }
      return this.channels.get(id);
    });
  }

  /** Listens on each URL; port 0 selects a free port. Returns the URLs with the bound ports. */
  async listen(urls: readonly string[]): Promise<string[]> {
    for (const url of urls)
      this.listeners.push(await listenForPeers(url, this.routes.serve, this.context));
    return this.listeners.map(({ url }) => url);
  }

  /** Messages from one event share one write per connection. */
  transmit(message: Message, lane: Lane): void {
    this.channels.get(message.to)?.transmit(message, lane);
    // The async tracking of process.nextTick costs more than the rest of this method.
    if (!this.hasUnflushed) void RESOLVED.then(this.flush);
    this.hasUnflushed = true;
  }

  readonly flush = (): void => {
    if (!this.hasUnflushed) return;
    this.hasUnflushed = false;
    for (const channel of this.channels.values()) channel.flush();
  };

  /** The outcome is both returned and passed to `handlers.reportSnapshot`. */
  async sendSnapshot(snapshot: OutgoingSnapshot): Promise<boolean> {
    const { clock, handlers } = this.context;
    const { to } = snapshot.message;
    const isSent = await this.channels.get(to)?.snapshots.send(snapshot);
    if (isSent === undefined) await snapshot.database[Symbol.asyncIterator]().return?.();
    clock.soon(() => {
      if (isSent === false) handlers.reportUnreachable(to);
      handlers.reportSnapshot(to, isSent === true);
    });
    return isSent === true;
  }

  cancelStalledSnapshots(id: MemberId): void {
    this.channels.get(id)?.snapshots.cancelIfStalled();
  }

  async hostResponds(id: MemberId): Promise<boolean> {
    return (await this.channels.get(id)?.hostResponds()) === true;
  }

  /** Makes it possible to respond to a member whose addition has not been applied locally. */
  addRemote(id: MemberId, urls: readonly string[]): void {
    if (this.channels.size < MAX_CHANNELS) this.open(id, urls);
  }

  addPeer(id: MemberId, urls: readonly string[]): void {
    if (this.open(id, urls)?.isMember === false) this.updatePeer(id, urls);
  }

  updatePeer(id: MemberId, urls: readonly string[]): void {
    this.context.logger.info('connecting to peer', { 'remote-peer-id': formatId(id), urls });
    this.channels.get(id)?.connect(urls);
  }

  removePeer(id: MemberId): void {
    this.channels.get(id)?.close();
    this.channels.delete(id);
  }

  /**
   * Call after `tls.accepts` or `tls.dialUrls` changes. Streams move to the new URLs, and
   * connections that are no longer acceptable are closed after `graceMs`.
   */
  applyTlsMode(graceMs: number): void {
    for (const channel of this.channels.values()) channel.redial();
    for (const listener of this.listeners) listener.applyTlsMode(graceMs);
  }

  /** Call after the certificates change. No message is lost. */
  renewStreams(): void {
    for (const channel of this.channels.values()) channel.renewStreams();
  }

  /** When the peer became reachable, on the monotonic clock; 0 if it is unreachable or unknown. */
  activeSince(id: MemberId): number {
    return this.channels.get(id)?.activeSinceMs ?? 0;
  }

  hasChannel(id: MemberId): boolean {
    return this.channels.has(id);
  }

  canSend(id: MemberId): boolean {
    return this.channels.get(id)?.canSend === true;
  }

  lacksRouter(id: MemberId): boolean {
    return this.channels.get(id)?.lacksRouter === true;
  }

  /** The URL that each peer's inbound streams use; undefined while they are down. */
  dialedUrls(): Map<MemberId, string | undefined> {
    const members = [...this.channels.values()].filter(({ isMember }) => isMember);
    return new Map(members.map(({ id, dialedUrl }) => [id, dialedUrl]));
  }

  certificateErrors(): CertificateError[] {
    return [...this.channels.values()].flatMap(({ certificateError }) => certificateError ?? []);
  }

  /** Closes all connections, waiting up to `graceMs` for running requests. */
  async stop(graceMs = 1_000): Promise<void> {
    this.stopped = true;
    this.timer?.cancel();
    for (const id of this.channels.keys()) this.removePeer(id);
    this.context.agent.close();
    await Promise.all(this.listeners.map((listener) => listener.close(graceMs)));
  }

  private open(id: MemberId, urls: readonly string[]): Channel | undefined {
    if (this.stopped || id === this.context.memberId) return undefined;
    if (!this.channels.has(id)) this.channels.set(id, new Channel(this.context, id, urls));
    if (this.timer === undefined) this.scheduleUpkeep();
    return this.channels.get(id);
  }

  private scheduleUpkeep(): void {
    const { clock, writeTimeoutMs } = this.context;
    this.timer = atNextPeriod(clock, writeTimeoutMs * UPKEEP_SHARE, () => {
      for (const channel of this.channels.values()) channel.upkeep();
      this.scheduleUpkeep();
    });
  }
}
