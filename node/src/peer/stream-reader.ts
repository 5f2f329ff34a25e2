// Keeps one inbound stream open: dials the peer, reads raft messages and redials (etcd:
// rafthttp/stream.go). When the peer's URL changes, the new stream is opened before the old one is
// closed, so no messages are lost.
import { codeOf, messageOf } from '../base/index.ts';
import { formatId } from '../base/ids.ts';
import type { Timer } from '../base/world.ts';
import type { Message } from '../wire/gen/raft.ts';
import { escalate, linkFields, type PeerContext } from './context.ts';
import { type FrameDecoder, StreamFormatError } from './codec/frames.ts';
import type { ResponseHead } from './codec/http-stream.ts';
import { MessageDecoder } from './codec/message.ts';
import { MsgAppV2Decoder } from './codec/msg-app-v2.ts';
import {
  CLUSTER_ID_MISMATCH,
  identityHeaders,
  INCOMPATIBLE_VERSION,
  supportsStreams,
} from './headers.ts';
import { DIAL_INTERVAL_MS, REPLACE_INTERVAL_MS } from './limits.ts';
import { StreamConnection } from './stream-connection.ts';
import { STREAM_NAMES, streamPath, type StreamKind } from './stream-kind.ts';

/** A dial attempt and the resulting stream. */
interface Attempt {
  readonly url: string;
  readonly connection: StreamConnection;
  readonly decoder: FrameDecoder;
  /** The peer responded with 200. */
  established: boolean;
  /** Why the peer rejected the stream. */
  rejection: string | undefined;
}

export class StreamReader {
  private readonly link: PeerContext;
  private readonly kind: StreamKind;
  /** Undefined between dial attempts. */
  private current: Attempt | undefined;
  /** The attempt that will replace the current stream. */
  private next: Attempt | undefined;
  /** Replaced streams that the peer has not closed yet. */
  private readonly retired = new Set<Attempt>();
  private timer: Timer | undefined;
  private lastDialMs = -Infinity;
  private wasEstablished = false;
  private stopped = false;

  constructor(link: PeerContext, kind: StreamKind) {
    this.link = link;
    this.kind = kind;
  }

  start(): void {
    this.link.context.logger.info('started stream reader with remote peer', this.fields());
    this.dial();
  }

  stop(): void {
    this.stopped = true;
    this.timer?.cancel();
    for (const attempt of [this.current, this.next, ...this.retired]) attempt?.connection.close();
    this.link.context.logger.info('stopped stream reader with remote peer', this.fields());
  }

  /** The URL of the established stream, if any. */
  get url(): string | undefined {
    return this.current?.established === true ? this.current.url : undefined;
  }

  /**
   * Switches to the preferred URL if it has changed. The current stream stays open until the new
   * one is established.
   */
  redial(): void {
    if (this.stopped || this.next !== undefined) return;
    if (this.current === undefined) {
      this.timer?.cancel();
      this.dial();
    } else if (this.current.established && this.current.url !== this.link.picker.pick()) {
      this.timer?.cancel();
      this.next = this.connect();
    }
  }

  private dial(): void {
    this.lastDialMs = this.link.context.clock.monotonicMs();
    this.current = this.connect();
  }

  private connect(): Attempt {
    const { context, picker, peerId } = this.link;
    const url = picker.pick();
    const connection = new StreamConnection(
      {
        url: new URL(url),
        path: streamPath(this.kind, context.identity.memberId),
        headers: { ...identityHeaders(context.identity), 'X-Raft-To': formatId(peerId) },
        tls: context.tls,
        clock: context.clock,
        dialTimeoutMs: context.dialTimeoutMs,
        readTimeoutMs: context.linkTimeoutMs,
      },
      {
        opened: (head) => this.onOpened(attempt, head),
        received: (payload) => this.onPayload(attempt, payload),
        rejected: (head, text) => (attempt.rejection = this.rejectionReason(head, text)),
        closed: (reason) => this.onClosed(attempt, reason),
      },
    );
    const attempt: Attempt = {
      url,
      connection,
      decoder: this.newDecoder(),
      established: false,
      rejection: undefined,
    };
    return attempt;
  }

  private onOpened(attempt: Attempt, head: ResponseHead): void {
    if (!supportsStreams(head.headers.get('x-server-version') ?? '')) {
      throw new StreamFormatError('unsupported stream type');
    }
    attempt.established = true;
    if (attempt === this.next) this.replaceCurrent(attempt);
    this.link.status.activate();
    this.link.context.logger.info(
      'established TCP streaming connection with remote peer',
      this.fields(),
    );
    // The URL may have changed during the dial.
    this.redial();
    if (!this.link.picker.isOwn(attempt.url)) this.redialLater();
  }

  /** The peer closes the old stream after flushing it. */
  private replaceCurrent(next: Attempt): void {
    const former = this.current;
    this.current = next;
    this.next = undefined;
    if (former === undefined) return;
    this.retired.add(former);
    const { clock, linkTimeoutMs } = this.link.context;
    clock.after(linkTimeoutMs, () => {
      if (this.retired.has(former)) former.connection.close();
    });
  }

