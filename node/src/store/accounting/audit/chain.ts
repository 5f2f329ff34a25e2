// The audit log's hash chain: modifying or removing a record invalidates the next hash. Each hash
// covers the file's text from the previous hash up to its own position. Each file starts with a
// header that links it to the previous file.
//
//   {"chain":"qM0…","after":1041,"hash":"9fQ…"}  header: follows record 1041, whose hash was 9fQ…
//   {"seq":1042,"time":"…",…}                    ┐
//   {"seq":1043,"time":"…",…,"hash":"b2X…"}      ┴ sha256 of `9fQ…"}⏎{"seq":1042,…}⏎{"seq":1043,…`
//
// Hashing every record would cost more than the rest of auditing, so on a busy member one hash
// covers up to 16 records.
import { hash, randomBytes } from 'node:crypto';
import { Fragment, writeNumber, writeFragment } from './bytes.ts';

/** A position in the chain: the record that the next ones follow. */
export interface ChainPosition {
  /** The chain ID, which stays the same across restarts and rotations. */
  readonly chain: string;
  readonly seq: number;
  readonly hash: string;
}

/** Records that are written together, and the chain position before them. */
export interface Batch {
  readonly bytes: Uint8Array;
  readonly before: ChainPosition;
}

export const MAX_RECORDS_PER_HASH = 16;
const HASH_LENGTH = 43;
/** The text that follows a hash and ends its line. */
export const LINE_END = '"}\n';
const LINK_BYTES = HASH_LENGTH + LINE_END.length;
const SEQ = new Fragment('{"seq":');
const COMMA = 0x2c;
/** Ends a record without a hash. Overwritten if the record is sealed later. */
const OPEN_END = new Fragment('}\n');
/** Space for the sequence number, the hash and their field names. */
const SEAL_LENGTH = 96;
/** The most UTF-8 bytes that one UTF-16 code unit can need. */
const MAX_UNIT_BYTES = 3;

export function newChain(): ChainPosition {
  const first = randomBytes(32).toString('base64url');
  return { chain: randomBytes(12).toString('base64url'), seq: 0, hash: first };
}

export const headLine = ({ chain, seq, hash: before }: ChainPosition): string =>
  `{"chain":"${chain}","after":${seq},"hash":"${before}${LINE_END}`;

/** @param text from the start of the previous hash up to the new hash field */
export const hashOf = (text: string | Uint8Array): string => hash('sha256', text, 'base64url');

/** Upper bound on the bytes that a record needs in a batch. */
export const maxBytesOf = ({ length }: AuditRecord): number =>
  (length + SEAL_LENGTH) * MAX_UNIT_BYTES;

/** A batch that is being filled. */
export class OpenBatch implements Batch {
  readonly before: ChainPosition;
  readonly buffer: Buffer;
  private seq: number;
  private hash: string;
  /**
   * Offset of the last hash. The hash that precedes the batch is at the start of the buffer, but is
   * not written out again.
   */
  private linkAt = 0;
  private end = LINK_BYTES;
  private unsealed = 0;

  constructor(before: ChainPosition, buffer: Buffer) {
    this.before = before;
    this.buffer = buffer;
    this.seq = before.seq;
    this.hash = before.hash;
    buffer.write(before.hash + LINE_END, 0);
  }

  /** Complete only after `seal`. */
  get bytes(): Uint8Array {
    return this.buffer.subarray(LINK_BYTES, this.end);
  }

  get length(): number {
    return this.end - LINK_BYTES;
  }

  hasSpace(bytes: number): boolean {
    return this.buffer.length - this.end >= bytes;
  }

  add(record: AuditRecord): void {
    const { buffer } = this;
    let end = writeFragment(buffer, this.end, SEQ);
    end = writeNumber(buffer, end, ++this.seq);
    buffer[end++] = COMMA;
    if (typeof record === 'string') end += buffer.write(record, end);
    else end = record.write(buffer, end);
    this.end = writeFragment(buffer, end, OPEN_END);
    if (++this.unsealed === MAX_RECORDS_PER_HASH) this.seal();
  }

  /** Hashes the pending records and returns the new chain position. */
  seal(): ChainPosition {
    const { buffer } = this;
    if (this.unsealed > 0) {
      const end = this.end - OPEN_END.bytes.length;
      this.hash = hashOf(buffer.subarray(this.linkAt, end));
      this.end = end + buffer.write(`,"hash":"${this.hash}${LINE_END}`, end);
      this.linkAt = this.end - LINK_BYTES;
      this.unsealed = 0;
    }
    return { chain: this.before.chain, seq: this.seq, hash: this.hash };
  }
}

export interface ReadRecord {
  readonly seq: number;
  /** The line up to its hash, or the whole line if it has none. */
  readonly body: string;
  readonly hash: string | undefined;
}

/**
 * Returns undefined if the line is not a record. Quotes inside strings are escaped, so a value
 * cannot imitate the hash field.
 */
export function readRecord(line: string): ReadRecord | undefined {
  const match = /^(\{"seq":(\d{1,15}),.*?)(?:,"hash":"([\w-]{43})"\}|\})$/s.exec(line);
  if (match === null) return undefined;
  const [, body = '', seq, sealed] = match;
  return { seq: Number(seq), body: sealed === undefined ? line : body, hash: sealed };
}

export function readHead(line: string): ChainPosition | undefined {
  const match = /^\{"chain":"([\w-]{16})","after":(\d{1,15}),"hash":"([\w-]{43})"\}$/.exec(line);
  if (match === null) return undefined;
  const [, chain = '', seq, before = ''] = match;
  return { chain, seq: Number(seq), hash: before };
}

export interface RecordSummary {
  readonly time: string | undefined;
  readonly member: string | undefined;
  readonly event: string | undefined;
}

const FIRST_FIELDS =
  /^\{"seq":\d+(?:,"time":"([^"]*)")?(?:,"member":"((?:[^"\\]|\\.)*)")?(?:,"event":"([\w-]+)")?/;

/** Extracts a record's first fields without parsing all of it. */
export function summaryOf({ body }: ReadRecord): RecordSummary {
  const [, time, member, event] = FIRST_FIELDS.exec(body) ?? [];
  return { time, member, event };
}

/** A record's fields as JSON, without braces. */
export type AuditRecord = string | LazyRecord;

export interface LazyRecord {
  /** Upper bound on the serialized size in bytes. */
  readonly length: number;
  /** Returns the end offset. */
  write(target: Buffer, at: number): number;
}
