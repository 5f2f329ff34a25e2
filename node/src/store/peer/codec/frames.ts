// Splits a byte stream into frames, and long frames into parts, regardless of chunk boundaries. A
// part within one chunk is decoded in place; only a part that spans chunks is copied.
import type { Message } from '../../../foundation/wire/gen/raft.ts';
import { moveBytes, nextCapacity } from '../../../foundation/base/bytes.ts';
import { EMPTY_BYTES } from '../../../foundation/base/text.ts';
import { FRAME_LIMIT_BYTES } from '../limits.ts';

/** The peer sent an invalid raft stream. The connection is closed and redialed. */
export class StreamFormatError extends Error {
  override readonly name = 'StreamFormatError';
}

export abstract class FrameDecoder {
  protected readonly limitBytes: number;
  /** Set by `decode` when its result references the input bytes. */
  protected isViewed = false;
  /** Buffer for an incomplete part. */
  private part: Uint8Array = EMPTY_BYTES;
  private gathered = 0;
  private needed = 0;

  constructor(limitBytes = FRAME_LIMIT_BYTES) {
    this.limitBytes = limitBytes;
  }

  /**
   * Returns the length of the part at `start` if it is complete before `end`. Otherwise returns the
   * negated number of bytes, counted from `start`, that are needed to make progress. May be called
   * repeatedly for the same part.
   */
  protected abstract scan(bytes: Uint8Array, start: number, end: number): number;
  /**
   * Decodes the part that `scan` found. Returns undefined if it does not complete a message or is a
   * link heartbeat.
   */
  protected abstract decode(bytes: Uint8Array, start: number, end: number): Message | undefined;

  /**
   * Consumes a chunk and appends completed messages to `messages`. Returns true if a complete or
   * partial message references `input`.
   * @throws StreamFormatError or DecodeError for an invalid stream; the decoder cannot be used
   * afterwards
   */
  push(input: Uint8Array, messages: Message[]): boolean {
    let position = this.gathered > 0 ? this.complete(input, messages) : 0;
    this.isViewed = false;
    while (position < input.length) {
      const length = this.scan(input, position, input.length);
      if (length < 0) {
        this.need(-length);
        this.gather(input.subarray(position));
        break;
      }
      this.take(input, position, position + length, messages);
      position += length;
    }
    return this.isViewed;
  }

  /** Continues the incomplete part with bytes from `input`. Returns the offset of the next part. */
  private complete(input: Uint8Array, messages: Message[]): number {
    let position = 0;
    while (position < input.length) {
      const piece = input.subarray(position, position + this.needed - this.gathered);
      this.gather(piece);
      position += piece.length;
      if (this.gathered < this.needed) break;
      const length = this.scan(this.part, 0, this.gathered);
      if (length > 0) {
        this.take(this.part, 0, length, messages);
        this.part = EMPTY_BYTES;
        this.gathered = 0;
        break;
      }
      this.need(-length);
    }
    return position;
  }

  private take(bytes: Uint8Array, start: number, end: number, messages: Message[]): void {
    const message = this.decode(bytes, start, end);
    if (message !== undefined) messages.push(message);
  }

  private need(length: number): void {
    if (length > this.limitBytes) throw limitExceeded();
    this.needed = length;
  }

  private gather(piece: Uint8Array): void {
    const { part, gathered, needed } = this;
    const length = gathered + piece.length;
    if (length > part.length) {
      this.part = moveBytes(part, gathered, nextCapacity(part.length, length, needed));
    }
    this.part.set(piece, gathered);
    this.gathered = length;
  }
}

export function limitExceeded(): StreamFormatError {
  return new StreamFormatError('a peer message exceeds the size limit');
}

/**
 * Reads a big-endian 64-bit length or index.
 * @throws StreamFormatError above 2^53 - 1
 */
export function readUint64(bytes: Uint8Array, position: number): number {
  const high = readUint32(bytes, position);
  if (high >= 0x20_0000) throw new StreamFormatError('integer exceeds 2^53');
  return high * 0x1_0000_0000 + readUint32(bytes, position + 4);
}

function readUint32(bytes: Uint8Array, position: number): number {
  // The caller has checked the bounds.
  return (
    bytes[position]! * 0x100_0000 +
    ((bytes[position + 1]! << 16) | (bytes[position + 2]! << 8) | bytes[position + 3]!)
  );
}

export function writeUint64(bytes: Uint8Array, position: number, value: number): void {
  writeUint32(bytes, position, Math.floor(value / 0x1_0000_0000));
  writeUint32(bytes, position + 4, value >>> 0);
}

function writeUint32(bytes: Uint8Array, position: number, value: number): void {
  bytes[position] = value >>> 24;
  bytes[position + 1] = value >>> 16;
  bytes[position + 2] = value >>> 8;
  bytes[position + 3] = value;
}
