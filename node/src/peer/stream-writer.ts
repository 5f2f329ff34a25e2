// The sending side of a stream: a bounded queue in front of the connection that the peer dialed
// (etcd: streamWriter in rafthttp/stream.go). Messages queued in one event-loop iteration are sent
// in one write.
import type { Socket } from 'node:net';
import type { Timer } from '../base/world.ts';
import type { Message } from '../wire/gen/raft.ts';
import { Writer } from '../wire/index.ts';
import { assert } from '../base/assert.ts';
import { freeBytes } from '../base/bytes.ts';
import { empty } from '../base/lists.ts';
import { atNextPeriod } from '../base/period.ts';
import { formatId } from '../base/ids.ts';
import { linkFields, type PeerContext } from './context.ts';
import { MessageEncoder, type StreamEncoder } from './codec/message.ts';
import { MsgAppV2Encoder } from './codec/msg-app-v2.ts';
import { BATCH_BYTES, SOCKET_HIGH_WATER_BYTES, STREAM_QUEUE_LENGTH } from './limits.ts';
import { STREAM_NAMES, type StreamKind } from './stream-kind.ts';

/** Chunk framing: eight hex digits and CRLF before the data, CRLF after it. */
const CHUNK_HEAD_BYTES = 10;
const CHUNK_TAIL_BYTES = 2;
/**
 * Buffers of at least this size are freed as soon as they are written. That needs a write callback,
 * which is too costly for small writes.
 */
const LONG_BYTES = 16 * 1024;
/** Three link heartbeats fit in the peer's timeout, and their period is a round number. */
const HEARTBEAT_SHARE = 0.3;
const LAST_CHUNK = '0\r\n\r\n';
const CR = 13;
const LF = 10;

export class StreamWriter {
  private readonly link: PeerContext;
  private readonly kind: StreamKind;
  private queue: Message[] = [];
  private socket: Socket | undefined;
  private encoder: StreamEncoder = new MessageEncoder();
  private timer: Timer | undefined;
  /** Bytes written to the socket, and how many of them had been flushed at the last check. */
  private writtenBytes = 0;
  private flushedBytes = 0;
  private lastProgressMs = 0;
  private stopped = false;

  constructor(link: PeerContext, kind: StreamKind) {
    this.link = link;
    this.kind = kind;
  }

  /** True while a connection is attached. Messages may be queued only then. */
  get working(): boolean {
    return this.socket !== undefined;
  }

  /**
   * Takes ownership of a socket whose response head has been sent. A previous socket is flushed and
   * closed, and queued messages go to the new one.
   */
  attach(socket: Socket): void {
    if (this.stopped) {
      socket.destroy();
      return;
    }
    const { context, status } = this.link;
    if (this.retire()) {
      context.logger.warn('closed TCP streaming connection with remote peer', this.fields());
    }
    this.encoder = this.kind === 'message' ? new MessageEncoder() : new MsgAppV2Encoder();
    this.socket = socket;
    this.writtenBytes = 0;
    this.flushedBytes = 0;
    this.lastProgressMs = context.clock.monotonicMs();
    socket.on('error', (error) => this.onLost(socket, error.message));
    socket.once('close', () => this.onLost(socket, 'connection closed by the peer'));
    socket.on('drain', () => this.flush());
    status.activate();
    context.logger.info('set message encoder', {
      from: formatId(context.identity.memberId),
      to: formatId(this.link.peerId),
      'stream-type': STREAM_NAMES[this.kind],
    });
    context.logger.info('established TCP streaming connection with remote peer', this.fields());
    this.beat();
    this.flush();
  }

  /** Returns false if the queue is full. The caller must call `flush` afterwards. */
  enqueue(message: Message): boolean {
    assert(this.socket !== undefined, 'messages are queued on a working stream only');
    if (this.queue.length >= STREAM_QUEUE_LENGTH) return false;
    this.queue.push(message);
    return true;
  }

  /** Writes queued messages until the socket is full. The rest is written on 'drain'. */
  flush(): void {
    let sent = 0;
    while (sent < this.queue.length && this.socket !== undefined) {
      if (this.socket.writableLength > SOCKET_HIGH_WATER_BYTES) break;
      sent = this.writeBatch(this.socket, sent);
    }
    if (sent >= this.queue.length) empty(this.queue);
    else if (sent > 0) this.queue.splice(0, sent);
  }

  /** Flushes first, so that a removed member can still learn of its removal. */
  stop(): void {
    this.stopped = true;
    this.flush();
    if (this.retire()) {
      this.link.context.logger.warn(
        'closed TCP streaming connection with remote peer',
        this.fields(),
      );
    }
    this.dropQueue();
  }

