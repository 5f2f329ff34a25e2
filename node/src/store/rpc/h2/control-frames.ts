// Handles and validates control frames (RFC 9113): SETTINGS, PING, WINDOW_UPDATE, PRIORITY,
// RST_STREAM and GOAWAY.
import { Cost, type AbuseMeter } from './abuse.ts';
import { ClosedBy } from './closed-streams.ts';
import type { Connection } from './connection.ts';
import { readUint31, readUint32, type Frame } from './frame-reader.ts';
import { SETTINGS_ACK, pingFrame, resetFrame } from './frames.ts';
import {
  ConnectionError,
  ErrorCode,
  Flag,
  FrameType,
  HEADER_TABLE_BYTES,
  MAX_WINDOW_BYTES,
} from './protocol.ts';
import { PeerSettings } from './settings.ts';
import type { Stream } from './stream.ts';

/** Sent after the first GOAWAY. Its acknowledgement proves that the client has seen the GOAWAY. */
export const DRAIN_PING = Buffer.from([1, 6, 1, 8, 0, 3, 3, 9]);
/**
 * grpc-go's BDP ping, sent after receiving data unless one is already outstanding
 * (bdp_estimator.go).
 */
const BDP_PING = Buffer.from([2, 4, 16, 16, 9, 14, 7, 7]);
/** gRPC's keepalive rules: the early pings allowed per response, and the interval without calls. */
const SPARE_PINGS = 2;
const IDLE_PING_INTERVAL_MS = 2 * 3600_000;

/** Section 5.1.1: even stream IDs belong to the server, which opens none. */
export const isIdle = ({ lastStreamId }: Connection, streamId: number): boolean =>
  (streamId & 1) === 0 || streamId > lastStreamId;

export class ControlFrames {
  readonly peer = new PeerSettings();
  sawSettings = false;
  private readonly connection: Connection;
  private readonly abuse: AbuseMeter;
  private pingedMs = -Infinity;
  private sparePings = SPARE_PINGS;

  constructor(connection: Connection, abuse: AbuseMeter) {
    this.connection = connection;
    this.abuse = abuse;
  }

  /** Sending HEADERS or DATA renews the client's allowance of pings. */
  onResponseSent(): void {
    this.pingedMs = -Infinity;
    this.sparePings = SPARE_PINGS;
  }

  frame(frame: Frame): void {
    const { type, streamId, start, end } = frame;
    switch (type) {
      case FrameType.Priority:
        this.priority(frame);
        return;
      case FrameType.RstStream:
        this.rstStream(streamId, end - start);
        return;
      case FrameType.Settings:
        this.settings(frame);
        return;
      case FrameType.Ping:
        this.ping(frame);
        return;
      case FrameType.GoAway:
        expectStreamZero(streamId, 'GOAWAY');
        if (end - start < 8) throw sizeError('GOAWAY');
        this.charge(Cost.Small, 'GOAWAY');
        return;
      case FrameType.WindowUpdate:
        this.windowUpdate(frame);
        return;
      default:
        // Section 4.1: unknown types are ignored.
        this.charge(Cost.Small, 'unknown');
    }
  }

  private priority({ streamId, bytes, start, end }: Frame): void {
    if (streamId === 0) throw new ConnectionError(ErrorCode.ProtocolError, 'PRIORITY on stream 0');
    this.charge(Cost.Small, 'PRIORITY');
    let code: ErrorCode = ErrorCode.NoError;
    if (end - start !== 5) code = ErrorCode.FrameSizeError;
    else if (readUint31(bytes, start) === streamId) code = ErrorCode.ProtocolError;
    if (code !== ErrorCode.NoError) this.streamError(streamId, code);
  }

  private streamError(streamId: number, code: ErrorCode): void {
    const stream = this.connection.streams.get(streamId);
    if (stream !== undefined) this.connection.reset(stream, code);
    else if (isIdle(this.connection, streamId)) {
      // RST_STREAM must not be sent on an idle stream.
      throw new ConnectionError(code, 'error on an idle stream');
    } else this.connection.sender.push(resetFrame(streamId, code));
  }

  private rstStream(streamId: number, length: number): void {
    if (streamId === 0)
      throw new ConnectionError(ErrorCode.ProtocolError, 'RST_STREAM on stream 0');
    if (length !== 4) throw sizeError('RST_STREAM');
    if (isIdle(this.connection, streamId)) {
      throw new ConnectionError(ErrorCode.ProtocolError, 'RST_STREAM on an idle stream');
    }
    this.charge(Cost.Reset, 'RST_STREAM');
    const stream = this.connection.streams.get(streamId);
    if (stream === undefined) return;
    stream.localClosed = true;
    stream.remoteClosed = true;
    this.connection.forget(stream, ClosedBy.Client);
    stream.sink?.aborted();
  }