  /** Returns true if decoded messages reference the payload. */
  private onPayload(attempt: Attempt, payload: Uint8Array): boolean {
    const { context, peerId } = this.link;
    const messages: Message[] = [];
    // On malformed input, earlier messages in the same chunk are dropped too. Raft retransmits
    // them.
    const isViewed = attempt.decoder.push(payload, messages);
    context.metrics.receivedBytes?.(peerId, payload.length);
    if (messages.length > 0 && !this.stopped) this.process(attempt, messages);
    return isViewed;
  }

  private process({ connection }: Attempt, messages: readonly Message[]): void {
    const { context } = this.link;
    const admitted = context.admit(messages);
    if (admitted.length === 0) return;
    const pending = context.handlers.process(admitted);
    if (pending !== undefined) this.holdUntil(connection, pending);
  }

  private holdUntil(connection: StreamConnection, pending: Promise<void>): void {
    connection.hold();
    pending
      .catch((error: unknown) => {
        escalate(error);
        this.link.context.logger.warn('failed to process Raft message', {
          error: messageOf(error),
        });
      })
      .finally(() => connection.resume());
  }

  private rejectionReason(head: ResponseHead, text: string): string {
    const { context } = this.link;
    if (head.status === 410) {
      context.reportSelfRemoved();
      return 'the member has been permanently removed from the cluster';
    }
    if (head.status === 404) {
      const peer = formatId(this.link.peerId);
      return `peer ${peer} failed to find local node ${formatId(context.identity.memberId)}`;
    }
    if (head.status === 412) return this.onPreconditionFailed(head, text);
    return `unhandled http status ${head.status}`;
  }

  private onPreconditionFailed(head: ResponseHead, text: string): string {
    const causes: Record<string, string> = {
      [INCOMPATIBLE_VERSION]: 'server version incompatibility',
      [CLUSTER_ID_MISMATCH]: CLUSTER_ID_MISMATCH,
    };
    const cause = causes[text];
    if (cause === undefined) return `unhandled error "${text}" when precondition failed`;
    const { limiter, logger, identity } = this.link.context;
    limiter.log(`refused ${text} ${this.link.peerId}`, () => {
      logger.warn(`request sent was ignored by remote peer due to ${cause}`, {
        ...linkFields(this.link),
        'remote-peer-cluster-id': head.headers.get('x-etcd-cluster-id') ?? '',
        'local-member-cluster-id': formatId(identity.clusterId),
        error: text,
      });
    });
    return text;
  }

  private onClosed(attempt: Attempt, reason: Error | undefined): void {
    if (this.stopped || this.retired.delete(attempt)) return;
    const error = attempt.rejection ?? reason?.message ?? 'EOF';
    if (attempt === this.next) {
      this.next = undefined;
      this.onReplacementFailed(attempt, error);
      return;
    }
    const { context, picker, status } = this.link;
    if (attempt.established) {
      context.logger.warn('lost TCP streaming connection with remote peer', this.fields({ error }));
      if (reason !== undefined) status.deactivate(STREAM_NAMES[this.kind], 'read', error);
    } else {
      picker.unreachable(attempt.url);
      status.deactivate(STREAM_NAMES[this.kind], 'dial', error);
      const isGone =
        error === 'unexpected EOF' || /^E(CONNREFUSED|CONNRESET|PIPE)$/.test(codeOf(reason) ?? '');
      if (isGone && this.wasEstablished && this.kind === 'message')
        context.handlers.peerDown?.(this.link.peerId);
    }
    this.wasEstablished = attempt.established;
    this.current = this.next;
    this.next = undefined;
    if (this.current !== undefined) return;
    const waitMs = this.lastDialMs + DIAL_INTERVAL_MS - context.clock.monotonicMs();
    this.dialAfter(Math.max(0, waitMs));
  }

  private dialAfter(delayMs: number): void {
    this.timer?.cancel();
    this.timer = this.link.context.clock.after(delayMs, () => {
      if (!this.stopped && this.current === undefined) this.dial();
    });
  }

  private onReplacementFailed({ url }: Attempt, error: string): void {
    const { limiter, logger } = this.link.context;
    limiter.log(`replacement ${this.link.peerId}`, () => {
      logger.warn('failed to reach remote peer at its new URL; keeping the existing stream', {
        ...this.fields({ error }),
        'remote-peer-url': url,
      });
    });
    this.redialLater();
  }

  /** Retries the preferred URL later, while the current stream stays open. */
  private redialLater(): void {
    this.timer?.cancel();
    this.timer = this.link.context.clock.after(REPLACE_INTERVAL_MS, () => {
      this.link.picker.reset();
      this.redial();
    });
  }

  private newDecoder(): FrameDecoder {
    return this.kind === 'message'
      ? new MessageDecoder()
      : new MsgAppV2Decoder(this.link.context.identity.memberId, this.link.peerId);
  }

  private fields(more?: Record<string, unknown>): Record<string, unknown> {
    return linkFields(this.link, { 'stream-reader-type': STREAM_NAMES[this.kind], ...more });
  }
}
