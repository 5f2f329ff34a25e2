// Reads a segment record by record. `next` parses synchronously from a buffered chunk, and `fill`
// loads more.
import { assert } from '../../../foundation/base/assert.ts';
import { crc32c } from '../../../foundation/base/crc.ts';
import type { DiskFile } from '../../../foundation/base/world.ts';
import { DecodeError } from '../../../foundation/wire/reader.ts';
import { decode } from '../../../foundation/wire/codec.ts';
import { Record } from '../../../foundation/wire/gen/record.ts';
import { WalCorruptError } from './errors.ts';
import {
  FRAME_BYTES,
  RecordType,
  SECTOR_BYTES,
  type RecordHeader,
  paddingOf,
  readFrameLength,
  readRecordHeader,
} from './format.ts';
import { isTornWrite, isZero } from './torn.ts';

const CHUNK_BYTES = 1024 * 1024;

/**
 * - `record`: `type` and `data` hold the next record
 * - `fill`: call `fill`, then `next` again
 * - `end`: the segment ends at `position`, with end of file or zeros
 * - `torn`: a torn write starts at `position` (last segment only)
 */
export type Step = 'record' | 'fill' | 'end' | 'torn';

export class SegmentReader {
  readonly path: string;
  /** Offset of the next record. After `end` or `torn`, the end of the valid data. */
  position = 0;
  /** Offset of the record that was just returned. */
  recordOffset = 0;
  type = 0;
  /** Valid until the next `fill`, unless `keepChunk` is called first. */
  data: Uint8Array = new Uint8Array(0);
  /** The running CRC; undefined before the first record of the first segment. */
  crc: number | undefined;

  private readonly file: DiskFile;
  private readonly size: number;
  private readonly isLast: boolean;
  private readonly verifiedTo: number;
  private readonly header: RecordHeader = { type: 0, crc: 0, dataStart: 0, dataBytes: 0 };
  private buffer: Uint8Array = new Uint8Array(0);
  private chunk: Uint8Array = new Uint8Array(0);
  private chunkStart = 0;
  private wantedBytes = FRAME_BYTES;
  private isChunkKept = false;

  /**
   * @param isLast only the last segment may end in a torn write
   * @param verifiedTo records before this offset have already been verified
   */
  constructor(
    path: string,
    file: DiskFile,
    crc: number | undefined,
    isLast: boolean,
    verifiedTo = 0,
  ) {
    this.path = path;
    this.file = file;
    this.size = file.size();
    this.crc = crc;
    this.isLast = isLast;
    this.verifiedTo = verifiedTo;
  }

  /** Call this to retain views of the current record. */
  keepChunk(): void {
    this.isChunkKept = true;
  }

  /** Loads the bytes that the last step needed. */
  async fill(): Promise<void> {
    assert(this.position >= this.chunkStart, 'a segment is read forwards');
    const kept = this.chunk.subarray(this.position - this.chunkStart);
    const left = this.size - this.position;
    const length = Math.min(Math.max(CHUNK_BYTES, this.wantedBytes), left);
    const isReusable = !this.isChunkKept && this.buffer.length >= length;
    if (!isReusable) this.buffer = new Uint8Array(length);
    this.isChunkKept = false;
    const chunk = this.buffer.subarray(0, length);
    chunk.set(kept);
    const rest = chunk.subarray(kept.length);
    const count = await this.file.readAtAsync(rest, this.position + kept.length);
    if (count !== rest.length) this.fail('the file was truncated while being read');
    this.chunk = chunk;
    this.chunkStart = this.position;
  }

