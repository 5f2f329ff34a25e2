// An HTTP/2 connection: its streams, flow control and shutdown.
import { stackOf, withoutPort } from '../../../foundation/base/index.ts';
import { freeChunk, onChunks } from '../../../foundation/base/socket-chunks.ts';
import type { Socket } from 'node:net';
import type { ClientCosts } from '../../../foundation/base/client-costs.ts';
import { HpackError } from '../hpack/decoder.ts';
import { CALL_BYTES, MemoryAccount } from '../memory/account.ts';
import { Cost } from './abuse.ts';
import { ClosedBy, ClosedStreams } from './closed-streams.ts';
import { goAwayFrame, pingFrame, resetFrame, settingsFrame } from './frames.ts';
import { Keepalive } from './keepalive.ts';
import type { ConnectionOptions } from './options.ts';
import { ConnectionError, ErrorCode, MAX_STREAM_ID, SettingId } from './protocol.ts';
import type { AddressFlow, Flow, PausedConnection } from './fair-scheduler.ts';
import type { RequestHead } from './request-head.ts';
import { Sender } from './sender.ts';
import { DRAIN_PING } from './control-frames.ts';
import { ReceiveWindows } from './receive-windows.ts';
import { Receiver } from './receiver.ts';
import { Stream, newStreamMap } from './stream.ts';

/** Time allowed for the final frames when closing. */
const CLOSE_GRACE_MS = 1000;
/** Generous, because writes to a slow reader make progress only intermittently. */
const SILENCE_MS = 5000;

/** The remote client. */
export interface PeerInfo {
  readonly remoteAddress: string;
  /** Set only for a verified certificate. */
  readonly certificateCommonName: string | undefined;
  readonly isSecure: boolean;
  /** The client that the last call was attributed to. */
  client?: ClientCosts | undefined;
}

export class Connection implements PausedConnection {
  readonly socket: Socket;
  readonly sender: Sender;
  readonly hold: MemoryAccount;
  readonly windows: ReceiveWindows;
  readonly peer: PeerInfo;
  readonly options: ConnectionOptions;
  /** Unsettled handlers, including those of canceled streams. */
  runningCalls = 0;
  closed = false;
  readonly streams = newStreamMap();
  readonly closedStreams = new ClosedStreams();
  private readonly keepalive: Keepalive;
  private readonly receiver: Receiver;
  /** The highest stream ID that the client has opened. */
  lastStreamId = 0;
  /**
   * The highest stream ID that may have been processed. GOAWAY reports it, and clients retry calls
   * on later streams.
   */
  private lastProcessedId = 0;
  private share: AddressFlow;
  /** The client that `share` belongs to. */
  private sharing: ClientCosts | undefined = undefined;
  /** The unread rest of a chunk, waiting to be scheduled. */
  private unread: { readonly chunk: Uint8Array; readonly end: number } | undefined = undefined;
  /** Streams opened by the current chunk. */
  private fresh: Stream[] = [];
  /** Set once the final GOAWAY is sent. Later streams are ignored. */
  goneAway = false;
  draining = false;
  private failed = false;

  constructor(socket: Socket, peer: PeerInfo, options: ConnectionOptions) {
    this.socket = socket;
    this.peer = peer;
    this.options = options;
    this.hold = new MemoryAccount(options.budget, socket, peer);
    this.windows = new ReceiveWindows(this);
    this.hold.onEvicted = () => this.gone();
    this.share = this.join();
    this.receiver = new Receiver(this);
    this.sender = new Sender(
      socket,
      this.hold,
      options.flushQueue,
      (stream) => this.forget(stream, stream.remoteClosed ? ClosedBy.Client : ClosedBy.Server),
      (bytes) => this.receiver.onResponseSent(bytes),
      peer,
    );
    this.keepalive = new Keepalive(options, {
      ping: () => this.sender.push(pingFrame(false, KEEPALIVE_PING)),
      dead: () => this.socket.destroy(),
    });
    this.sendPreface();
    onChunks(socket, (chunk) => this.received(chunk));
    socket.on('drain', () => this.resumeReading());
    // As in grpc-go, a half-close from the client ends the connection.
    socket.on('end', () => this.socket.destroy());
    socket.on('error', () => this.socket.destroy());
    socket.on('close', () => this.gone());
  }

