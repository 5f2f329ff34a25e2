// Collects the keys that an applied request returns.
import { Slab, copyBytes, uninitializedBytes } from '../../foundation/base/index.ts';
import type { EncodedSink } from '../storage/index.ts';
import { KeyValue } from '../../foundation/wire/gen/kv.ts';
import { Writer, decode, delimitedSize } from '../../foundation/wire/index.ts';

/** Further keys stay encoded, because their objects would keep the collector busy. */
export const DECODED_KEYS = 500;
/** Further copies share their buffers, because allocating one each would cost more than reading. */
export const MANY_COPIES = 64;
const PART_BYTES = 64 * 1024;

export class ResultKeys implements EncodedSink {
  readonly decoded: KeyValue[] = [];
  private readonly tag: number;
  private readonly maxDecoded: number;
  private readonly parts: Uint8Array[] = [];
  private copies: Slab | undefined = undefined;
  private writer: Writer | undefined = undefined;

  /** @param tag of the response's field for the keys */
  constructor(tag: number, maxDecoded: number) {
    this.tag = tag;
    this.maxDecoded = maxDecoded;
  }

  add(encoded: Uint8Array): void {
    if (this.decoded.length < this.maxDecoded) {
      if (this.decoded.length === MANY_COPIES) this.copies = new Slab();
      this.decoded.push(decode(KeyValue, this.copies?.copy(encoded) ?? copyBytes(encoded)));
      return;
    }
    const writer = this.writerFor(1 + delimitedSize(encoded.length));
    writer.varint(this.tag);
    writer.bytesField(encoded);
  }

  /** Returns the encoded fields that follow `decoded`, if there are any. */
  finish(): Uint8Array[] | undefined {
    this.endPart();
    return this.parts.length > 0 ? this.parts : undefined;
  }

  private writerFor(size: number): Writer {
    const { writer } = this;
    if (writer !== undefined && writer.position + size <= writer.bytes.length) return writer;
    this.endPart();
    // A large key gets a buffer of its own size, so that little of any buffer stays unused.
    return (this.writer = new Writer(
      uninitializedBytes(8 * size > PART_BYTES ? size : PART_BYTES),
    ));
  }

  private endPart(): void {
    if (this.writer === undefined) return;
    const { bytes, position } = this.writer;
    const isMostlyUsed = 2 * position > bytes.length;
    this.parts.push(isMostlyUsed ? bytes.subarray(0, position) : copyBytes(bytes, 0, position));
    this.writer = undefined;
  }
}
