// Folds a long input into a short one with the same CRC-32C, so that only the remainder needs table
// lookups. For a 100 kB value this takes 17 µs instead of 115 µs, out of about 500 µs per put. WAL
// replay benefits equally.
//
// A CRC is a polynomial remainder, so adding a multiple of the CRC polynomial to the input does not
// change it. This multiple has all its terms on byte boundaries:
//
//   x^(8·290) + x^(8·136) + x^(8·113) + x^(8·107) + x^(8·32) + 1
//
// A byte can therefore be dropped after it is XORed into the bytes 154, 177, 183, 258 and 290
// positions later. WebAssembly SIMD does this 16 bytes at a time. The technique is from Sam
// Russell, "Chorba: a novel CRC32 implementation" (2024).
import { utf8FromText } from './text.ts';

// base has no Node types, so it declares the parts it uses.
declare const WebAssembly: {
  Module: new (bytes: Uint8Array) => object;
  Instance: new (module: object) => { readonly exports: unknown };
};

/**
 * The offsets that each byte is XORed into. Another multiple has offsets 65 to 209, but is four
 * times slower because each step then loads what the previous one has only just stored.
 */
const DISTANCES = [154, 177, 183, 258, 290] as const;
const LONGEST = 290;
const VECTOR_BYTES = 16;
/** The loop is unrolled four times. */
const STEP_BYTES = 4 * VECTOR_BYTES;

/** Small enough to stay in the L1 cache. */
const CHUNK_BYTES = 16 * 1024;
/** Memory layout: zeros, the chunk, zero padding, then the chunk's last bytes. */
export const CHUNK_AT = 320;
export const REST_AT = CHUNK_AT + CHUNK_BYTES + 320;
/** Whole steps that cover the remainder, which is at most LONGEST + STEP_BYTES - 1 bytes. */
const REST_BYTES = Math.ceil((LONGEST + STEP_BYTES) / STEP_BYTES) * STEP_BYTES;

/** WebAssembly binary encoding (specification, sections 5.4 and 5.5). */
const I32 = 0x7f;
const LOCAL_GET = 0x20;
const LOCAL_SET = 0x21;
const LOCAL_TEE = 0x22;
const I32_CONST = 0x41;
const I32_ADD = 0x6a;
const I32_LESS_UNSIGNED = 0x49;
const LOOP = [0x03, 0x40];
const BRANCH_IF = 0x0d;
const END = 0x0b;
const V128_LOAD = [0xfd, 0x00, 0];
const V128_STORE = [0xfd, 0x0b, 0];
const V128_XOR = [0xfd, 0x51];

/**
 * Encodes as LEB128. Bit 6 of the last byte stays clear, so the result is also valid as a signed
 * constant.
 */
function number(value: number): number[] {
  const more = value >>> 7;
  return more === 0 && value < 64 ? [value] : [(value & 0x7f) | 0x80, ...number(more)];
}

function section(id: number, ...content: number[]): number[] {
  return [id, ...number(content.length), ...content];
}

const name = (text: string): number[] => [text.length, ...utf8FromText(text)];

/**
 * Builds a module that exports fold(from, to, apart). For each position in [from, to), it XORs the
 * folded bytes at the five distances before that position into the byte `apart` bytes after it.
 * Positions are passed minus LONGEST so that no offset is negative.
 */
function assemble(): Uint8Array<ArrayBuffer> {
  const place = 0;
  const to = 1;
  const apart = 2;
  const target = 3;
  const load = (base: number, at: number): number[] => [
    LOCAL_GET,
    base,
    ...V128_LOAD,
    ...number(at),
  ];
  const step: number[] = [];
  for (let at = LONGEST; at < LONGEST + STEP_BYTES; at += VECTOR_BYTES) {
    step.push(LOCAL_GET, target, ...load(target, at));
    for (const distance of DISTANCES) step.push(...load(place, at - distance), ...V128_XOR);
    step.push(...V128_STORE, ...number(at));
  }
  const add = (base: number, other: number[]): number[] => [LOCAL_GET, base, ...other, I32_ADD];
  const next = add(place, [I32_CONST, ...number(STEP_BYTES)]);
  const body = [
    ...[1, 1, I32], // one local besides the parameters: target
    ...LOOP,
    ...[...add(place, [LOCAL_GET, apart]), LOCAL_SET, target],
    ...step,
    ...[...next, LOCAL_TEE, place, LOCAL_GET, to, I32_LESS_UNSIGNED, BRANCH_IF, 0],
    ...[END, END],
  ];
  return Uint8Array.of(
    ...[0, ...utf8FromText('asm'), 1, 0, 0, 0],
    ...section(1, 1, 0x60, 3, I32, I32, I32, 0),
    ...section(3, 1, 0),
    ...section(5, 1, 0, 1),
    ...section(7, 2, ...name('memory'), 2, 0, ...name('fold'), 0, 0),
    ...section(10, 1, ...number(body.length), ...body),
  );
}

export class CrcAccumulator {
  /** The longest input that `fold` accepts. */
  static readonly MAX_BYTES = CHUNK_BYTES;
  /** Folding does not pay off for shorter inputs. */
  static readonly MIN_BYTES = 1024;
  /** Holds the result of `fold`, starting at REST_AT. */
  readonly memory: Uint8Array;
  /** The same memory. WebAssembly's is little-endian on every processor. */
  readonly view: DataView;
  private readonly run: (from: number, to: number, apart: number) => void;

  private constructor(memory: Uint8Array, run: CrcAccumulator['run']) {
    this.memory = memory;
    this.view = new DataView(memory.buffer);
    this.run = run;
  }

  /** Returns null if WebAssembly or its SIMD extension is unavailable. */
  static create(): CrcAccumulator | null {
    try {
      const { exports } = new WebAssembly.Instance(new WebAssembly.Module(assemble()));
      // The exports that `assemble` declares.
      const { memory, fold } = exports as {
        memory: { buffer: ArrayBuffer };
        fold: CrcAccumulator['run'];
      };
      return new CrcAccumulator(new Uint8Array(memory.buffer), fold);
    } catch {
      return null;
    }
  }

  /**
   * Folds `bytes` [start, end) and returns the length of the result, about 300 bytes. The CRC of
   * the result, starting from 0, equals the CRC of the input starting from `register`.
   */
  fold(register: number, bytes: Uint8Array, start: number, end: number): number {
    this.memory.set(bytes.subarray(start, end), CHUNK_AT);
    return this.foldChunk(register, end - start);
  }

  /** Like `fold`, for input that is already at CHUNK_AT. */
  foldChunk(register: number, length: number): number {
    const { memory } = this;
    const foldedBytes = (length - LONGEST) & -STEP_BYTES;
    const chunkEnd = CHUNK_AT + foldedBytes;
    for (let i = 0; i < 4; i++) memory[CHUNK_AT + i]! ^= register >>> (8 * i); // within the chunk
    this.run(CHUNK_AT - LONGEST, chunkEnd - LONGEST, 0);
    memory.copyWithin(REST_AT, chunkEnd, CHUNK_AT + length);
    memory.fill(0, chunkEnd, chunkEnd + REST_BYTES - DISTANCES[0]);
    this.run(chunkEnd - LONGEST, chunkEnd - LONGEST + REST_BYTES, REST_AT - chunkEnd);
    return length - foldedBytes;
  }
}