  get openStreams(): number {
    return this.streams.size;
  }

  private sendPreface(): void {
    const { maxConcurrentStreams, streamWindowBytes, maxHeaderListBytes } = this.options;
    const settings: [number, number][] = [
      [SettingId.InitialWindowSize, streamWindowBytes],
      [SettingId.MaxHeaderListSize, maxHeaderListBytes],
    ];
    if (maxConcurrentStreams < 0xffff_ffff) {
      settings.push([SettingId.MaxConcurrentStreams, maxConcurrentStreams]);
    }
    this.sender.push(settingsFrame(settings));
    this.windows.received(0);
    this.windows.adjust();
  }

  /** Consumes bytes that follow the client preface. */
  received(chunk: Uint8Array): void {
    if (this.failed) return;
    this.keepalive.heard();
    this.receiver.keepsChunk = false;
    if (this.peer.client !== this.sharing) this.changeShare();
    this.read(chunk, 0);
  }

  private read(chunk: Uint8Array, from: number): void {
    const { receiver } = this;
    const flow = this.options.readScheduler.flowOf(this.share);
    let end: number;
    const work = this.peer.client?.work;
    const beganMs = work?.begin(this.peer.client) ?? 0;
    try {
      end = receiver.read(chunk, from, flow);
    } catch (error) {
      this.fail(error);
      return;
    } finally {
      work?.end(beganMs);
    }
    if (end < chunk.length && flow !== undefined) this.stopReading(chunk, end, flow);
    else if (!receiver.keepsChunk) freeChunk(chunk);
    if (this.fresh.length > 0) this.announceFresh();
    this.windows.adjust();
    if (this.sender.backlogBytes > this.options.pauseBytes) this.socket.pause();
  }

  /** Moves the connection to another flow after a call has identified the client. */
  private changeShare(): void {
    this.sharing = this.peer.client;
    this.options.readScheduler.leave(this.share);
    this.share = this.join();
  }

  private join(): AddressFlow {
    const { client, certificateCommonName, remoteAddress } = this.peer;
    const address = withoutPort(remoteAddress);
    return this.options.readScheduler.join(
      client?.user || certificateCommonName || address,
      address,
    );
  }

  /** Pauses reading so that other clients can be served. */
  private stopReading(chunk: Uint8Array, end: number, flow: Flow): void {
    this.unread = { chunk, end };
    this.socket.pause();
    this.options.readScheduler.wait(flow, this);
  }

  /** Called by the scheduler. */
  resumeChunk(): void {
    const { unread } = this;
    this.unread = undefined;
    if (unread === undefined || this.failed) return;
    this.read(unread.chunk, unread.end);
    if (this.sender.backlogBytes <= this.options.pauseBytes) this.resumeReading();
  }

  private announceFresh(): void {
    const fresh = this.fresh;
    this.fresh = [];
    for (const stream of fresh) if (!stream.localClosed) stream.sink?.opened();
  }

  private resumeReading(): void {
    if (this.unread === undefined && this.socket.isPaused()) this.socket.resume();
  }

  private fail(error: unknown): void {
    let code: ErrorCode = ErrorCode.InternalError;
    let message = 'internal error';
    if (error instanceof ConnectionError) {
      ({ code, message } = error);
    } else if (error instanceof HpackError) {
      code = ErrorCode.CompressionError;
      message = error.message;
    } else {
      this.options.logger.error('failed to handle a client frame', { error: stackOf(error) });
    }
    this.options.logger.debug('closing client connection', {
      'remote-addr': this.peer.remoteAddress,
      code,
      error: message,
    });
    this.shut(code, message);
  }

  /** Closes the connection with GOAWAY and discards further input. */
  shut(code: ErrorCode, message: string): void {
    if (this.failed || this.closed) return;
    this.failed = true;
    this.abortAll();
    this.sender.push(goAwayFrame(this.lastProcessedId, code, message));
    this.sender.end();
    this.socket.resume();
    const timer = this.options.clock.after(CLOSE_GRACE_MS, () => this.socket.destroy());
    this.socket.once('close', () => timer.cancel());
  }

