// Converts protobuf JSON to the binary encoding, as leniently as Go's protojson: it accepts quoted
// numbers, both field name styles and both base64 alphabets, and ignores unknown fields.
import { present } from '../../base/assert.ts';
import { bytesFromBase64, concatBytes } from '../../base/bytes.ts';
import { parseExactJson } from '../../base/exact-json.ts';
import { EMPTY_BYTES, utf8FromText } from '../../base/text.ts';
import { Writer, bigVarintSize, varintSize } from '../writer.ts';
import { enumValue, shapeOf, type JsonField } from './shape.ts';

/** The JSON does not match the message type. The text names the field and the expected value. */
export class JsonError extends Error {
  override readonly name = 'JsonError';
}

/** Longer integers fit no field and are slow to parse. */
const LONG_INTEGER = /^-?\d{16,20}$/;
/** Matches Reader's limit. */
const MAX_NESTING = 1000;

const RANGES = {
  int32: [-(2n ** 31n), 2n ** 31n],
  uint32: [0n, 2n ** 32n],
  int64: [-(2n ** 63n), 2n ** 63n],
  uint64: [0n, 2n ** 64n],
} as const;

/**
 * Parses JSON for `messageFromJson`. Some clients send 64-bit IDs unquoted, so long integers become
 * bigint.
 * @throws SyntaxError
 */
export function parseJson(text: string): unknown {
  return /\d{16}/.test(text) ? parseExactJson(text, LONG_INTEGER) : JSON.parse(text);
}

/**
 * @param type full name of the message
 * @param value the result of `parseJson`
 * @throws JsonError
 */
export function messageFromJson(type: string, value: unknown): Uint8Array {
  const pieces = new Pieces();
  addMessage(pieces, type, value, '', 0);
  return concatBytes(pieces.list);
}

/**
 * Collects the output and concatenates it once, instead of copying nested messages at every level.
 */
class Pieces {
  readonly list: Uint8Array[] = [];
  private bytes = 0;
  private readonly opened: { readonly place: number; readonly bytes: number }[] = [];

  add(piece: Uint8Array): void {
    this.list.push(piece);
    this.bytes += piece.length;
  }

  /** Starts a length-delimited field, whose tag and length `close` fills in. */
  open(): void {
    this.opened.push({ place: this.list.push(EMPTY_BYTES) - 1, bytes: this.bytes });
  }

  close(number: number): void {
    const { place, bytes } = present(this.opened.pop(), 'close matches an open');
    const head = headOf(number, this.bytes - bytes);
    this.list[place] = head;
    this.bytes += head.length;
  }
}

function addMessage(
  pieces: Pieces,
  type: string,
  value: unknown,
  path: string,
  depth: number,
): void {
  if (typeof value !== 'object' || value === null || Array.isArray(value))
    throw wrong(path, 'an object', value);
  if (depth > MAX_NESTING) throw new JsonError(`objects are nested deeper than ${MAX_NESTING}`);
  const { fields, byName } = shapeOf(type);
  const seen = new Set<JsonField>();
  const chosen = new Map<string, string>();
  for (const [name, held] of Object.entries(value)) {
    const field = fields[byName.get(name) ?? -1];
    if (field === undefined || held === null) continue;
    const at = path === '' ? name : `${path}.${name}`;
    if (seen.has(field)) throw new JsonError(`${at}: duplicate field ${field.name}`);
    seen.add(field);
    if (field.oneof !== undefined) {
      const other = chosen.get(field.oneof);
      if (other !== undefined) throw new JsonError(`${at}: cannot be set together with ${other}`);
      chosen.set(field.oneof, name);
    }
    addField(pieces, field, held, at, depth);
  }
}

function addField(
  pieces: Pieces,
  field: JsonField,
  value: unknown,
  path: string,
  depth: number,
): void {
  if (field.repeated !== true) {
    addValue(pieces, field, value, path, depth);
    return;
  }
  if (!Array.isArray(value)) throw wrong(path, 'an array', value);
  for (const [index, one] of value.entries())
    addValue(pieces, field, one, `${path}[${index}]`, depth);
}

