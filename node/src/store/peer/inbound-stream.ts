// Keeps one stream from a peer open, at the right URL. A replacement is established before the old
// connection closes, so moving to another URL loses no messages.
import { codeOf, type Timer } from '../../foundation/base/index.ts';
import type { Message } from '../../foundation/wire/gen/raft.ts';
import type { FrameDecoder } from './codec/frames.ts';
import { MessageDecoder } from './codec/message.ts';
import { MsgAppV2Decoder } from './codec/msg-app-v2.ts';
import { DIAL_INTERVAL_MS, REPLACE_INTERVAL_MS } from './limits.ts';
import type { PeerAddress } from './peer-address.ts';
import { StreamConnection } from './stream-connection.ts';
import { streamPath, type StreamKind } from './stream-kind.ts';

/** The errors of a dial when the host is up and the process is not. */
const GONE = new Set(['ECONNREFUSED', 'ENOENT']);
/** The errors of a dial while the process is exiting. A faulty proxy can cause them too. */
const CLOSED = new Set(['ECONNRESET', 'EPIPE', 'unexpected EOF']);
/**
 * The peer is reported as down after this many dials fail with a CLOSED error. The second dial
 * follows immediately, and the others at the usual interval.
 */
const CLOSED_DIALS = 4;
/** More than a keepalive, and less than a full TCP segment. */
const PART_BYTES = 1000;

export class InboundStream {
  private readonly peer: PeerAddress;
  private readonly kind: StreamKind;
  private readonly changed: (error?: string) => void;
  /** Includes replaced connections, which the peer closes after flushing them. */
  private readonly connections = new Set<StreamConnection>();
  private established: { connection: StreamConnection; url: string } | undefined;
  private dialing: StreamConnection | undefined;
  /** The connections that were dialed with certificates that have since been reloaded. */
  private readonly outdated = new WeakSet<StreamConnection>();
  private dialedMs = -Infinity;
  private timer: Timer | undefined;
  /**
   * How many dials in a row have failed with a CLOSED error since the stream was lost. Undefined
   * after any other outcome.
   */
  private closedDials: number | undefined;

  /** @param changed called when the stream is established, and with the reason when it is lost */
  constructor(peer: PeerAddress, kind: StreamKind, changed: (error?: string) => void) {
    this.peer = peer;
    this.kind = kind;
    this.changed = changed;
  }

  /** Undefined while the stream is down. */
  get url(): string | undefined {
    return this.established?.url;
  }

  /** Dials now, unless the stream is already connected to a preferred URL. */
  maintain(): void {
    this.timer?.cancel();
    const { advertised, urls, best } = this.peer;
    const { url } = this;
    if (this.dialing !== undefined) return;
    if (url === undefined) return this.dial(best);
    // Leave a URL that is no longer valid, or that is only the fallback to the other scheme.
    const wanted = urls.filter((one, i) => i === 0 || advertised.includes(one));
    if (!wanted.includes(url)) this.dial(wanted.includes(best) ? best : (wanted[0] ?? best));
    else if (this.outdated.has(this.established!.connection)) this.dial(url);
  }

  /** Replaces the connection, so that both sides present their current certificates. */
  renew(): void {
    for (const connection of this.connections) this.outdated.add(connection);
    this.maintain();
  }

  /**
   * Call when the peer is reachable again. Restarts an old dial, which would wait for TCP's
   * backoff.
   */
  hurry(): void {
    if (this.established !== undefined) return;
    const { clock, dialTimeoutMs } = this.peer.context;
    if (this.dialing?.isConnecting && clock.monotonicMs() - this.dialedMs > dialTimeoutMs / 8) {
      this.dialing.close();
      this.dialing = undefined;
    }
    this.maintain();
  }

  close(): void {
    this.timer?.cancel();
    this.established = this.dialing = undefined;
    for (const connection of this.connections) connection.close(new Error('stopped'));
  }

  private dial(url: string): void {
    const { context, id } = this.peer;
    const decoder =
      this.kind === 'message' ? new MessageDecoder() : new MsgAppV2Decoder(context.memberId, id);
    const path = streamPath(this.kind, context.memberId);
    const connection: StreamConnection = new StreamConnection(
      { ...context, url: new URL(url), path, headers: context.headersFor(id) },
      {
        opened: () => {
          this.established = { connection, url };
          this.dialEnded(url, undefined);
          this.changed();
        },
        received: (payload) => this.deliver(decoder, payload),
        rejected: (status) => status === 410 && context.selfRemoved(),
        closed: (reason = new Error('closed by the peer')) => {
          this.connections.delete(connection);
          if (connection === this.dialing) this.dialEnded(url, reason);
          else if (connection === this.established?.connection) this.lost(reason);
        },
      },
    );
    this.connections.add(connection);
    this.dialing = connection;
    this.dialedMs = context.clock.monotonicMs();
  }

  /** Returns true if the messages reference the payload. */
  private deliver(decoder: FrameDecoder, payload: Uint8Array): boolean {
    const { context, id } = this.peer;
    let messages: Message[] = [];
    const isViewed = decoder.push(payload, messages);
    context.metrics.receivedBytes?.(id, payload.length);
    if (!messages.every(context.admits)) {
      context.warn('dropped raft messages from a removed member or for another member', id);
      messages = messages.filter(context.admits);
    }
    if (messages.length > 0) context.handlers.process(messages, id, 'stream');
    else if (payload.length >= PART_BYTES) context.handlers.processPart?.(id);
    return isViewed;
  }

  private dialEnded(url: string, error: Error | undefined): void {
    const { context, id } = this.peer;
    const { closedDials } = this;
    this.dialing = undefined;
    this.closedDials = undefined;
    this.peer.recordDial(url, error);
    this.maintainLater();
    if (error === undefined || this.kind !== 'message') return;
    context.warn('failed to connect to peer', id, { url, error: error.message });
    if (closedDials === undefined) return;
    const code = codeOf(error) ?? error.message;
    if (CLOSED.has(code)) this.closedDials = closedDials + 1;
    if (GONE.has(code) || this.closedDials === CLOSED_DIALS) context.handlers.peerDown?.(id);
    else if (this.closedDials === 1) this.maintain();
  }

  private lost(reason: Error): void {
    this.established = undefined;
    // The peer ends a stream when it accepts the replacement, and either can be noticed first.
    if (this.dialing !== undefined) return;
    this.closedDials = 0;
    this.changed(reason.message);
    this.maintainLater();
  }

  private maintainLater(): void {
    const { clock } = this.peer.context;
    const intervalMs = this.url === undefined ? DIAL_INTERVAL_MS : REPLACE_INTERVAL_MS;
    const delayMs = Math.max(0, this.dialedMs + intervalMs - clock.monotonicMs());
    this.timer?.cancel();
    this.timer = clock.after(delayMs, () => this.maintain());
  }
}
