// Where one operand of a comparison appears in the input, tries the other operand in its place
// (input-to-state correspondence: Aschermann et al., REDQUEEN, NDSS 2019).
import { Buffer } from 'node:buffer';
import type { Operand } from './coverage.ts';
import { concatBytes } from '../../../node/src/foundation/base/bytes.ts';
import { integerBytes, spliced, varint } from './mutate.ts';

const MAX_CANDIDATES = 256;
const MAX_WORD_BYTES = 40;

/** Returns inputs that flip a comparison. */
export function responses(
  input: Uint8Array,
  pairs: readonly (readonly [Operand, Operand])[],
): Uint8Array[] {
  const found: Uint8Array[] = [];
  const seen = new Set<string>();
  for (const [a, b] of pairs) {
    const key = `${typeof a} ${String(a)} ${String(b)}`;
    if (a === b || seen.has(key)) continue;
    seen.add(key);
    if (a === undefined || b === undefined) {
      found.push(concatBytes([input, written(a ?? b)]));
      continue;
    }
    for (const [from, to] of [...forms(a, b), ...forms(b, a)]) {
      const at = Buffer.from(input.buffer, input.byteOffset, input.length).indexOf(from);
      if (at >= 0) found.push(spliced(input, at, at + from.length, to));
      if (found.length >= MAX_CANDIDATES) return found;
    }
  }
  return found;
}

type Value = Exclude<Operand, undefined>;

/** An operand that is compared with nothing may be missing from the end of the input. */
function written(value: Operand): Uint8Array {
  if (typeof value === 'string') return Buffer.from(value);
  return varint(value !== undefined && isWhole(value) ? value : 0);
}

/** The possible byte encodings of both operands. */
function forms(from: Value, to: Value): [Uint8Array, Uint8Array][] {
  if (typeof from === 'string' || typeof to === 'string') {
    if (from === '' || typeof from !== typeof to) return [];
    return [[Buffer.from(String(from)), Buffer.from(String(to))]];
  }
  if (!isWhole(from) || !isWhole(to)) return [];
  const encodings: [Uint8Array, Uint8Array][] = [[varint(from), varint(to)]];
  if (Math.abs(Number(from)) > 9) {
    encodings.push([Buffer.from(String(from)), Buffer.from(String(to))]);
  }
  for (const width of widthsOf(from)) {
    for (const littleEndian of [true, false]) {
      encodings.push([fixed(from, width, littleEndian), fixed(to, width, littleEndian)]);
    }
  }
  return encodings;
}

function isWhole(value: number | bigint): boolean {
  return typeof value === 'bigint' || Number.isInteger(value);
}

/** Small numbers are too common to search for in wide encodings. */
function widthsOf(value: number | bigint): readonly number[] {
  const size = Math.abs(Number(value));
  if (size < 256) return [1];
  return size < 65_536 ? [2, 4, 8] : [4, 8];
}

function fixed(value: number | bigint, width: number, littleEndian: boolean): Uint8Array {
  const bytes = new Uint8Array(width);
  integerBytes(bytes, 0, width, value, littleEndian);
  return bytes;
}

/** Strings that the code under test compares with. */
export function words(pairs: readonly (readonly [Operand, Operand])[]): string[] {
  return pairs
    .flat()
    .filter(
      (value): value is string =>
        typeof value === 'string' && value.length > 1 && value.length <= MAX_WORD_BYTES,
    );
}
