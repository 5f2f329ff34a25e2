// Writes messages into the endless response on one connection that a peer has dialed. Messages wait
// unencoded while the socket is full, so they share their entries with the log.
import type { Socket } from 'node:net';
import { assert } from '../../foundation/base/assert.ts';
import { freeBytes } from '../../foundation/base/bytes.ts';
import { flushedBytesOf } from '../../foundation/platform/connections/write-progress.ts';
import type { Message } from '../../foundation/wire/gen/raft.ts';
import { Writer } from '../../foundation/wire/index.ts';
import { MessageEncoder, type StreamEncoder } from './codec/message.ts';
import { MsgAppV2Encoder } from './codec/msg-app-v2.ts';
import { BATCH_BYTES, QUEUE_LENGTH, SOCKET_HIGH_WATER_BYTES } from './limits.ts';
import { MessageQueue } from './message-queue.ts';
import type { PeerAddress } from './peer-address.ts';
import type { StreamKind } from './stream-kind.ts';

/** Chunk framing: eight hex digits and CRLF before the data, CRLF after it. */
const CHUNK_HEAD_BYTES = 10;
const CHUNK_FRAMING_BYTES = 12;
/**
 * Buffers of at least this size are freed as soon as they are written. That needs a write callback,
 * which is too costly for small writes.
 */
const LONG_BYTES = 16 * 1024;

export class OutboundStream {
  private readonly peer: PeerAddress;
  private readonly socket: Socket;
  private readonly encoder: StreamEncoder;
  private readonly queue = new MessageQueue(QUEUE_LENGTH);
  private writes = 0;
  /** The bytes that the socket had sent at the last check, and when that number last increased. */
  private flushedBytes = 0;
  private progressMs: number;

  constructor(
    peer: PeerAddress,
    kind: StreamKind,
    socket: Socket,
    closed: (unsent: Message[]) => void,
  ) {
    this.peer = peer;
    this.socket = socket;
    this.encoder = kind === 'message' ? new MessageEncoder() : new MsgAppV2Encoder();
    this.progressMs = peer.context.clock.monotonicMs();
    socket.on('error', () => socket.destroy());
    socket.once('close', () => closed(this.queue.take()));
    socket.on('drain', () => this.flush());
  }

  /** Returns false if the queue is full. */
  offer(message: Message): boolean {
    return this.queue.offer(message);
  }

  flush(): void {
    const { queue, socket } = this;
    const { length } = queue.messages;
    if (length === 0 || !socket.writable) return;
    let sent = 0;
    while (sent < length && socket.writableLength <= SOCKET_HIGH_WATER_BYTES)
      sent = this.writeBatch(sent);
    if (sent > 0) queue.drop(sent);
  }

  /** Keeps a quiet stream from timing out at the peer, and closes one whose writes have stalled. */
  keepAlive(): void {
    const { socket, encoder } = this;
    const { context, id } = this.peer;
    const nowMs = context.clock.monotonicMs();
    const flushedBytes = flushedBytesOf(socket);
    if (socket.writableLength === 0 || flushedBytes > this.flushedBytes) this.progressMs = nowMs;
    this.flushedBytes = flushedBytes;
    if (nowMs - this.progressMs >= context.writeTimeoutMs) {
      context.warn('closed a stream because the peer has stopped reading it', id);
      socket.destroy();
    } else if (this.writes === 0) {
      const chunk = newChunk(encoder.heartbeat.length);
      chunk.set(encoder.heartbeat, CHUNK_HEAD_BYTES);
      this.write(chunk);
    }
    this.writes = 0;
  }

  /** Writes what the socket accepts, ends the response, and returns the unsent messages. */
  end(): Message[] {
    const { socket } = this;
    const { clock, writeTimeoutMs } = this.peer.context;
    this.flush();
    socket.end('0\r\n\r\n');
    socket.destroySoon();
    const limit = clock.after(writeTimeoutMs, () => socket.destroy());
    socket.once('close', () => limit.cancel());
    return this.queue.take();
  }

  /** Writes queue[from, result) as one HTTP chunk. */
  private writeBatch(from: number): number {
    const { encoder } = this;
    const queue = this.queue.messages;
    let size = 0;
    let to = from;
    // In range.
    while (to < queue.length && size < BATCH_BYTES) size += encoder.measure(queue[to++]!);
    const chunk = newChunk(size);
    const writer = new Writer(chunk, CHUNK_HEAD_BYTES);
    for (let i = from; i < to; i++) encoder.write(queue[i]!, writer); // in range
    assert(writer.position === CHUNK_HEAD_BYTES + size, 'the encoded size is the measured size');
    this.write(chunk);
    return to;
  }

  private write(chunk: Buffer): void {
    this.writes++;
    this.peer.context.metrics.sentBytes?.(this.peer.id, chunk.length - CHUNK_FRAMING_BYTES);
    if (chunk.length >= LONG_BYTES) this.socket.write(chunk, () => freeBytes(chunk));
    else this.socket.write(chunk);
  }
}

/** A framed HTTP chunk with space for `size` bytes. */
function newChunk(size: number): Buffer {
  const length = size + CHUNK_FRAMING_BYTES;
  const chunk = length < LONG_BYTES ? Buffer.allocUnsafe(length) : Buffer.allocUnsafeSlow(length);
  for (let i = 0; i < 8; i++) {
    const digit = (size >>> (28 - 4 * i)) & 15;
    chunk[i] = digit < 10 ? 48 + digit : 87 + digit;
  }
  chunk[8] = chunk[length - 2] = 13;
  chunk[9] = chunk[length - 1] = 10;
  return chunk;
}
