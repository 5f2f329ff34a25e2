// Encodes consecutive records into a reusable buffer and maintains the CRC chain. Large payloads
// are referenced instead of copied.
import { assert } from '../../../foundation/base/assert.ts';
import { crc32c } from '../../../foundation/base/crc.ts';
import { EMPTY_BYTES } from '../../../foundation/base/text.ts';
import type { Codec } from '../../../foundation/wire/codec.ts';
import { Entry } from '../../../foundation/wire/gen/raft.ts';
import { Writer, varintSize } from '../../../foundation/wire/writer.ts';
import { FRAME_BYTES, RecordType, paddingOf, writeFrameLength } from './format.ts';

const INITIAL_BYTES = 256 * 1024;
/** A buffer that grows beyond this size is dropped after its batch. */
const RETAINED_BYTES = 8 * 1024 * 1024;

/** Payloads of at least this size are not copied. Their batch uses the thread pool anyway. */
const ZERO_COPY_BYTES = 64 * 1024;
/** The tag of Entry.data, which is the last field. */
const ENTRY_DATA_TAG = 0x22;

/**
 * Before the data length come the type (2 bytes), the crc (tag and up to 5 bytes) and the data tag.
 */
const CRC_BYTES = 5;
const BEFORE_LENGTH = 2 + 1 + CRC_BYTES + 1;

const DECLARED_LENGTH = 'the data of a record has the length that precedes it';

export class RecordEncoder {
  /** The running CRC after the last record. */
  crc: number;
  private writer = new Writer(new Uint8Array(INITIAL_BYTES));
  /** Referenced payloads, each with its insertion offset in the buffer. */
  private referenced: { readonly at: number; readonly data: Uint8Array }[] = [];

  constructor(crc: number) {
    this.crc = crc;
  }

  /** Total bytes added since `clear`. */
  get sizeBytes(): number {
    let size = this.writer.position;
    for (const { data } of this.referenced) size += data.length;
    return size;
  }

  /**
   * The buffered bytes, which are the complete output if `isOnePiece`. Valid until the next call.
   */
  get bytes(): Uint8Array {
    return this.writer.bytes.subarray(0, this.writer.position);
  }

  /** No payloads are referenced. */
  get isOnePiece(): boolean {
    return this.referenced.length === 0;
  }

  /** The complete output as a list of views. */
  get pieces(): Uint8Array[] {
    const { bytes, position } = this.writer;
    const pieces: Uint8Array[] = [];
    let from = 0;
    for (const { at, data } of this.referenced) {
      pieces.push(bytes.subarray(from, at), data);
      from = at;
    }
    if (from < position) pieces.push(bytes.subarray(from, position));
    return pieces;
  }

  clear(): void {
    if (this.writer.bytes.length > RETAINED_BYTES) {
      this.writer = new Writer(new Uint8Array(INITIAL_BYTES));
    }
    this.writer.position = 0;
    if (this.referenced.length > 0) this.referenced = [];
  }

  /** The entry's data must not be modified until it is written. */
  addEntry(entry: Entry): void {
    const { data } = entry;
    if (data.length < ZERO_COPY_BYTES) {
      this.addMessage(RecordType.Entry, Entry, entry);
      return;
    }
    const entryBytes = Entry.sizeOf(entry);
    const start = this.begin(RecordType.Entry, entryBytes, entryBytes - data.length);
    const { writer } = this;
    const dataStart = writer.position;
    Entry.write({ ...entry, data: EMPTY_BYTES }, writer);
    writer.varint(ENTRY_DATA_TAG);
    writer.varint(data.length);
    assert(writer.position - dataStart + data.length === entryBytes, DECLARED_LENGTH);
    this.finish(start, dataStart, data);
  }

  /** Adds a record that contains the encoded message. */
  addMessage<T>(type: RecordType, codec: Codec<T>, message: T): void {
    const dataBytes = codec.sizeOf(message);
    const start = this.begin(type, dataBytes);
    const dataStart = this.writer.position;
    codec.write(message, this.writer);
    assert(this.writer.position - dataStart === dataBytes, DECLARED_LENGTH);
    this.finish(start, dataStart);
  }

  addBytes(type: RecordType, data: Uint8Array): void {
    const start = this.begin(type, data.length);
    const dataStart = this.writer.position;
    this.writer.bytes.set(data, dataStart);
    this.writer.position += data.length;
    this.finish(start, dataStart);
  }

  /** Adds a segment's first record, which holds the running CRC and no data. */
  addCrc(): void {
    this.reserve(FRAME_BYTES + 3 + CRC_BYTES + 8);
    const start = this.writer.position;
    const { writer } = this;
    writer.position += FRAME_BYTES;
    writer.varint(0x08);
    writer.varint(RecordType.Crc);
    writer.varint(0x10);
    writer.varint(this.crc);
    this.close(start, EMPTY_BYTES);
  }

  /**
   * Reserves space and positions the writer at the data, assuming a CRC of maximum length.
   * @param copiedBytes the part of the data that is copied into the buffer
   */
  private begin(type: RecordType, dataBytes: number, copiedBytes = dataBytes): number {
    this.reserve(FRAME_BYTES + BEFORE_LENGTH + varintSize(dataBytes) + copiedBytes + 8);
    const { writer } = this;
    const start = writer.position;
    writer.position += FRAME_BYTES;
    writer.varint(0x08);
    writer.varint(type);
    writer.varint(0x10);
    writer.position += CRC_BYTES;
    writer.varint(0x1a);
    writer.varint(dataBytes);
    return start;
  }

  /**
   * The record's data is the buffer from `dataStart` to the writer's position, followed by `rest`.
   */
  private finish(start: number, dataStart: number, rest: Uint8Array = EMPTY_BYTES): void {
    const { writer } = this;
    const { bytes, position: end } = writer;
    let crc = crc32c(this.crc, bytes, dataStart, end);
    if (rest.length > 0) crc = crc32c(crc, rest);
    this.crc = crc;
    const crcStart = start + FRAME_BYTES + 3;
    const crcBytes = varintSize(crc);
    // One CRC in 16 has a shorter varint, so the bytes after it must be shifted.
    if (crcBytes < CRC_BYTES) bytes.copyWithin(crcStart + crcBytes, crcStart + CRC_BYTES, end);
    writer.position = crcStart;
    writer.varint(crc);
    writer.position = end - (CRC_BYTES - crcBytes);
    this.close(start, rest);
  }

  /** Writes the length field and padding of the record that ends with `rest`. */
  private close(start: number, rest: Uint8Array): void {
    const { bytes, position: end } = this.writer;
    const recordBytes = end - start - FRAME_BYTES + rest.length;
    const padding = paddingOf(recordBytes);
    // A typed array silently drops writes past its end.
    assert(end + padding <= bytes.length, 'a record fits in the space reserved for it');
    writeFrameLength(bytes, start, recordBytes);
    if (rest.length > 0) this.referenced.push({ at: end, data: rest });
    bytes.fill(0, end, end + padding);
    this.writer.position = end + padding;
  }

  private reserve(more: number): void {
    const { bytes, position } = this.writer;
    if (position + more <= bytes.length) return;
    const larger = new Uint8Array(Math.max(position + more, bytes.length * 2));
    larger.set(bytes.subarray(0, position));
    this.writer = new Writer(larger, position);
  }
}
