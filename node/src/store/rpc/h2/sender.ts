// The sending side of a connection. All output from one event-loop iteration goes out in one write.
// DATA respects the peer's windows and the socket's backpressure.
import type { Writable } from 'node:stream';
import { empty } from '../../../foundation/base/lists.ts';
import type { IdMap } from '../../../foundation/base/id-map.ts';
import type { Clock } from '../../../foundation/base/world.ts';
import type { StreamedMessage } from '../../../foundation/wire/encoded.ts';
import { Writer } from '../../../foundation/wire/writer.ts';
import type { MemoryAccount } from '../memory/account.ts';
import {
  dataFrameHeader,
  dataFramesSize,
  frameInPlace,
  headerFramesSize,
  resetFrame,
  writeHeaderFrames,
} from './frames.ts';
import type { PeerInfo } from './connection.ts';
import { Output, SLAB_BYTES, outputMemory, type OutputMemory } from './output.ts';
import { DelayTimer, DelayedFrames, type DelayedFrameSender } from './delayed-frames.ts';
import { DEFAULT_WINDOW_BYTES, ErrorCode, MAX_FRAME_BYTES } from './protocol.ts';
import { newStreamMap, type Stream } from './stream.ts';

/** DATA is framed only while the socket's backlog is below this. */
const BACKLOG_BYTES = 256 * 1024;
/**
 * The same while memory is short. TLS copies the backlog, and there may be thousands of sockets.
 */
const SHORT_BACKLOG_BYTES = 16 * 1024;

/** Up to this many parts, shift() is used instead of splice(). */
const FEW_PARTS = 8;

/** Flushes all connections with pending output after the current batch of events. */
export class FlushQueue {
  readonly memory: OutputMemory;
  readonly delayTimer: DelayTimer;
  private readonly clock: Clock;
  private senders: Sender[] = [];
  private readonly run = (): void => {
    const senders = this.senders;
    this.senders = [];
    for (const sender of senders) sender.flush();
  };

  constructor(clock: Clock) {
    this.clock = clock;
    this.memory = outputMemory(clock);
    this.delayTimer = new DelayTimer(clock);
  }

  add(sender: Sender): void {
    if (this.senders.push(sender) > 1) return;
    if (this.clock.afterBatch === undefined) setImmediate(this.run);
    else this.clock.afterBatch(this.run);
  }
}

export class Sender implements DelayedFrameSender {
  readonly delayed: DelayedFrames;
  windowBytes = DEFAULT_WINDOW_BYTES;
  /**
   * The peer lowered the header table size: the next block must begin with a size update (RFC 7541
   * section 4.2).
   */
  owesTableUpdate = false;
  sentBytes = 0;
  private readonly socket: Writable;
  private readonly hold: MemoryAccount;
  private readonly queue: FlushQueue;
  private readonly closeStream: (stream: Stream) => void;
  private readonly onResponseSent: (bytes: number) => void;
  private readonly output: Output;
  private readonly peer: Pick<PeerInfo, 'client'> | undefined;
  private scheduled = false;
  private heldInSocket = 0;
  private isAwaitingWrite = false;
  private sendable: Stream[] = [];
  /** Streams waiting for the connection window. Allocated on first use. */
  private blocked: IdMap<number, Stream> | undefined = undefined;
  /** Streams whose response is complete but whose request may not be. */
  private lingering: Stream[] = [];
  private ended = false;

  constructor(
    socket: Writable,
    hold: MemoryAccount,
    queue: FlushQueue,
    closeStream: (stream: Stream) => void,
    onResponseSent: (bytes: number) => void,
    peer?: Pick<PeerInfo, 'client'>,
  ) {
    this.socket = socket;
    this.peer = peer;
    this.output = new Output(socket, queue.memory);
    this.hold = hold;
    this.queue = queue;
    this.closeStream = closeStream;
    this.onResponseSent = onResponseSent;
    this.delayed = new DelayedFrames(this, queue.delayTimer);
    hold.recount = () => this.account();
    socket.on('drain', () => this.schedule());
    socket.on('close', () => this.output.closed());
  }

