// Holds all connections with one other member, and derives from them whether that member is active.
import type { Socket } from 'node:net';
import { formatId, type MemberId } from '../../foundation/base/index.ts';
import { MessageType, type Message } from '../../foundation/wire/gen/raft.ts';
import type { CertificateError } from '../../foundation/wire/member-states.ts';
import { checkClock } from './clock-check.ts';
import { hostResponds } from './connect.ts';
import type { TransportContext } from './context.ts';
import { destinationOf } from './destination.ts';
import { InboundStream } from './inbound-stream.ts';
import { PROBE_INTERVAL_MS } from './limits.ts';
import { OutboundStream } from './outbound-stream.ts';
import { PeerAddress } from './peer-address.ts';
import { PostQueue } from './post-queue.ts';
import { isPacket, type Lane } from './routing/packets.ts';
import { SnapshotSender } from './snapshot-sender.ts';
import { STREAM_KINDS, type StreamKind } from './stream-kind.ts';

export class Channel {
  readonly id: MemberId;
  readonly snapshots: SnapshotSender;
  /** On the monotonic clock; 0 while the peer is inactive. */
  activeSinceMs = 0;
  private readonly context: TransportContext;
  private readonly address: PeerAddress;
  private readonly posts: PostQueue;
  private inbound: readonly InboundStream[] = [];
  private readonly outbound: Record<StreamKind, OutboundStream | undefined> = {
    msgapp: undefined,
    message: undefined,
  };
  /** Whether the process that dialed the outbound message stream can receive packets. */
  private hasRouter = false;
  private postedMs = -Infinity;
  private probedMs = -Infinity;
  private isLossPending = false;

  constructor(context: TransportContext, id: MemberId, urls: readonly string[]) {
    this.context = context;
    this.id = id;
    this.address = new PeerAddress(context, id, urls);
    this.snapshots = new SnapshotSender(this.address);
    this.posts = new PostQueue(this.address, {
      lost: (messages, isUnsent) => this.lost(messages, isUnsent),
      finished: (error) => {
        this.postedMs = error === undefined ? context.clock.monotonicMs() : -Infinity;
        this.assess(error);
      },
    });
  }

  /** Only members have streams. */
  get isMember(): boolean {
    return this.inbound.length > 0;
  }

  get canSend(): boolean {
    return this.outbound.message !== undefined || this.activeSinceMs !== 0;
  }

  get lacksRouter(): boolean {
    return this.outbound.message !== undefined && !this.hasRouter;
  }

  /** The URL that both inbound streams use; undefined if one is down or they differ. */
  get dialedUrl(): string | undefined {
    const [first, second] = this.inbound;
    return first?.url === second?.url ? first?.url : undefined;
  }

  get certificateError(): CertificateError | undefined {
    return this.address.certificateError;
  }

  connect(urls: readonly string[]): void {
    this.address.set(urls);
    const changed = (error?: string): void => {
      if (error !== undefined) this.postedMs = -Infinity;
      else for (const one of this.inbound) one.hurry();
      this.assess(error);
    };
    if (!this.isMember)
      this.inbound = STREAM_KINDS.map((kind) => new InboundStream(this.address, kind, changed));
    this.redial();
  }

  hostResponds(): Promise<boolean> {
    const { tls, dialTimeoutMs } = this.context;
    const url = URL.parse(this.dialedUrl ?? this.address.best);
    return url ? hostResponds(destinationOf(url), tls, dialTimeoutMs) : Promise.resolve(false);
  }

  redial(): void {
    for (const stream of this.inbound) stream.maintain();
  }

  renewStreams(): void {
    for (const stream of this.inbound) stream.renew();
  }

  /** Takes the socket of a stream that the peer dialed, after the response head was sent. */
  attach(kind: StreamKind, socket: Socket, hasRouter: boolean): void {
    const stream: OutboundStream = new OutboundStream(this.address, kind, socket, (unsent) => {
      if (this.outbound[kind] !== stream) return;
      this.outbound[kind] = undefined;
      this.lost(unsent, true);
    });
    const queued = this.outbound[kind]?.end() ?? [];
    this.outbound[kind] = stream;
    if (kind === 'message') this.hasRouter = hasRouter;
    for (const message of queued) this.transmit(message, 'stream');
    this.flush();
    for (const one of this.inbound) one.hurry();
  }

  /** `flush` must follow. */
  transmit(message: Message, lane: Lane): void {
    if (lane === 'probe') return this.posts.probe(message, this.dialedUrl ?? this.address.best);
    const { msgapp, message: general } = this.outbound;
    let queue: OutboundStream | PostQueue | undefined;
    if (lane === 'post') queue = this.posts;
    else if (isPacket(message)) queue = this.hasRouter ? general : undefined;
    else if (message.type === MessageType.MsgApp) queue = msgapp ?? general ?? this.posts;
    else queue = general ?? this.posts;
    if (queue?.offer(message) !== false || isPacket(message)) return;
    this.context.warn('dropped raft messages because the peer does not keep up', this.id);
    this.lost([message], true);
  }

  flush(): void {
    this.outbound.msgapp?.flush();
    this.outbound.message?.flush();
    this.posts.flush();
  }

  /** Call several times per link timeout. */
  upkeep(): void {
    const { clock } = this.context;
    for (const kind of STREAM_KINDS) this.outbound[kind]?.keepAlive();
    this.assess('no connection');
    if (this.activeSinceMs === 0 || clock.monotonicMs() - this.probedMs < PROBE_INTERVAL_MS) return;
    this.probedMs = clock.monotonicMs();
    void checkClock(this.address);
  }

  /** Flushes first, so that a removed member can still learn of its removal. */
  close(): void {
    for (const kind of STREAM_KINDS) {
      const unsent = this.outbound[kind]?.end() ?? [];
      this.outbound[kind] = undefined;
      this.lost(unsent, true);
    }
    for (const stream of this.inbound) stream.close();
    this.posts.close();
    this.snapshots.cancel('stopped');
    if (this.activeSinceMs !== 0) this.context.metrics.peerActive?.(this.id, false);
  }

  /**
   * Ignores outbound streams, because writes to a dead host continue to succeed for a long time.
   */
  private assess(error: string | undefined): void {
    const { clock, logger, metrics, linkTimeoutMs } = this.context;
    const nowMs = clock.monotonicMs();
    const hasPosted = this.isMember && nowMs - this.postedMs < linkTimeoutMs;
    const isActive = hasPosted || this.inbound.some(({ url }) => url !== undefined);
    if (isActive === (this.activeSinceMs !== 0)) return;
    this.activeSinceMs = isActive ? nowMs : 0;
    metrics.peerActive?.(this.id, isActive);
    if (isActive) logger.info('connected to peer', { 'peer-id': formatId(this.id) });
    else logger.warn('lost the connection to peer', { 'peer-id': formatId(this.id), error });
  }

  /**
   * Reports the lost messages asynchronously, because the member may be in the middle of sending.
   */
  private lost(messages: readonly Message[], isUnsent: boolean): void {
    const { clock, handlers, metrics } = this.context;
    for (const message of messages) {
      if (isPacket(message)) continue;
      metrics.sentFailure?.(this.id);
      if (isUnsent && message.type === MessageType.MsgProp)
        clock.soon(() => handlers.proposalUnsent?.(message));
      if (this.isLossPending) continue;
      this.isLossPending = true;
      clock.soon(() => {
        this.isLossPending = false;
        handlers.reportUnreachable(this.id);
      });
    }
  }
}
