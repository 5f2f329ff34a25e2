// The receiving side of a connection: validates HEADERS and DATA frames (RFC 9113) and routes them
// to streams. Other frames are handled in control-frames.ts.
import { HpackDecoder } from '../hpack/decoder.ts';
import { AbuseMeter, Cost } from './abuse.ts';
import { ClosedBy } from './closed-streams.ts';
import type { Connection } from './connection.ts';
import { ControlFrames, isIdle } from './control-frames.ts';
import { ALL_FRAMES, FrameReader, type Frame, type FrameSink } from './frame-reader.ts';
import { resetFrame } from './frames.ts';
import { HeaderBlock, headersFragment } from './header-block.ts';
import { ConnectionError, ErrorCode, Flag, FrameType, HEADER_TABLE_BYTES } from './protocol.ts';
import { malformedTrailers, requestHead } from './request-head.ts';
import type { Flow } from './fair-scheduler.ts';
import type { PeerSettings } from './settings.ts';
import type { Stream } from './stream.ts';
import { Charge } from '../memory/charge.ts';

export class Receiver implements FrameSink {
  /** A view into the last chunk has been retained. */
  keepsChunk = false;
  private readonly connection: Connection;
  private readonly reader: FrameReader;
  private readonly hpack: HpackDecoder;
  private readonly abuse: AbuseMeter;
  private readonly control: ControlFrames;
  private headerBlock: HeaderBlock | undefined;
  private headerCharge: Charge | undefined = undefined;
  private dataStream: Stream | undefined;
  /**
   * For the current DATA frame: whether it had any payload, and its length minus the payload seen
   * so far.
   */
  private sawData = false;
  private paddingBytes = 0;

  constructor(connection: Connection) {
    const { options } = connection;
    this.connection = connection;
    this.reader = new FrameReader(this);
    this.hpack = new HpackDecoder(HEADER_TABLE_BYTES, options.maxHeaderListBytes);
    this.abuse = new AbuseMeter(options.clock.monotonicMs());
    this.control = new ControlFrames(connection, this.abuse);
  }

  /**
   * Reads frames up to the flow's remaining quantum. Returns the offset to resume at.
   * @throws ConnectionError or HpackError if the connection must be closed
   */
  read(chunk: Uint8Array, from: number, flow: Flow | undefined): number {
    const { reader } = this;
    reader.framesLeft = flow?.framesLeft ?? ALL_FRAMES;
    const end = reader.read(chunk, from);
    if (flow !== undefined) flow.framesLeft = reader.framesLeft;
    return end;
  }

  /** The client's settings. */
  get peer(): PeerSettings {
    return this.control.peer;
  }

  /** Records that `bytes` of HEADERS or DATA were sent. */
  onResponseSent(bytes: number): void {
    this.control.onResponseSent();
    this.abuse.sent(bytes);
  }

  /** Credits a completed call to the abuse meter. */
  creditCall(): void {
    this.abuse.creditCall();
  }

  // Frames: DATA

  dataBegins(streamId: number, length: number): void {
    this.expectNoContinuation();
    if (streamId === 0) throw new ConnectionError(ErrorCode.ProtocolError, 'DATA on stream 0');
    this.connection.windows.received(length);
    this.sawData = false;
    this.paddingBytes = length;
    this.dataStream = this.openForData(streamId);
    const stream = this.dataStream;
    if (stream === undefined) return;
    stream.receiveWindow -= length;
    if (stream.receiveWindow < -this.connection.windows.toleratedBytes) {
      this.dataStream = undefined;
      this.connection.reset(stream, ErrorCode.FlowControlError);
      return;
    }
    stream.unconsumedBytes += length;
  }

  private openForData(streamId: number): Stream | undefined {
    const stream = this.connection.streams.get(streamId);
    if (stream !== undefined && !stream.remoteClosed) return stream;
    if (stream === undefined && isIdle(this.connection, streamId)) {
      throw new ConnectionError(ErrorCode.ProtocolError, 'DATA on an idle stream');
    }
    this.charge(Cost.Stray, 'stray DATA');
    if (stream !== undefined) this.connection.reset(stream, ErrorCode.StreamClosed);
    else if (this.connection.closedStreams.reason(streamId) !== ClosedBy.Server) {
      this.connection.sender.push(resetFrame(streamId, ErrorCode.StreamClosed));
    }
    return undefined;
  }

  dataPiece(bytes: Uint8Array, start: number, end: number): void {
    this.sawData = true;
    this.paddingBytes -= end - start;
    const stream = this.dataStream;
    if (stream === undefined || stream.localClosed) return;
    stream.bodyBytes += end - start;
    if (stream.sink?.data(bytes, start, end) === true) this.keepsChunk = true;
  }

  dataEnds(endStream: boolean): void {
    if (!this.sawData && !endStream) this.charge(Cost.Small, 'empty DATA');
    const stream = this.dataStream;
    if (stream === undefined) return;
    this.dataStream = undefined;
    if (endStream) this.remoteEnds(stream);
    else if (!stream.localClosed) {
      // Padding counts toward flow control (RFC 9113 section 6.9.1), and no handler will consume
      // it.
      if (this.paddingBytes > 0) this.connection.windows.consumed(stream, this.paddingBytes);
      stream.sink?.frameEnd(false);
    }
  }