  /** Writes queue[from, result) as one HTTP chunk. */
  private writeBatch(socket: Socket, from: number): number {
    let size = 0;
    let to = from;
    while (to < this.queue.length && size < BATCH_BYTES) {
      size += this.encoder.measure(this.queue[to++]!); // `to` is below the length
    }
    const length = CHUNK_HEAD_BYTES + size + CHUNK_TAIL_BYTES;
    const buffer =
      length < LONG_BYTES ? Buffer.allocUnsafe(length) : Buffer.allocUnsafeSlow(length);
    writeChunkHead(buffer, size);
    const writer = new Writer(buffer, CHUNK_HEAD_BYTES);
    for (let i = from; i < to; i++) this.encoder.write(this.queue[i]!, writer);
    assert(
      writer.position === CHUNK_HEAD_BYTES + size,
      'the encoded size equals the measured size',
    );
    this.write(socket, buffer, size);
    return to;
  }

  private write(socket: Socket, buffer: Buffer, payloadBytes: number): void {
    const size = buffer.length - CHUNK_TAIL_BYTES;
    buffer[size] = CR;
    buffer[size + 1] = LF;
    if (buffer.length >= LONG_BYTES) socket.write(buffer, () => freeBytes(buffer));
    else socket.write(buffer);
    this.writtenBytes += buffer.length;
    this.link.context.metrics.sentBytes?.(this.link.peerId, payloadBytes);
  }

  /** How long the socket's pending data has made no progress. */
  private stuckMs(socket: Socket): number {
    const nowMs = this.link.context.clock.monotonicMs();
    const flushedBytes = this.writtenBytes - socket.writableLength;
    if (socket.writableLength === 0 || flushedBytes > this.flushedBytes)
      this.lastProgressMs = nowMs;
    this.flushedBytes = flushedBytes;
    return nowMs - this.lastProgressMs;
  }

  /** Periodically sends a link heartbeat, and closes the connection if its writes have stalled. */
  private beat(): void {
    const { clock, writeTimeoutMs } = this.link.context;
    this.timer = atNextPeriod(clock, writeTimeoutMs * HEARTBEAT_SHARE, () => {
      const socket = this.socket;
      if (socket === undefined) return;
      if (this.stuckMs(socket) >= writeTimeoutMs) {
        this.onLost(socket, 'write: i/o timeout');
        return;
      }
      if (socket.writableLength === 0) this.writeHeartbeat(socket);
      this.beat();
    });
  }

  private writeHeartbeat(socket: Socket): void {
    const { heartbeat } = this.encoder;
    const buffer = Buffer.allocUnsafe(CHUNK_HEAD_BYTES + heartbeat.length + CHUNK_TAIL_BYTES);
    writeChunkHead(buffer, heartbeat.length);
    buffer.set(heartbeat, CHUNK_HEAD_BYTES);
    this.write(socket, buffer, heartbeat.length);
  }

  private onLost(socket: Socket, reason: string): void {
    if (this.socket !== socket) return;
    const { context, status, peerId } = this.link;
    this.socket = undefined;
    this.timer?.cancel();
    socket.destroy();
    this.dropQueue();
    status.deactivate(STREAM_NAMES[this.kind], 'write', reason);
    context.metrics.sentFailure?.(peerId);
    context.logger.warn(
      'lost TCP streaming connection with remote peer',
      this.fields({ error: reason }),
    );
  }

  /** Closes the connection after flushing it. Returns false if there was none. */
  private retire(): boolean {
    const { socket } = this;
    if (socket === undefined) return false;
    this.socket = undefined;
    this.timer?.cancel();
    socket.end(LAST_CHUNK);
    socket.destroySoon();
    const { clock, writeTimeoutMs } = this.link.context;
    const limit = clock.after(writeTimeoutMs, () => socket.destroy());
    socket.once('close', () => limit.cancel());
    return true;
  }

  private dropQueue(): void {
    if (this.queue.length > 0) this.link.context.reportUnreachable(this.link.peerId);
    for (const message of this.queue) this.link.context.reportUnsent(message);
    this.queue = [];
  }

  private fields(more?: Record<string, unknown>): Record<string, unknown> {
    return linkFields(this.link, { 'stream-writer-type': STREAM_NAMES[this.kind], ...more });
  }
}

/** Writes `size` as eight hex digits followed by CRLF. */
function writeChunkHead(buffer: Buffer, size: number): void {
  for (let i = 0; i < 8; i++) {
    const digit = (size >>> (28 - 4 * i)) & 15;
    buffer[i] = digit < 10 ? 48 + digit : 87 + digit;
  }
  buffer[8] = CR;
  buffer[9] = LF;
}
