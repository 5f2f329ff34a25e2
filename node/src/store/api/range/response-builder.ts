// Builds an encoded RangeResponse directly from stored bytes: a stored mvccpb.KeyValue is, byte for
// byte, an element of `kvs`.
import type { MemoryPool } from '../../../foundation/base/index.ts';
import type { EncodedSink } from '../../storage/index.ts';
import { RangeResponse, type ResponseHeader } from '../../../foundation/wire/gen/rpc.ts';
import { EncodedMessage, Writer, delimitedSize } from '../../../foundation/wire/index.ts';

/** Large responses are built from pooled buffers of this size. */
export const PIECE_BYTES = 64 * 1024;
/** Initial space after the header, enough for one small element and the trailing fields. */
const FIRST_BYTES = 512;
/** Responses up to this size get their own allocation. Larger ones use pooled buffers. */
const MAX_UNPOOLED_BYTES = 16 * 1024;
/**
 * Space for fields that are never split across buffers: `more` with `count`, or an element's tag
 * with its length.
 */
const UNSPLITTABLE_BYTES = 12;
/** RangeResponse.kvs: field 2, length-delimited. */
const KVS_TAG = 18;

export interface ResponseMemory {
  /** A pool of buffers of PIECE_BYTES. */
  readonly pool: MemoryPool;
  /** Called before each key is added. It throws to abandon the response. */
  use(bytes: number): void;
}

export class RangeResponseBuilder implements EncodedSink {
  private readonly memory: ResponseMemory | undefined;
  private readonly parts: Uint8Array[] = [];
  private readonly pieces: Uint8Array[] = [];
  private partsBytes = 0;
  private writer: Writer;

  /** Without `memory`, the buffers are left to the garbage collector. */
  constructor(header: ResponseHeader | undefined, memory?: ResponseMemory) {
    this.memory = memory;
    const head: RangeResponse = { header, kvs: [], more: false, count: 0 };
    this.writer = new Writer(new Uint8Array(RangeResponse.sizeOf(head) + FIRST_BYTES));
    RangeResponse.write(head, this.writer);
  }

  add(encoded: Uint8Array, following: number): void {
    const size = 1 + delimitedSize(encoded.length);
    this.memory?.use(size);
    this.reserve(size, following);
    this.writer.varint(KVS_TAG);
    this.writer.varint(encoded.length);
    let rest = encoded;
    for (let { freeBytes } = this; rest.length > freeBytes; freeBytes = PIECE_BYTES) {
      this.write(rest.subarray(0, freeBytes));
      rest = rest.subarray(freeBytes);
      this.nextPiece();
    }
    this.write(rest);
  }

  /** Nothing can be added afterwards. */
  finish(more: boolean, count: number): EncodedMessage {
    const tail: RangeResponse = { header: undefined, kvs: [], more, count };
    this.reserve(RangeResponse.sizeOf(tail), 0);
    RangeResponse.write(tail, this.writer);
    this.endPart();
    const release = this.pieces.length === 0 ? undefined : this.release.bind(this);
    return new EncodedMessage(this.parts, this.partsBytes, release);
  }

  /** Returns the buffers to the pool after the response is sent or abandoned. */
  release(): void {
    for (const piece of this.pieces.splice(0)) this.memory?.pool.release(piece);
  }

  /** Returns the buffer of the oldest unreleased part, if it has one from the pool. */
  releasePart(part: Uint8Array): void {
    const [piece] = this.pieces;
    if (piece?.buffer !== part.buffer || piece.byteOffset !== part.byteOffset) return;
    this.pieces.shift();
    this.memory?.pool.release(piece);
  }

  private get freeBytes(): number {
    return this.writer.bytes.length - this.writer.position;
  }

  private write(bytes: Uint8Array): void {
    this.writer.bytes.set(bytes, this.writer.position);
    this.writer.position += bytes.length;
  }

  /**
   * Switches to a new buffer unless `size` bytes fit in the current one or can be split across it.
   */
  private reserve(size: number, following: number): void {
    if (this.freeBytes >= size || (this.pieces.length > 0 && this.freeBytes >= UNSPLITTABLE_BYTES))
      return;
    const wanted = size * (1 + following) + UNSPLITTABLE_BYTES;
    if (this.partsBytes + this.writer.position + wanted > MAX_UNPOOLED_BYTES) this.nextPiece();
    else this.continueIn(new Uint8Array(wanted));
  }

  private nextPiece(): void {
    const piece = this.memory?.pool.take() ?? new Uint8Array(PIECE_BYTES);
    this.pieces.push(piece);
    this.continueIn(piece);
  }

  private continueIn(bytes: Uint8Array): void {
    this.endPart();
    this.writer = new Writer(bytes);
  }

  private endPart(): void {
    const { bytes, position } = this.writer;
    if (position > 0) this.parts.push(bytes.subarray(0, position));
    this.partsBytes += position;
  }
}
