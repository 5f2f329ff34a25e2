// Splits a byte stream into frames. Payloads are views into the socket's chunk. A frame that spans
// chunks is copied, except for DATA, which is delivered in pieces.
import {
  ConnectionError,
  ErrorCode,
  Flag,
  FRAME_HEADER_BYTES,
  FrameType,
  MAX_FRAME_BYTES,
} from './protocol.ts';

/** The payload is `bytes` [start, end). */
export interface Frame {
  readonly type: number;
  readonly flags: number;
  readonly streamId: number;
  readonly bytes: Uint8Array;
  readonly start: number;
  readonly end: number;
}

/** Receives frames in wire order. Any method may throw ConnectionError. */
export interface FrameSink {
  /** Starts a DATA frame. `length` includes padding, as flow control requires. */
  dataBegins(streamId: number, length: number): void;
  /** Part of the payload, without padding. Called zero or more times per frame. */
  dataPiece(bytes: Uint8Array, start: number, end: number): void;
  dataEnds(endStream: boolean): void;
  /** A complete non-DATA frame, valid only during the call. */
  frame(frame: Frame): void;
}

/** Effectively unlimited. */
export const ALL_FRAMES = 2 ** 30;

const State = { Header: 0, Data: 1, Other: 2 } as const;
type State = (typeof State)[keyof typeof State];

export class FrameReader {
  /** The number of frames that may be read before yielding to other clients. */
  framesLeft = ALL_FRAMES;
  private readonly sink: FrameSink;
  private readonly header = new Uint8Array(FRAME_HEADER_BYTES);
  private headerBytes = 0;
  private state: State = State.Header;
  private length = 0;
  private type = 0;
  private flags = 0;
  private streamId = 0;
  /** Remaining payload of the current DATA frame, excluding padding. */
  private dataLeft = 0;
  private paddingLeft = 0;
  private paddingKnown = false;
  /** Buffer for a non-DATA frame that spans chunks. */
  private partial: Uint8Array | undefined;
  private partialBytes = 0;

  constructor(sink: FrameSink) {
    this.sink = sink;
  }

  /**
   * Reads from `from` until the chunk ends or `framesLeft` frames have started. Returns the offset
   * to resume at.
   */
  read(chunk: Uint8Array, from = 0): number {
    let position = from;
    const end = chunk.length;
    while (position < end && this.framesLeft > 0) {
      if (this.state === State.Header) position = this.readHeader(chunk, position, end);
      else if (this.state === State.Data) position = this.readData(chunk, position, end);
      else position = this.readOther(chunk, position, end);
    }
    return position;
  }

  private readHeader(chunk: Uint8Array, at: number, end: number): number {
    if (this.headerBytes === 0 && end - at >= FRAME_HEADER_BYTES) {
      this.beginFrame(chunk, at);
      return at + FRAME_HEADER_BYTES;
    }
    const take = Math.min(FRAME_HEADER_BYTES - this.headerBytes, end - at);
    this.header.set(chunk.subarray(at, at + take), this.headerBytes);
    this.headerBytes += take;
    if (this.headerBytes === FRAME_HEADER_BYTES) {
      this.headerBytes = 0;
      this.beginFrame(this.header, 0);
    }
    return at + take;
  }

  private beginFrame(bytes: Uint8Array, at: number): void {
    this.framesLeft--;
    // The caller guarantees nine bytes at `at`.
    this.length =
      ((bytes[at] as number) << 16) | ((bytes[at + 1] as number) << 8) | (bytes[at + 2] as number);
    this.type = bytes[at + 3] as number;
    this.flags = bytes[at + 4] as number;
    this.streamId = readUint31(bytes, at + 5);
    if (this.length > MAX_FRAME_BYTES) {
      throw new ConnectionError(ErrorCode.FrameSizeError, `frame of ${this.length} bytes`);
    }
    if (this.type === FrameType.Data) {
      this.beginData();
    } else if (this.length === 0) {
      this.handOn(bytes, 0, 0);
    } else {
      this.state = State.Other;
    }
  }

  private handOn(bytes: Uint8Array, start: number, end: number): void {
    const { type, flags, streamId } = this;
    this.sink.frame({ type, flags, streamId, bytes, start, end });
  }

  private beginData(): void {
    this.sink.dataBegins(this.streamId, this.length);
    this.paddingKnown = (this.flags & Flag.Padded) === 0;
    this.dataLeft = this.length;
    this.paddingLeft = 0;
    if (!this.paddingKnown && this.length === 0) {
      throw new ConnectionError(ErrorCode.FrameSizeError, 'padded DATA without a pad length');
    }
    this.state = State.Data;
    if (this.length === 0) this.endData();
  }

  private endData(): void {
    this.state = State.Header;
    this.sink.dataEnds((this.flags & Flag.EndStream) !== 0);
  }

  private readData(chunk: Uint8Array, at: number, end: number): number {
    let position = at;
    if (!this.paddingKnown) {
      this.paddingKnown = true;
      this.paddingLeft = chunk[position++] as number; // read() has a byte left
      this.dataLeft -= 1 + this.paddingLeft;
      if (this.dataLeft < 0) {
        throw new ConnectionError(ErrorCode.ProtocolError, 'padding longer than the DATA frame');
      }
    }
    const data = Math.min(this.dataLeft, end - position);
    if (data > 0) {
      this.dataLeft -= data;
      this.sink.dataPiece(chunk, position, position + data);
      position += data;
    }
    if (this.dataLeft === 0) {
      const padding = Math.min(this.paddingLeft, end - position);
      this.paddingLeft -= padding;
      position += padding;
      if (this.paddingLeft === 0) this.endData();
    }
    return position;
  }

  private readOther(chunk: Uint8Array, at: number, end: number): number {
    const partial = this.partial;
    if (partial === undefined && end - at >= this.length) {
      this.state = State.Header;
      this.handOn(chunk, at, at + this.length);
      return at + this.length;
    }
    const target = partial ?? (this.partial = new Uint8Array(this.length));
    const take = Math.min(this.length - this.partialBytes, end - at);
    target.set(chunk.subarray(at, at + take), this.partialBytes);
    this.partialBytes += take;
    if (this.partialBytes === this.length) {
      this.partial = undefined;
      this.partialBytes = 0;
      this.state = State.Header;
      this.handOn(target, 0, this.length);
    }
    return at + take;
  }
}

/** A 31-bit big-endian number. The reserved bit is ignored, as RFC 9113 requires. */
export function readUint31(bytes: Uint8Array, at: number): number {
  return readUint32(bytes, at) & 0x7fff_ffff;
}

/** The caller guarantees four bytes at `at`. */
export function readUint32(bytes: Uint8Array, at: number): number {
  return (
    (((bytes[at] as number) << 24) |
      ((bytes[at + 1] as number) << 16) |
      ((bytes[at + 2] as number) << 8) |
      (bytes[at + 3] as number)) >>>
    0
  );
}