  /** Framed bytes not yet accepted by the kernel. */
  get backlogBytes(): number {
    return this.output.bytes + this.socket.writableLength;
  }

  private get hasSpace(): boolean {
    const { backlogBytes } = this;
    return (
      backlogBytes < SHORT_BACKLOG_BYTES ||
      (backlogBytes < BACKLOG_BYTES && !this.hold.isUnderPressure)
    );
  }

  push(part: Uint8Array): void {
    if (this.ended) return;
    this.output.push(part);
    this.schedule();
  }

  append(frame: Uint8Array): void {
    if (!this.ended) this.output.push(frame);
  }

  sendAppended(): void {
    if (!this.scheduled && this.output.bytes > 0) this.flush();
  }

  /** Sends a header block as HEADERS, with CONTINUATION if needed. */
  pushHeaders(streamId: number, block: Uint8Array, endStream: boolean): void {
    const whole = this.withTableUpdate(block);
    const part = Buffer.allocUnsafe(headerFramesSize(whole.length));
    writeHeaderFrames(part, 0, streamId, whole, endStream);
    this.onResponseSent(whole.length);
    this.push(part);
  }

  /** Whether the caller may frame a body of `bytes` directly. It must then call `spend`. */
  canSendNow(stream: Stream, bytes: number): boolean {
    return (
      bytes <= stream.sendWindow &&
      bytes <= this.windowBytes &&
      bytes <= MAX_FRAME_BYTES &&
      stream.queuedBytes === 0 &&
      !this.hasSendable &&
      !this.owesTableUpdate &&
      this.hasSpace
    );
  }

  spend(stream: Stream, bytes: number): void {
    stream.sendWindow -= bytes;
    this.windowBytes -= bytes;
    this.onResponseSent(bytes);
  }

  /**
   * Reserves `bytes` (at most SLAB_BYTES) for complete frames. Call `placedFrames` after writing
   * them.
   */
  placeFrames(bytes: number): Writer {
    const { output } = this;
    const target = output.reserve(bytes);
    return new Writer(target, output.at);
  }

  placedFrames(bytes: number): void {
    if (this.ended) return;
    this.output.placed(bytes);
    this.schedule();
  }

  /** Whether messages of `bytes` can be sent now through `placeData` and `placed`. */
  canPlace(stream: Stream, bytes: number): boolean {
    return (
      bytes <= stream.sendWindow &&
      bytes <= this.windowBytes &&
      dataFramesSize(bytes) <= SLAB_BYTES &&
      stream.queuedBytes === 0 &&
      !this.hasSendable &&
      !this.ended &&
      this.hasSpace
    );
  }

  /** Reserves space for messages of `bytes`. */
  placeData(bytes: number): Writer {
    const { output } = this;
    const target = output.reserve(dataFramesSize(bytes));
    return new Writer(target, output.at + dataFramesSize(bytes) - bytes);
  }

  /** Frames and sends the messages written after `placeData`. */
  placed(stream: Stream, bytes: number): void {
    const { output } = this;
    const size = dataFramesSize(bytes);
    frameInPlace(output.reserve(size), output.at, bytes, stream.id);
    output.placed(size);
    this.spend(stream, bytes);
    this.schedule();
  }

  private get hasSendable(): boolean {
    return this.sendable.length > 0 || (this.blocked !== undefined && this.blocked.size > 0);
  }

  /**
   * Discards a stream's queue. Memory that the socket still references stays charged until it is
   * written.
   */
  discard(stream: Stream): void {
    const { lent, queue, queuedBytes, firstOffset } = stream;
    if (queuedBytes === 0) return;
    this.blocked?.delete(stream.id);
    // queuedBytes is positive.
    const begunBytes = firstOffset > 0 ? (queue[0] as Uint8Array).length : 0;
    const otherBytes = heldFor(stream) - begunBytes;
    const { hold } = this;
    stream.shared?.release();
    empty(queue);
    stream.queuedBytes = 0;
    stream.firstOffset = 0;
    stream.lent = undefined;
    for (const message of stream.pooled?.splice(0) ?? [])
      this.output.afterWrite(() => message.release?.());
    if (lent === undefined) {
      hold.addResponse(-otherBytes);
      if (begunBytes > 0) this.output.afterWrite(() => hold.addResponse(-begunBytes));
    } else if (lent.bytes === queuedBytes) lent.giveBack();
    else this.output.afterWrite(lent.giveBack);
  }