  private settings({ flags, streamId, bytes, start, end }: Frame): void {
    expectStreamZero(streamId, 'SETTINGS');
    if ((flags & Flag.Ack) !== 0) {
      if (end > start) throw sizeError('SETTINGS');
      this.charge(Cost.Small, 'SETTINGS');
      return;
    }
    if (this.sawSettings) this.charge(Cost.Settings, 'SETTINGS');
    this.sawSettings = true;
    const windowBefore = this.peer.initialWindowBytes;
    this.peer.apply(bytes, start, end);
    if (this.peer.headerTableBytes < HEADER_TABLE_BYTES)
      this.connection.sender.owesTableUpdate = true;
    const change = this.peer.initialWindowBytes - windowBefore;
    if (change !== 0) {
      for (const stream of this.connection.streams.values()) this.growSendWindow(stream, change);
    }
    this.connection.sender.push(SETTINGS_ACK);
  }

  private growSendWindow(stream: Stream, change: number): void {
    stream.sendWindow += change;
    if (stream.sendWindow > MAX_WINDOW_BYTES) {
      throw new ConnectionError(ErrorCode.FlowControlError, 'stream window exceeds 2^31 - 1');
    }
    this.connection.sender.list(stream);
  }

  private ping({ flags, streamId, bytes, start, end }: Frame): void {
    expectStreamZero(streamId, 'PING');
    if (end - start !== 8) throw sizeError('PING');
    const data = bytes.subarray(start, end);
    if ((flags & Flag.Ack) !== 0) {
      this.charge(Cost.Small, 'PING');
      if (this.connection.draining && DRAIN_PING.equals(data)) this.connection.goAwayNow();
      return;
    }
    const { delayed } = this.connection.sender;
    if (BDP_PING.equals(data)) delayed.pushBdpAck(pingFrame(true, data));
    else delayed.push(pingFrame(true, data));
    const nowMs = this.connection.options.clock.monotonicMs();
    this.abuse.charge(Cost.Small, nowMs, 'PING');
    // etcd serves TLS through Go's net/http, which does not limit pings.
    const { peer, streams, options } = this.connection;
    if (peer.isSecure) return;
    const intervalMs = streams.size > 0 ? options.keepaliveMinTimeMs : IDLE_PING_INTERVAL_MS;
    if (nowMs - this.pingedMs < intervalMs && --this.sparePings < 0)
      throw new ConnectionError(ErrorCode.EnhanceYourCalm, 'too_many_pings');
    this.pingedMs = nowMs;
  }

  private windowUpdate({ streamId, bytes, start, end }: Frame): void {
    if (end - start !== 4) throw sizeError('WINDOW_UPDATE');
    this.charge(Cost.Small, 'WINDOW_UPDATE');
    const increment = readUint32(bytes, start) & 0x7fff_ffff;
    if (streamId === 0) this.connectionWindowUpdate(increment);
    else this.streamWindowUpdate(streamId, increment);
  }

  private connectionWindowUpdate(increment: number): void {
    if (increment === 0) throw new ConnectionError(ErrorCode.ProtocolError, 'WINDOW_UPDATE of 0');
    const { sender } = this.connection;
    sender.windowBytes += increment;
    if (sender.windowBytes > MAX_WINDOW_BYTES) {
      throw new ConnectionError(ErrorCode.FlowControlError, 'connection window exceeds 2^31 - 1');
    }
    sender.resume();
  }

  private streamWindowUpdate(streamId: number, increment: number): void {
    const stream = this.connection.streams.get(streamId);
    if (stream === undefined) {
      if (isIdle(this.connection, streamId)) {
        throw new ConnectionError(ErrorCode.ProtocolError, 'WINDOW_UPDATE on an idle stream');
      }
      return;
    }
    if (increment === 0) this.connection.reset(stream, ErrorCode.ProtocolError);
    else if (stream.sendWindow + increment > MAX_WINDOW_BYTES) {
      this.connection.reset(stream, ErrorCode.FlowControlError);
    } else this.growSendWindow(stream, increment);
  }

  private charge(points: number, what: string): void {
    this.abuse.charge(points, this.connection.options.clock.monotonicMs(), what);
  }
}

function expectStreamZero(streamId: number, what: string): void {
  if (streamId !== 0) {
    throw new ConnectionError(ErrorCode.ProtocolError, `${what} on stream ${streamId}`);
  }
}

function sizeError(what: string): ConnectionError {
  return new ConnectionError(ErrorCode.FrameSizeError, `${what} has an invalid length`);
}