/** Adds the tag and value. An unknown enum name is ignored. */
function addValue(
  pieces: Pieces,
  field: JsonField,
  value: unknown,
  path: string,
  depth: number,
): void {
  const { number, kind, type = '' } = field;
  const plain = (bits: bigint): void => pieces.add(varintField(number, bits));
  const delimited = (bytes: Uint8Array): void => {
    pieces.add(headOf(number, bytes.length));
    pieces.add(bytes);
  };
  switch (kind) {
    case 'message':
      pieces.open();
      addMessage(pieces, type, value, path, depth + 1);
      pieces.close(number);
      break;
    case 'string':
      if (typeof value !== 'string') throw wrong(path, 'text', value);
      delimited(utf8FromText(value));
      break;
    case 'bytes':
      delimited(bytesOf(value, path));
      break;
    case 'bool':
      if (typeof value !== 'boolean') throw wrong(path, 'true or false', value);
      plain(value ? 1n : 0n);
      break;
    case 'enum': {
      const known = typeof value === 'string' ? enumValue(type, value) : undefined;
      if (known !== undefined) plain(BigInt(known));
      else if (typeof value !== 'string') plain(integerOf('int32', value, path));
      break;
    }
    default:
      plain(integerOf(kind, value, path));
  }
}

/** The tag and length of a length-delimited field. */
function headOf(number: number, length: number): Uint8Array {
  const writer = new Writer(new Uint8Array(varintSize(number * 8) + varintSize(length)));
  writer.varint(number * 8 + 2);
  writer.varint(length);
  return writer.bytes;
}

function varintField(number: number, bits: bigint): Uint8Array {
  const writer = new Writer(new Uint8Array(varintSize(number * 8) + bigVarintSize(bits)));
  writer.varint(number * 8);
  writer.bigVarint(bits);
  return writer.bytes;
}

function integerOf(kind: keyof typeof RANGES, value: unknown, path: string): bigint {
  const [least, end] = RANGES[kind];
  const integer = integerFrom(value);
  if (integer === undefined || integer < least || integer >= end)
    throw wrong(path, `an integer from ${least} to ${end - 1n}`, value);
  return integer;
}

/** A quoted number may use any numeric syntax, such as `1e3`. */
function integerFrom(value: unknown): bigint | undefined {
  if (typeof value === 'bigint') return value;
  if (typeof value === 'number') return Number.isSafeInteger(value) ? BigInt(value) : undefined;
  if (typeof value !== 'string' || !/^-?\d/.test(value)) return undefined;
  if (LONG_INTEGER.test(value)) return BigInt(value);
  const number = Number(value);
  return Number.isSafeInteger(number) ? BigInt(number) : undefined;
}

function bytesOf(value: unknown, path: string): Uint8Array {
  const bytes =
    typeof value === 'string'
      ? (bytesFromBase64(value) ?? bytesFromBase64(standardBase64(value)))
      : undefined;
  if (bytes === undefined) throw wrong(path, 'base64-encoded bytes', value);
  return bytes;
}

/** Normalizes to the standard alphabet with padding. */
function standardBase64(text: string): string {
  const digits = text
    .replaceAll(/[\r\n]/g, '')
    .replaceAll('-', '+')
    .replaceAll('_', '/');
  return digits.length % 4 === 0 ? digits : digits + '='.repeat(4 - (digits.length % 4));
}

const SHOWN_CHARACTERS = 60;

function wrong(path: string, wanted: string, value: unknown): JsonError {
  const shown =
    typeof value === 'bigint' ? String(value) : (JSON.stringify(value, digitsAsText) ?? 'nothing');
  const cut = shown.length > SHOWN_CHARACTERS ? `${shown.slice(0, SHOWN_CHARACTERS)}…` : shown;
  return new JsonError(`${path === '' ? 'the body' : path} must be ${wanted}, not ${cut}`);
}

/** JSON.stringify throws on a bigint. */
function digitsAsText(_name: string, value: unknown): unknown {
  return typeof value === 'bigint' ? String(value) : value;
}