  next(): Step {
    const left = this.size - this.position;
    if (left === 0) return 'end';
    if (left < FRAME_BYTES) return this.tornOrFail(0, left, 'a length field is truncated');
    if (!this.has(FRAME_BYTES)) return 'fill';
    const recordBytes = readFrameLength(this.chunk, this.position - this.chunkStart);
    if (recordBytes === 0) return this.atZeros();
    if (recordBytes < 0) this.fail('a length field is invalid');
    const frameBytes = FRAME_BYTES + recordBytes + paddingOf(recordBytes);
    if (!this.has(Math.min(frameBytes, left))) return 'fill';
    if (frameBytes > left)
      return this.tornOrFail(recordBytes, left, 'a record runs past the end of the file');
    return this.read(recordBytes, frameBytes);
  }

  fail(reason: string, offset = this.position): never {
    throw new WalCorruptError(this.path, offset, reason);
  }

  private has(bytes: number): boolean {
    this.wantedBytes = bytes;
    return this.position + bytes <= this.chunkStart + this.chunk.length;
  }

  private read(recordBytes: number, frameBytes: number): Step {
    const start = this.position - this.chunkStart + FRAME_BYTES;
    assert(start + recordBytes <= this.chunk.length, 'a record is loaded before it is parsed');
    const problem = this.parse(start, start + recordBytes);
    if (problem !== undefined) return this.tornOrFail(recordBytes, frameBytes, problem);
    this.recordOffset = this.position;
    this.position += frameBytes;
    assert(this.position % 8 === 0, 'records are padded to 8 bytes');
    return 'record';
  }

  /** Parses the record at [start, end) of the chunk. Returns an error message if it is invalid. */
  private parse(start: number, end: number): string | undefined {
    const { header } = this;
    const data = this.locateData(start, end);
    if (data === undefined) return 'a record cannot be decoded';
    const { type, crc } = header;
    if (type < RecordType.Metadata || type > RecordType.Snapshot) {
      return `a record has unknown type ${type}`;
    }
    const expected =
      this.crc === undefined || this.position < this.verifiedTo ? crc : crc32c(this.crc, data);
    if (type === RecordType.Crc) {
      if (this.crc !== undefined && this.crc !== crc) return 'the checksum chain is broken';
    } else if (this.crc === undefined) {
      return 'the segment does not begin with a checksum record';
    } else if (crc !== expected) {
      return 'a checksum does not match';
    }
    this.crc = expected;
    this.type = type;
    this.data = data;
    return undefined;
  }

  /** Sets `header` from the record in [start, end) of the chunk and returns the record's data. */
  private locateData(start: number, end: number): Uint8Array | undefined {
    const { chunk, header } = this;
    const isUsual = readRecordHeader(chunk, start, end, header);
    if (isUsual && header.dataStart + Math.max(0, header.dataBytes) === end)
      return chunk.subarray(header.dataStart, end);
    const record = decodeRecord(chunk.subarray(start, end));
    if (record === undefined) return undefined;
    header.type = record.type;
    header.crc = record.crc;
    return record.data;
  }

  /** A zero length field marks preallocated space, unless the rest of its sector contains data. */
  private atZeros(): Step {
    const sectorEnd = this.position - (this.position % SECTOR_BYTES) + SECTOR_BYTES;
    const bytes = Math.min(sectorEnd, this.size) - this.position;
    if (!this.has(bytes)) return 'fill';
    const start = this.position - this.chunkStart;
    if (!isZero(this.chunk, start, start + bytes)) this.fail('a length field was zeroed');
    return 'end';
  }

  private tornOrFail(recordBytes: number, availableBytes: number, problem: string): Step {
    const start = this.position - this.chunkStart;
    const frame = {
      bytes: this.chunk.subarray(start, start + availableBytes),
      offset: this.position,
      recordBytes,
      isCutOff: availableBytes < FRAME_BYTES + recordBytes + paddingOf(recordBytes),
    };
    if (!this.isLast || (recordBytes !== 0 && !isTornWrite(frame))) this.fail(problem);
    return 'torn';
  }
}

/** The slow path, for records with a different field order. */
function decodeRecord(bytes: Uint8Array): Record | undefined {
  try {
    return decode(Record, bytes);
  } catch (error) {
    if (error instanceof DecodeError) return undefined;
    throw error;
  }
}
