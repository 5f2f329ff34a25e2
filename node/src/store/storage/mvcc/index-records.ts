// The index in the checkpoint: a header, then pieces of records. A record is a revision without its
// value. The records of one key ascend. All numbers are varints.
//
//   header   finished compaction | sorted count
//   record   key length + 1 | key | main | sub | stored size | version + 1 | created | lease
//
// The first number is 0 if the key is that of the previous record in the piece. A tombstone has
// version -1 and ends after it.
import {
  NO_LEASE,
  latin1FromRange,
  writeLatin1,
  type DiskFile,
  type LeaseId,
} from '../../../foundation/base/index.ts';
import { Reader, Writer } from '../../../foundation/wire/index.ts';
import { INDEX_FRAME, readFrames } from '../backend/checkpoint-format.ts';
import type { RevisionPool } from './revision-pool.ts';

/** The seven numbers of a record. */
const MAX_NUMBER_BYTES = 70;

/** One instance is reused for many records. */
export class IndexRecord {
  /** The key is [keyStart, keyEnd) of the bytes that are passed with the record. */
  keyStart = 0;
  keyEnd = 0;
  main = 0;
  sub = 0;
  /** The size of the revision and the value in the bucket. */
  storedBytes = 0;
  /** -1 for a tombstone. */
  version = 0;
  created = 0;
  lease: LeaseId = NO_LEASE;

  /**
   * Reads the next record of a piece.
   * @throws DecodeError
   */
  read(reader: Reader): void {
    const isFirst = reader.position === 0;
    const length = reader.uint64() - 1;
    if (length >= 0) {
      this.keyStart = reader.position;
      this.keyEnd = reader.position += length;
    } else if (isFirst) reader.fail('the first record has no key');
    this.main = reader.uint64();
    this.sub = reader.uint32();
    this.storedBytes = reader.uint32();
    this.version = reader.uint64() - 1;
    const isDeleted = this.version < 0;
    this.created = isDeleted ? 0 : reader.int64();
    this.lease = NO_LEASE;
    if (isDeleted) return;
    // Most keys have no lease, and a bigint is expensive.
    if (reader.bytes[reader.position] === 0) reader.position++;
    else this.lease = reader.int64Big();
  }
}

export interface KeyRevision {
  readonly key: string;
  readonly main: number;
  readonly sub: number;
  readonly isDeleted: boolean;
}

/** The revisions in the readable part of a checkpoint file, whichever commit it describes. */
export function* revisionsInCheckpoint(file: DiskFile): Generator<KeyRevision> {
  const record = new IndexRecord();
  let isHeader = true;
  for (const { kind, body } of readFrames(file, file.size())) {
    if (kind !== INDEX_FRAME) continue;
    for (const reader = new Reader(body); !isHeader && reader.position < body.length;) {
      record.read(reader);
      const { keyStart, keyEnd, main, sub, version } = record;
      yield { key: latin1FromRange(body, keyStart, keyEnd), main, sub, isDeleted: version < 0 };
    }
    isHeader = false;
  }
}

export interface IndexHeader {
  /** -1 if there was none. */
  readonly finishedCompaction: number;
  /** The number of leading records that are in key order. */
  readonly sortedCount: number;
}

export function encodeHeader(header: IndexHeader): Uint8Array {
  const writer = new Writer(new Uint8Array(MAX_NUMBER_BYTES));
  writer.varint(header.finishedCompaction);
  writer.varint(header.sortedCount);
  return writer.bytes.subarray(0, writer.position);
}

/** @throws DecodeError */
export function decodeHeader(bytes: Uint8Array): IndexHeader {
  const reader = new Reader(bytes);
  return { finishedCompaction: reader.int64(), sortedCount: reader.uint64() };
}

/** Encodes records into pieces of about `pieceBytes`. */
export class RecordWriter {
  /** Records added so far. */
  count = 0;
  /** How many of them are in key order. */
  sortedCount = 0;
  private readonly pieceBytes: number;
  private writer: Writer;
  private pieces: Uint8Array[] = [];
  private lastKey: string | undefined;

  constructor(pieceBytes: number) {
    this.pieceBytes = pieceBytes;
    this.writer = new Writer(new Uint8Array(pieceBytes));
  }

  get hasFullPiece(): boolean {
    return this.pieces.length > 0;
  }

  /** Adds the record at `record` of the pool. */
  add(key: string, pool: RevisionPool, record: number, lease: LeaseId): void {
    const needed = key.length + MAX_NUMBER_BYTES;
    if (this.writer.position + needed > this.pieceBytes) this.endPiece();
    if (needed > this.writer.bytes.length) this.writer = new Writer(new Uint8Array(needed));
    const { writer } = this;
    if (key === this.lastKey) writer.varint(0);
    else {
      writer.varint(key.length + 1);
      writer.position = writeLatin1(key, writer.bytes, writer.position);
      this.lastKey = key;
    }
    this.count++;
    writer.varint(pool.mainOf(record));
    writer.varint(pool.subOf(record));
    writer.varint(pool.ownBytesOf(record));
    if (pool.isTombstone(record)) return writer.varint(0);
    writer.varint(pool.versionOf(record) + 1);
    writer.varint(pool.createdOf(record));
    if (lease === NO_LEASE) writer.varint(0);
    else writer.bigVarint(lease);
  }

  /** Removes and returns the full pieces. */
  takeFull(): Uint8Array[] {
    const { pieces } = this;
    this.pieces = [];
    return pieces;
  }

  takeAll(): Uint8Array[] {
    this.endPiece();
    return this.takeFull();
  }

  private endPiece(): void {
    const { writer } = this;
    if (writer.position > 0) this.pieces.push(writer.bytes.slice(0, writer.position));
    writer.position = 0;
    this.lastKey = undefined;
  }
}