  /** Call when the stream has new output or its window has opened. */
  list(stream: Stream): void {
    if (stream.listed || !isSendable(stream)) return;
    stream.listed = true;
    this.sendable.push(stream);
    this.schedule();
  }

  /**
   * Ends the server's side of the stream. If the client has not ended its side by the next flush,
   * it gets RST_STREAM(NO_ERROR).
   */
  finish(stream: Stream): void {
    stream.localClosed = true;
    if (stream.remoteClosed) {
      this.closeStream(stream);
      return;
    }
    this.lingering.push(stream);
    this.schedule();
  }

  /**
   * Resumes blocked streams after the connection window has grown. This alone does not flush
   * delayed frames.
   */
  resume(): void {
    if (this.hasSendable) this.schedule();
  }

  schedule(): void {
    if (this.scheduled) return;
    this.scheduled = true;
    this.queue.add(this);
  }

  flush(): void {
    const client = this.peer?.client;
    const beganMs = client?.work.begin(client) ?? 0;
    this.scheduled = false;
    if (this.hasSendable) this.pump();
    if (this.lingering.length > 0) this.endLingering();
    if (this.backlogBytes >= SHORT_BACKLOG_BYTES) this.awaitWrite();
    this.write();
    this.account();
    client?.work.end(beganMs);
  }

  /** Flushes and half-closes the socket. */
  end(): void {
    if (this.ended) return;
    this.ended = true;
    this.sendable = [];
    this.blocked = undefined;
    this.write();
    this.socket.end();
  }

  private write(): void {
    this.delayed.sending();
    const { bytes } = this.output;
    if (bytes === 0 || this.socket.destroyed) return;
    this.sentBytes += bytes;
    this.output.write();
  }

  /** A socket emits 'drain' only after a much larger backlog. */
  private awaitWrite(): void {
    if (this.isAwaitingWrite || this.socket.destroyed) return;
    this.isAwaitingWrite = true;
    this.output.afterWrite(() => {
      this.isAwaitingWrite = false;
      this.account();
      if (!this.socket.writableNeedDrain) this.resume();
    });
  }

  private account(): void {
    const now = this.socket.writableLength;
    if (now !== this.heldInSocket) this.hold.addResponse(now - this.heldInSocket);
    this.heldInSocket = now;
  }

  /**
   * Frames queued bodies round-robin, one frame per stream, while the windows and the socket allow.
   */
  private pump(): void {
    while (this.hasSpace) {
      this.unblock();
      if (this.sendable.length === 0) return;
      const round = this.sendable;
      this.sendable = [];
      for (const stream of round) {
        stream.listed = false;
        if (stream.localClosed) continue;
        if (stream.queuedBytes > 0 && this.windowBytes <= 0) {
          stream.listed = true;
          (this.blocked ??= newStreamMap()).set(stream.id, stream);
          continue;
        }
        if (this.hasSpace) this.sendFrame(stream);
        if (isSendable(stream) && !stream.listed) {
          stream.listed = true;
          this.sendable.push(stream);
        }
      }
    }
  }

  /**
   * Unblocks only as many streams as the window can serve, because there may be very many and the
   * window may grow one byte at a time.
   */
  private unblock(): void {
    const { blocked } = this;
    let capacity = this.windowBytes;
    if (blocked === undefined || capacity <= 0) return;
    for (const stream of blocked.values()) {
      blocked.delete(stream.id);
      this.sendable.push(stream);
      capacity -= Math.min(stream.queuedBytes, MAX_FRAME_BYTES);
      if (capacity <= 0) return;
    }
  }

