// Quotes text like Go's %q (strconv/quote.go).

/** Characters with a named escape. */
export const NAMED: Readonly<Record<string, string>> = {
  '"': '\\"',
  '\\': '\\\\',
  '\x07': '\\a',
  '\b': '\\b',
  '\f': '\\f',
  '\n': '\\n',
  '\r': '\\r',
  '\t': '\\t',
  '\v': '\\v',
};

/** The longest escape for its length is `\xff`. */
export const MAX_QUOTED_FACTOR = 4;

const [QUOTE, BACKSLASH, LETTER_X] = Buffer.from('"\\x');
const DIGITS = Buffer.from('0123456789abcdef');
/** The letter after the backslash, by character code, or 0. */
const LETTERS = new Uint8Array(0x80).map(
  (_, code) => NAMED[String.fromCharCode(code)]?.charCodeAt(1) ?? 0,
);
/** The smallest code point that needs so many bytes. A longer encoding is invalid. */
const MIN_CODE = [0, 0, 0x80, 0x800, 0x10000];
const MAX_CODE = 0x10ffff;

/** Escapes invalid UTF-8 as `\xff` and non-printable characters as `\u200b`. */
export function quoted(value: string | Uint8Array): string {
  const bytes = typeof value === 'string' ? Buffer.from(value) : value;
  const target = Buffer.allocUnsafe(MAX_QUOTED_FACTOR * bytes.length + 2);
  return target.toString('utf8', 0, writeQuoted(bytes, target, 0));
}

/** Writes what `quoted` returns at `start`, and returns where it ends. */
export function writeQuoted(bytes: Uint8Array, target: Uint8Array, start: number): number {
  let at = start;
  target[at++] = QUOTE!;
  for (let i = 0; i < bytes.length;) {
    const first = bytes[i]!;
    const code = first < 0x80 ? first : codePointAt(bytes, i);
    if (code < 0x80) {
      i++;
      if (code >= 0 && LETTERS[code] !== 0) {
        target[at++] = BACKSLASH!;
        target[at++] = LETTERS[code]!;
      } else if (code >= 0x20 && code < 0x7f) target[at++] = code;
      else at = writeHexEscape(first, target, at);
      continue;
    }
    const end = i + lengthOf(first);
    if (isPrintable(code)) while (i < end) target[at++] = bytes[i++]!;
    else at = writeCodeEscape(code, target, at);
    i = end;
  }
  target[at++] = QUOTE!;
  return at;
}

/** Writes `\xff`, and returns where it ends. */
export function writeHexEscape(byte: number, target: Uint8Array, at: number): number {
  target[at] = BACKSLASH!;
  target[at + 1] = LETTER_X!;
  target[at + 2] = DIGITS[byte >> 4]!;
  target[at + 3] = DIGITS[byte & 15]!;
  return at + 4;
}

function writeCodeEscape(code: number, target: Uint8Array, start: number): number {
  const isShort = code < 0x10000;
  let at = start;
  target[at++] = BACKSLASH!;
  target[at++] = (isShort ? 'u' : 'U').charCodeAt(0);
  for (let shift = isShort ? 12 : 28; shift >= 0; shift -= 4)
    target[at++] = DIGITS[(code >> shift) & 15]!;
  return at;
}

const lengthOf = (first: number): number => (first < 0xe0 ? 2 : first < 0xf0 ? 3 : 4);

/** Decodes a character of several bytes. Returns -1 if they are not valid UTF-8. */
function codePointAt(bytes: Uint8Array, start: number): number {
  const first = bytes[start]!;
  const length = lengthOf(first);
  if (first < 0xc0 || first >= 0xf8 || start + length > bytes.length) return -1;
  let code = first & (0x7f >> length);
  for (let i = start + 1; i < start + length; i++) {
    if ((bytes[i]! & 0xc0) !== 0x80) return -1;
    code = (code << 6) | (bytes[i]! & 0x3f);
  }
  const isSurrogate = code >= 0xd800 && code <= 0xdfff;
  return code < MIN_CODE[length]! || code > MAX_CODE || isSurrogate ? -1 : code;
}

/** By code point: 1 if it is printable, -1 if not, and 0 until it has been looked up. */
let printables: Int8Array | undefined;

function isPrintable(code: number): boolean {
  printables ??= new Int8Array(MAX_CODE + 1);
  printables[code] ||= /[\p{L}\p{M}\p{N}\p{P}\p{S}]/u.test(String.fromCodePoint(code)) ? 1 : -1;
  return printables[code] === 1;
}
