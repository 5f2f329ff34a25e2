// Reads the protobuf wire format (https://protobuf.dev/programming-guides/encoding/). The
// per-message code is generated in gen/, and the entry points are in codec.ts.
import { textFromUtf8 } from '../base/text.ts';
import { bigFromWords } from './writer.ts';

/** The input is not a valid protobuf message. `offset` is where reading stopped. */
export class DecodeError extends Error {
  readonly offset: number;
  constructor(message: string, offset: number) {
    super(`${message} at byte ${offset}`);
    this.name = 'DecodeError';
    this.offset = offset;
  }
}

const TWO_32 = 0x1_0000_0000;
const SIGN_BIT = 0x8000_0000;
const HIGH_LIMIT = 0x20_0000; // hi word of 2^53
/**
 * Go allows 10,000 levels, which would overflow the stack here. This is enough for etcd's default
 * --max-txn-ops of 128, at two messages per transaction level.
 */
const MAX_NESTING = 1000;

/** A cursor over `bytes`. Reading past the end throws DecodeError. */
export class Reader {
  readonly bytes: Uint8Array;
  position = 0;
  private low = 0;
  private high = 0;
  private nesting = 0;

  constructor(bytes: Uint8Array) {
    this.bytes = bytes;
  }

  fail(message: string): never {
    throw new DecodeError(message, this.position);
  }

  /** The number and wire type of the next field. */
  tag(): number {
    const first = this.bytes[this.position];
    if (first !== undefined && first < 0x80) {
      this.position++;
      return first;
    }
    this.words();
    if (this.high !== 0) this.fail('field number out of range');
    return this.low;
  }

  /** A varint of at most 32 significant bits: uint32, enums, int32. Higher bits are dropped. */
  uint32(): number {
    const first = this.bytes[this.position];
    if (first !== undefined && first < 0x80) {
      this.position++;
      return first;
    }
    this.words();
    return this.low;
  }

  int32(): number {
    return this.uint32() | 0;
  }

  bool(): boolean {
    this.words();
    return this.low !== 0 || this.high !== 0;
  }

  /** Reads a uint64 as a number. Throws above 2^53 - 1. */
  uint64(): number {
    const first = this.bytes[this.position];
    if (first !== undefined && first < 0x80) {
      this.position++;
      return first;
    }
    this.words();
    if (this.high >= HIGH_LIMIT) this.fail('integer exceeds 2^53');
    return this.high * TWO_32 + this.low;
  }

  /** Reads an int64 as a number. Throws beyond ±(2^53 - 1). */
  int64(): number {
    const first = this.bytes[this.position];
    if (first !== undefined && first < 0x80) {
      this.position++;
      return first;
    }
    const value = this.signed();
    if (!Number.isSafeInteger(value)) this.fail('integer exceeds 2^53');
    return value;
  }

  /** Reads an int64 clamped to ±(2^53 - 1), for limits and durations. */
  int64Saturated(): number {
    const value = this.signed();
    if (value > Number.MAX_SAFE_INTEGER) return Number.MAX_SAFE_INTEGER;
    return value < -Number.MAX_SAFE_INTEGER ? -Number.MAX_SAFE_INTEGER : value;
  }

  uint64Big(): bigint {
    this.words();
    return bigFromWords(this.low, this.high);
  }

  int64Big(): bigint {
    this.words();
    const value = bigFromWords(this.low, this.high);
    return this.high < SIGN_BIT ? value : BigInt.asIntN(64, value);
  }

  fixed32(): number {
    const at = this.position;
    this.advance(4);
    const [a = 0, b = 0, c = 0, d = 0] = this.bytes.subarray(at, this.position);
    return (a | (b << 8) | (c << 16) | (d << 24)) >>> 0;
  }

  fixed64(): bigint {
    const low = this.fixed32();
    return bigFromWords(low, this.fixed32());
  }

  /** Reads and bounds-checks a field's length prefix, and returns the field's end offset. */
  end(): number {
    const length = this.length();
    const end = this.position + length;
    if (end > this.bytes.length) this.fail(`length ${length} runs past the end`);
    return end;
  }

  private length(): number {
    const first = this.bytes[this.position];
    if (first !== undefined && first < 0x80) {
      this.position++;
      return first;
    }
    this.words();
    return this.high * TWO_32 + this.low;
  }

  /** Like `end`, for recursive messages. Call `leave` after reading the message. */
  enter(): number {
    if (++this.nesting > MAX_NESTING) this.fail(`nested deeper than ${MAX_NESTING}`);
    return this.end();
  }

  leave(): void {
    this.nesting--;
  }

  /** Returns a view into the input, not a copy. */
  view(): Uint8Array {
    const end = this.end();
    const view = this.bytes.subarray(this.position, end);
    this.position = end;
    return view;
  }

  string(): string {
    const start = this.position;
    const text = textFromUtf8(this.view());
    if (text === undefined) throw new DecodeError('string is not valid UTF-8', start);
    return text;
  }

  /** Skips the field whose tag was just read. */
  skip(tag: number): void {
    if (tag >>> 3 === 0) this.fail('field number 0');
    switch (tag & 7) {
      case 0:
        this.words();
        return;
      case 1:
        this.advance(8);
        return;
      case 2:
        this.position = this.end();
        return;
      case 3:
        this.skipGroup(tag);
        return;
      case 5:
        this.advance(4);
        return;
      default:
        this.fail(`wire type ${tag & 7}`);
    }
  }

  /** Groups are deprecated, but may still occur as unknown fields. */
  private skipGroup(start: number): void {
    if (++this.nesting > MAX_NESTING) this.fail(`nested deeper than ${MAX_NESTING}`);
    for (;;) {
      const tag = this.tag();
      // An end-group tag is its start-group tag plus one.
      if (tag === start + 1) break;
      this.skip(tag);
    }
    this.nesting--;
  }

  private advance(count: number): void {
    if (this.position + count > this.bytes.length) this.fail('unexpected end');
    this.position += count;
  }

  private signed(): number {
    this.words();
    return (this.high | 0) * TWO_32 + this.low;
  }

  /** Reads a varint of up to 64 bits into `low` and `high`, both unsigned 32-bit words. */
  private words(): void {
    const bytes = this.bytes;
    let position = this.position;
    let low = 0;
    let high = 0;
    for (let shift = 0; ; shift += 7) {
      const byte = bytes[position++];
      if (byte === undefined) this.fail('unexpected end');
      const bits = byte & 0x7f;
      if (shift < 28) low |= bits << shift;
      else if (shift === 28) {
        low |= bits << 28;
        high = bits >>> 4;
      } else if (shift < 63) high |= bits << (shift - 32);
      else {
        if (byte > 1) this.fail('varint over 64 bits');
        high |= bits << 31;
      }
      if (byte < 0x80) {
        this.low = low >>> 0;
        this.high = high >>> 0;
        this.position = position;
        return;
      }
    }
  }
}
