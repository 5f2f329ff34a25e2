// Writes the protobuf wire format into a buffer that is sized up front and allocated once. Each
// size function mirrors a Writer method.
import { utf8Length, writeUtf8 } from '../base/text.ts';

const TWO_32 = 0x1_0000_0000;

/**
 * Splits a bigint through a typed array, because each shift or mask would allocate. Negative values
 * wrap as two's complement.
 */
const WIDE = new BigUint64Array(1);
const HALVES = new Uint32Array(WIDE.buffer);
/** The order of the halves depends on endianness. */
const LOW = new Uint8Array(new Uint16Array([1]).buffer)[0] === 1 ? 0 : 1;
const HIGH = 1 - LOW;

/** The varint size of a number below 2^53. A negative number takes 10 bytes. */
export function varintSize(value: number): number {
  if (value < 0) return 10;
  if (value < 0x80) return 1;
  if (value < 0x4000) return 2;
  if (value < 0x20_0000) return 3;
  if (value < 0x1000_0000) return 4;
  let size = 5;
  for (let rest = value / 0x8_0000_0000; rest >= 1; rest /= 128) size++;
  return size;
}

export function bigVarintSize(value: bigint): number {
  WIDE[0] = value;
  const high = HALVES[HIGH]!;
  if (high === 0) return varintSize(HALVES[LOW]!);
  // A division here makes V8 reoptimize repeatedly.
  if (high < 0x8) return 5;
  if (high < 0x400) return 6;
  if (high < 0x2_0000) return 7;
  if (high < 0x100_0000) return 8;
  return high < 0x8000_0000 ? 9 : 10;
}

/** Combines two unsigned 32-bit halves. */
export function bigFromWords(low: number, high: number): bigint {
  HALVES[LOW] = low;
  HALVES[HIGH] = high;
  return WIDE[0]!;
}

/** The size of `length` bytes plus their length prefix. */
export function delimitedSize(length: number): number {
  return varintSize(length) + length;
}

export function stringSize(text: string): number {
  return delimitedSize(utf8Length(text));
}

/** A cursor that writes into `bytes`, which the caller must have sized to fit. */
export class Writer {
  readonly bytes: Uint8Array;
  position: number;

  constructor(bytes: Uint8Array, position = 0) {
    this.bytes = bytes;
    this.position = position;
  }

  /** Writes an integer below 2^53. A negative one is written as 64-bit two's complement. */
  varint(value: number): void {
    const bytes = this.bytes;
    if (value >= 0 && value < 0x80) {
      bytes[this.position++] = value;
      return;
    }
    if (value < 0) {
      this.words(value >>> 0, Math.floor(value / TWO_32) >>> 0);
      return;
    }
    let rest = value;
    while (rest >= 0x1000_0000) {
      bytes[this.position++] = (rest % 128) | 0x80;
      rest = Math.floor(rest / 128);
    }
    while (rest >= 0x80) {
      bytes[this.position++] = (rest & 0x7f) | 0x80;
      rest >>>= 7;
    }
    bytes[this.position++] = rest;
  }

  bigVarint(value: bigint): void {
    WIDE[0] = value;
    this.words(HALVES[LOW]!, HALVES[HIGH]!);
  }

  fixed32(value: number): void {
    for (let shift = 0; shift < 32; shift += 8) this.bytes[this.position++] = value >>> shift;
  }

  fixed64(value: bigint): void {
    WIDE[0] = value;
    this.fixed32(HALVES[LOW]!);
    this.fixed32(HALVES[HIGH]!);
  }

  bool(value: boolean): void {
    this.bytes[this.position++] = value ? 1 : 0;
  }

  bytesField(value: Uint8Array): void {
    this.varint(value.length);
    this.bytes.set(value, this.position);
    this.position += value.length;
  }

  string(text: string): void {
    this.varint(utf8Length(text));
    this.position = writeUtf8(text, this.bytes, this.position);
  }

  private words(low: number, high: number): void {
    const bytes = this.bytes;
    while (high !== 0 || low >= 0x80) {
      bytes[this.position++] = (low & 0x7f) | 0x80;
      low = ((low >>> 7) | (high << 25)) >>> 0;
      high >>>= 7;
    }
    bytes[this.position++] = low;
  }
}
