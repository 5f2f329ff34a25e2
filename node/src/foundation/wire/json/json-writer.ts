// Writes JSON as UTF-8 bytes. A string would live on the heap, at several times its size while it
// is built.
import { base64FromBytes } from '../../base/bytes.ts';
import { EMPTY_BYTES, utf8FromText, writeLongUtf8 } from '../../base/text.ts';

const BASE64 = utf8FromText('ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/');
const PADDING = '='.charCodeAt(0);
/**
 * Node.js encodes base64 four times as fast as a loop, but each call costs as much as some
 * hundred bytes. The maximum keeps the strings small, and as a multiple of three needs no padding.
 */
const MIN_BLOCK_BYTES = 3 * 256;
const MAX_BLOCK_BYTES = 3 * 16_384;

export class JsonWriter {
  /** The number of bytes since the last `take`. */
  length = 0;
  /** Undefined if the writer only counts. */
  private buffer: Uint8Array | undefined;

  /** @param buffer is replaced if it is too small. Without one, nothing is stored */
  constructor(buffer?: Uint8Array) {
    this.buffer = buffer;
  }

  /** Returns what was written, as a view that the next write overwrites. */
  take(): Uint8Array {
    const written = this.buffer?.subarray(0, this.length) ?? EMPTY_BYTES;
    this.length = 0;
    return written;
  }

  ascii(text: string): void {
    const buffer = this.extend(text.length);
    if (buffer === undefined) return;
    const start = this.length - text.length;
    for (let i = 0; i < text.length; i++) buffer[start + i] = text.charCodeAt(i);
  }

  /** Appends bytes that are JSON already. */
  raw(bytes: Uint8Array): void {
    this.extend(bytes.length)?.set(bytes, this.length - bytes.length);
  }

  /** Appends base64 without quotes. Pieces of one value must have a multiple of three bytes. */
  base64(source: Uint8Array, start: number, end: number): void {
    const digits = 4 * Math.ceil((end - start) / 3);
    const buffer = this.extend(digits);
    if (buffer === undefined) return;
    let at = this.length - digits;
    let from = start;
    while (end - from >= MIN_BLOCK_BYTES) {
      const block = source.subarray(from, Math.min(end, from + MAX_BLOCK_BYTES));
      at = writeLongUtf8(base64FromBytes(block), buffer, at);
      from += block.length;
    }
    for (; from + 3 <= end; from += 3, at += 4)
      writeGroup(buffer, at, (source[from]! << 16) | (source[from + 1]! << 8) | source[from + 2]!);
    if (from === end) return;
    const hasTwo = from + 2 === end;
    writeGroup(buffer, at, (source[from]! << 16) | (hasTwo ? source[from + 1]! << 8 : 0));
    if (!hasTwo) buffer[at + 2] = PADDING;
    buffer[at + 3] = PADDING;
  }

  /** Counts `bytes` more, and returns a buffer that has space for them. */
  protected extend(bytes: number): Uint8Array | undefined {
    this.length += bytes;
    const { buffer } = this;
    if (buffer === undefined || this.length <= buffer.length) return buffer;
    this.buffer = new Uint8Array(2 * this.length);
    this.buffer.set(buffer);
    return this.buffer;
  }
}

/** Writes the four base64 digits of 24 bits. */
function writeGroup(buffer: Uint8Array, at: number, bits: number): void {
  buffer[at] = BASE64[bits >>> 18]!;
  buffer[at + 1] = BASE64[(bits >>> 12) & 63]!;
  buffer[at + 2] = BASE64[(bits >>> 6) & 63]!;
  buffer[at + 3] = BASE64[bits & 63]!;
}