  private remoteEnds(stream: Stream): void {
    stream.remoteClosed = true;
    const declared = stream.head.contentLength;
    if (declared >= 0 && declared !== stream.bodyBytes && !stream.localClosed) {
      this.connection.reset(stream, ErrorCode.ProtocolError);
      return;
    }
    if (!stream.localClosed) stream.sink?.frameEnd(true);
  }

  // Frames: all others

  frame(frame: Frame): void {
    const { type, flags } = frame;
    if (type === FrameType.Continuation) {
      this.continuation(frame);
      return;
    }
    this.expectNoContinuation();
    if (!this.control.sawSettings && (type !== FrameType.Settings || (flags & Flag.Ack) !== 0)) {
      throw new ConnectionError(ErrorCode.ProtocolError, 'the preface lacks SETTINGS');
    }
    switch (type) {
      case FrameType.Headers:
        this.headers(frame);
        return;
      case FrameType.PushPromise:
        throw new ConnectionError(ErrorCode.ProtocolError, 'PUSH_PROMISE from a client');
      default:
        this.control.frame(frame);
    }
  }

  private expectNoContinuation(): void {
    if (this.headerBlock !== undefined) {
      throw new ConnectionError(ErrorCode.ProtocolError, 'CONTINUATION expected');
    }
  }

  private headers(frame: Frame): void {
    const { flags, streamId, bytes } = frame;
    if (streamId === 0 || (streamId & 1) === 0) {
      throw new ConnectionError(ErrorCode.ProtocolError, `HEADERS on stream ${streamId}`);
    }
    const fragment = headersFragment(frame);
    const endStream = (flags & Flag.EndStream) !== 0;
    if ((flags & Flag.EndHeaders) !== 0) {
      this.headerBlockEnds(streamId, endStream, bytes, fragment.start, fragment.end);
      return;
    }
    this.headerBlock = new HeaderBlock(
      streamId,
      endStream,
      this.connection.options.maxHeaderListBytes,
    );
    this.headerBlock.add(bytes, fragment.start, fragment.end);
    this.holdHeaders(fragment.end - fragment.start);
  }

  private continuation({ flags, streamId, bytes, start, end }: Frame): void {
    const block = this.headerBlock;
    if (block === undefined || block.streamId !== streamId) {
      throw new ConnectionError(ErrorCode.ProtocolError, 'unexpected CONTINUATION');
    }
    block.add(bytes, start, end);
    this.holdHeaders(end - start);
    if ((flags & Flag.EndHeaders) === 0) return;
    this.headerBlock = undefined;
    this.headerCharge?.release();
    this.headerBlockEnds(streamId, block.endStream, block.join(), 0, block.bytes);
  }

  /** A header block cannot be skipped, because it changes the decoder's table. */
  private holdHeaders(bytes: number): void {
    const { hold } = this.connection;
    if ((this.headerCharge ??= new Charge(hold)).tryAdd(bytes)) return;
    hold.evict();
    throw new ConnectionError(ErrorCode.EnhanceYourCalm, 'no memory for headers');
  }

  private headerBlockEnds(
    streamId: number,
    endStream: boolean,
    bytes: Uint8Array,
    start: number,
    end: number,
  ): void {
    const list = this.hpack.decode(bytes, start, end);
    const open = this.connection.streams.get(streamId);
    if (open !== undefined) {
      this.trailers(open, endStream, malformedTrailers(list.fields));
      return;
    }
    if (streamId <= this.connection.lastStreamId) {
      this.headersOnClosed(streamId);
      return;
    }
    this.connection.lastStreamId = streamId;
    if (this.connection.goneAway) return;
    if (list.tooLarge) {
      this.connection.refuse(streamId, ErrorCode.FrameSizeError);
      return;
    }
    this.connection.request(streamId, requestHead(list), endStream);
  }

  private headersOnClosed(streamId: number): void {
    const reason = this.connection.closedStreams.reason(streamId);
    if (reason === ClosedBy.Server) {
      this.charge(Cost.Stray, 'stray HEADERS');
      return;
    }
    throw reason === ClosedBy.Client
      ? new ConnectionError(ErrorCode.StreamClosed, 'HEADERS on a closed stream')
      : new ConnectionError(ErrorCode.ProtocolError, 'stream IDs must increase');
  }

  private trailers(stream: Stream, endStream: boolean, malformed: string | undefined): void {
    if (stream.remoteClosed) {
      throw new ConnectionError(ErrorCode.StreamClosed, 'HEADERS after END_STREAM');
    }
    if (!endStream || malformed !== undefined)
      this.connection.reset(stream, ErrorCode.ProtocolError);
    else this.remoteEnds(stream);
  }

  charge(points: number, what: string): void {
    this.abuse.charge(points, this.connection.options.clock.monotonicMs(), what);
  }
}