  /** Starts a graceful shutdown (RFC 9113 section 6.8). */
  drain(): void {
    if (this.draining || this.failed || this.closed) return;
    this.draining = true;
    // Accept requests that are already in flight, and send the final stream ID one round trip
    // later.
    this.sender.push(goAwayFrame(MAX_STREAM_ID, ErrorCode.NoError, 'graceful_stop'));
    this.sender.push(pingFrame(false, DRAIN_PING));
    const timer = this.options.clock.after(CLOSE_GRACE_MS, () => this.goAwayNow());
    this.socket.once('close', () => timer.cancel());
  }

  /** Sends the final GOAWAY. Later streams are ignored. */
  goAwayNow(): void {
    if (this.goneAway || this.failed || this.closed) return;
    this.goneAway = true;
    this.sender.push(goAwayFrame(this.lastProcessedId, ErrorCode.NoError, ''));
    this.endIfDrained();
  }

  private endIfDrained(): void {
    if (!this.goneAway || this.streams.size > 0 || this.failed) return;
    this.failed = true;
    this.sender.end();
    // The last response may still be in flight. Any socket activity restarts this timeout.
    this.socket.setTimeout(SILENCE_MS, () => this.socket.destroy());
  }

  private gone(): void {
    if (this.closed) return;
    this.closed = true;
    this.failed = true;
    this.keepalive.stop();
    this.abortAll();
    this.hold.close();
    this.options.readScheduler.leave(this.share);
    this.options.onClose(this);
  }

  private abortAll(): void {
    const streams = [...this.streams.values()];
    for (const stream of streams) {
      stream.localClosed = true;
      this.forget(stream, ClosedBy.Server);
      stream.sink?.aborted();
    }
  }

  // Streams

  /** Ends a stream with RST_STREAM. */
  reset(stream: Stream, code: ErrorCode): void {
    if (stream.localClosed && !this.streams.has(stream.id)) return;
    stream.localClosed = true;
    this.forget(stream, ClosedBy.Server);
    this.sender.push(resetFrame(stream.id, code));
    stream.sink?.aborted();
  }

  forget(stream: Stream, by: ClosedBy): void {
    if (!this.streams.delete(stream.id)) return;
    this.closedStreams.add(stream.id, by);
    this.sender.discard(stream);
    stream.ending = undefined;
    stream.sink?.closed?.();
    if (--stream.users === 0) stream.charge.release();
    if (this.goneAway) this.endIfDrained();
  }

  /** Credits a completed call to the abuse meter. */
  creditCall(): void {
    this.receiver.creditCall();
  }

  /** Opens a stream once the request's headers are complete. */
  request(streamId: number, head: RequestHead, endStream: boolean): void {
    this.lastProcessedId = streamId;
    if (head.malformed !== undefined || (endStream && head.contentLength > 0)) {
      this.refuse(streamId, ErrorCode.ProtocolError);
      return;
    }
    const isFull =
      Math.max(this.streams.size, this.runningCalls) >= this.options.maxConcurrentStreams;
    const charge = isFull ? undefined : this.hold.tryCharge(overheadBytes(head));
    if (charge === undefined) {
      this.refuse(streamId, ErrorCode.RefusedStream);
      return;
    }
    const stream = new Stream(
      this,
      streamId,
      head,
      charge,
      this.windows.initialBytes,
      this.receiver.peer.initialWindowBytes,
    );
    stream.remoteClosed = endStream;
    this.streams.set(streamId, stream);
    this.runningCalls++;
    this.options.onRequest(stream);
    if (stream.localClosed) return;
    this.fresh.push(stream);
    if (endStream) stream.sink?.frameEnd(true);
  }

  callSettled(stream: Stream): void {
    this.runningCalls--;
    if (--stream.users === 0) stream.charge.release();
    else stream.charge.endKeeping();
  }

  /** Resets a stream without opening it. */
  refuse(streamId: number, code: ErrorCode): void {
    this.receiver.charge(Cost.Stray, 'refused HEADERS');
    this.closedStreams.add(streamId, ClosedBy.Server);
    this.sender.push(resetFrame(streamId, code));
  }
}

const KEEPALIVE_PING = Buffer.alloc(8);

/**
 * Decoded fields take about twice their nominal size, because each is an object with two strings.
 */
function overheadBytes(head: RequestHead): number {
  return CALL_BYTES + 2 * head.listBytes;
}
