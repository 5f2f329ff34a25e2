// CRC-32 with the Castagnoli polynomial (RFC 3720 §12.1), as used by etcd's WAL and HashKV. Uses
// slicing-by-8; long inputs are folded first.
import { equalBytes } from './bytes.ts';
import { CHUNK_AT, CrcAccumulator, REST_AT } from './crc-fold.ts';
import { CrcShifter, POLYNOMIAL } from './crc-shift.ts';

const TABLE = buildTable();
/** Created on first use; null if unsupported. */
let accumulator: CrcAccumulator | null | undefined;

/**
 * The eight tables share one array, because separate base addresses are 20% slower. The array is
 * signed because V8 does not treat unsigned loads as int32, which is three times slower.
 */
function buildTable(): Int32Array {
  const table = new Int32Array(8 * 256);
  for (let byte = 0; byte < 256; byte++) {
    let crc = byte;
    for (let slice = 0; slice < 8; slice++) {
      for (let bit = 0; bit < 8; bit++) crc = crc & 1 ? (crc >>> 1) ^ POLYNOMIAL : crc >>> 1;
      table[slice * 256 + byte] = crc;
    }
  }
  return table;
}

/** Updates `crc` (initially 0) with bytes [start, end). */
export function crc32c(crc: number, bytes: Uint8Array, start = 0, end = bytes.length): number {
  let register = ~crc;
  let from = start;
  while (end - from >= CrcAccumulator.MIN_BYTES) {
    if (accumulator === undefined) accumulator = CrcAccumulator.create();
    if (accumulator === null) break;
    const to = Math.min(end, from + CrcAccumulator.MAX_BYTES);
    const left = accumulator.fold(register, bytes, from, to);
    register = overRemainder(accumulator, left);
    from = to;
  }
  return ~overBytes(register, bytes, from, end) >>> 0;
}

/** Below this, a stream does not repay its WebAssembly instance. */
const STREAM_MIN_BYTES = 1 << 20;
/** As long as the padding of a database page can be. */
const ZEROS = new Uint8Array(4096);

/**
 * The CRC of many pieces. Unlike repeated calls of `crc32c`, it folds short pieces too, and needs
 * table lookups only once.
 */
export class Crc32cStream {
  /** The CRC of everything before the accumulator's chunk. */
  private crc = 0;
  private unfoldedBytes = 0;
  private accumulator: CrcAccumulator | null | undefined;
  private chunkBytes = 0;
  private readonly shifter = new CrcShifter();

  add(bytes: Uint8Array, start = 0, end = bytes.length): void {
    const { accumulator } = this;
    if (!accumulator) {
      this.crc = crc32c(this.crc, bytes, start, end);
      this.unfoldedBytes += end - start;
      if (accumulator === undefined && this.unfoldedBytes >= STREAM_MIN_BYTES)
        this.accumulator = CrcAccumulator.create();
      return;
    }
    const { memory } = accumulator;
    for (let from = start; from < end;) {
      const to = Math.min(end, from + CrcAccumulator.MAX_BYTES - this.chunkBytes);
      memory.set(bytes.subarray(from, to), CHUNK_AT + this.chunkBytes);
      this.chunkBytes += to - from;
      from = to;
      if (this.chunkBytes < CrcAccumulator.MAX_BYTES) return;
      // The result starts the next chunk. It includes the register, which is then 0.
      this.chunkBytes = accumulator.foldChunk(~this.crc, this.chunkBytes);
      memory.copyWithin(CHUNK_AT, REST_AT, REST_AT + this.chunkBytes);
      this.crc = ~0;
    }
  }

  /**
   * Like `add`, for a part of bytes whose CRC is known. If only zeros follow the part, its effect
   * is derived from the CRC of what precedes it, and the part itself is not read.
   */
  addPart(bytes: Uint8Array, start: number, end: number, crcOfAll: number): void {
    const padding = bytes.subarray(end);
    if (start > end - start || !equalBytes(padding, ZEROS.subarray(0, padding.length)))
      return this.add(bytes, start, end);
    // A CRC is linear: the registers before the part differ by this, and the part only shifts it.
    const difference = this.value ^ crc32c(0, bytes, 0, start);
    const afterAll = ~crcOfAll ^ this.shifter.shift(difference, bytes.length - start);
    this.crc = ~this.shifter.shift(afterAll, -padding.length) >>> 0;
    this.chunkBytes = 0;
  }

  get value(): number {
    const { accumulator, crc, chunkBytes } = this;
    return accumulator ? crc32c(crc, accumulator.memory, CHUNK_AT, CHUNK_AT + chunkBytes) : crc;
  }
}

/**
 * The position of the one bit in `bytes` whose inversion gives them the CRC `expected`, if there is
 * one. Random damage has such a bit with a probability of 1 in 2³² per bit.
 */
export function flippedBit(bytes: Uint8Array, expected: number): number | undefined {
  const difference = (crc32c(0, bytes) ^ expected) | 0;
  for (let bit = bytes.length * 8 - 1, effect = POLYNOMIAL | 0; bit >= 0; bit--) {
    if (effect === difference) return bit;
    effect = effect & 1 ? (effect >>> 1) ^ POLYNOMIAL : effect >>> 1;
  }
  return undefined;
}

/** Like overBytes for the result of a fold. It loads whole words, which halves its time. */
function overRemainder({ memory, view }: CrcAccumulator, length: number): number {
  const end = REST_AT + length;
  let c = 0;
  let i = REST_AT;
  for (; i + 8 <= end; i += 8) {
    const a = c ^ view.getInt32(i, true);
    const b = view.getInt32(i + 4, true);
    c =
      TABLE[1792 + (a & 0xff)]! ^
      TABLE[1536 + ((a >>> 8) & 0xff)]! ^
      TABLE[1280 + ((a >>> 16) & 0xff)]! ^
      TABLE[1024 + (a >>> 24)]! ^
      TABLE[768 + (b & 0xff)]! ^
      TABLE[512 + ((b >>> 8) & 0xff)]! ^
      TABLE[256 + ((b >>> 16) & 0xff)]! ^
      TABLE[b >>> 24]!;
  }
  return overBytes(c, memory, i, end);
}

/** Table indexes are in range by construction. */
function overBytes(crc: number, bytes: Uint8Array, start: number, end: number): number {
  let c = crc;
  let i = start;
  for (; i + 8 <= end; i += 8) {
    const a =
      c ^ (bytes[i]! | (bytes[i + 1]! << 8) | (bytes[i + 2]! << 16) | (bytes[i + 3]! << 24));
    c =
      TABLE[1792 + (a & 0xff)]! ^
      TABLE[1536 + ((a >>> 8) & 0xff)]! ^
      TABLE[1280 + ((a >>> 16) & 0xff)]! ^
      TABLE[1024 + (a >>> 24)]! ^
      TABLE[768 + bytes[i + 4]!]! ^
      TABLE[512 + bytes[i + 5]!]! ^
      TABLE[256 + bytes[i + 6]!]! ^
      TABLE[bytes[i + 7]!]!;
  }
  for (; i < end; i++) c = TABLE[(c ^ bytes[i]!) & 0xff]! ^ (c >>> 8);
  return c;
}