  private sendFrame(stream: Stream): void {
    const capacity = Math.min(
      stream.queuedBytes,
      stream.sendWindow,
      this.windowBytes,
      MAX_FRAME_BYTES,
    );
    if (capacity > 0) {
      this.spend(stream, capacity);
      const last = capacity === stream.queuedBytes;
      const bareEnd = last && stream.ending !== undefined && stream.ending.length === 0;
      this.push(dataFrameHeader(stream.id, capacity, bareEnd));
      this.takeParts(stream, capacity);
      if (bareEnd) {
        this.finish(stream);
        return;
      }
    }
    if (stream.queuedBytes === 0 && stream.ending !== undefined) {
      if (stream.ending.length > 0) this.pushHeaders(stream.id, stream.ending, true);
      else this.push(dataFrameHeader(stream.id, 0, true));
      this.finish(stream);
      return;
    }
    stream.sink?.flushed();
  }

  /** Moves `bytes` from the stream's queue to the output. */
  private takeParts(stream: Stream, bytes: number): void {
    const { lent } = stream;
    const heldBefore = heldFor(stream);
    // Small responses say nothing about the streams that hold the memory.
    if (heldBefore >= MAX_FRAME_BYTES) this.hold.reading.onMoved(bytes);
    stream.queuedBytes -= bytes;
    let sent = 0;
    for (let left = bytes; left > 0;) {
      left -= this.takePart(stream, sent, left);
      if (stream.firstOffset === 0) sent++;
    }
    dropFirst(stream.queue, sent);
    if (lent === undefined) {
      this.hold.addResponse(heldFor(stream) - heldBefore);
      return;
    }
    if (stream.queuedBytes > 0) return;
    stream.lent = undefined;
    this.output.afterWrite(lent.giveBack);
  }

  /** Moves up to `capacity` bytes of one part to the output and returns the count. */
  private takePart(stream: Stream, index: number, capacity: number): number {
    const part = stream.queue[index] as Uint8Array; // queuedBytes was positive
    const left = part.length - stream.firstOffset;
    if (left <= capacity) {
      this.push(stream.firstOffset === 0 ? part : part.subarray(stream.firstOffset));
      stream.firstOffset = 0;
      stream.shared?.sent(part);
      if (stream.pooled !== undefined) this.releaseAfterWrite(stream.pooled, part);
      return left;
    }
    this.push(part.subarray(stream.firstOffset, stream.firstOffset + capacity));
    stream.firstOffset += capacity;
    return capacity;
  }

  private releaseAfterWrite(pooled: StreamedMessage[], part: Uint8Array): void {
    const [message] = pooled;
    if (message === undefined) return;
    if (part === message.parts.at(-1)) {
      pooled.shift();
      this.output.afterWrite(() => message.release?.());
    } else this.output.afterWrite(() => message.releasePart(part));
  }

  private endLingering(): void {
    const streams = this.lingering;
    this.lingering = [];
    for (const stream of streams) {
      if (!stream.remoteClosed) this.push(resetFrame(stream.id, ErrorCode.NoError));
      this.closeStream(stream);
    }
  }

  private withTableUpdate(block: Uint8Array): Uint8Array {
    if (!this.owesTableUpdate) return block;
    this.owesTableUpdate = false;
    return Buffer.concat([Uint8Array.of(0x20), block]);
  }
}

/**
 * A transaction's events can be hundreds of thousands of parts, so the queue is shifted once per
 * frame instead of once per part.
 */
function dropFirst(queue: Uint8Array[], count: number): void {
  if (count > FEW_PARTS) queue.splice(0, count);
  else for (let i = 0; i < count; i++) queue.shift();
}

/** The charge for a queue in unpooled memory. A part counts in full until all of it is sent. */
function heldFor({ queuedBytes, firstOffset }: Stream): number {
  return queuedBytes + firstOffset;
}

function isSendable(stream: Stream): boolean {
  if (stream.localClosed) return false;
  if (stream.queuedBytes > 0) return stream.sendWindow > 0;
  return stream.ending !== undefined;
}
