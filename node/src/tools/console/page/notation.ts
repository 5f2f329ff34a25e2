// Lossless conversion between bytes and the content of a text area.

export type Notation = 'text' | 'hex' | 'base64';

export interface Written {
  readonly text: string;
  /** A text area normalizes line endings to LF. */
  readonly lineEnd: '\n' | '\r\n';
}

const BYTES_PER_LINE = 16;
const BASE64_PER_LINE = 76;
/** Number of arguments per String.fromCharCode call. */
const PIECE = 8_192;

/** @throws Error if the bytes cannot be edited in this notation */
export function write(bytes: Uint8Array, notation: Notation): Written {
  if (notation === 'text') return writtenText(bytes);
  return { text: notation === 'hex' ? hexOf(bytes) : base64Of(bytes), lineEnd: '\n' };
}

/** @throws Error describing the invalid input */
export function read({ text, lineEnd }: Written, notation: Notation): Uint8Array<ArrayBuffer> {
  if (notation === 'text') return new TextEncoder().encode(text.replaceAll('\n', lineEnd));
  const digits = text.replaceAll(/\s/g, '');
  return notation === 'hex' ? bytesFromHex(digits) : bytesFromBase64(digits);
}

function writtenText(bytes: Uint8Array): Written {
  let text: string;
  try {
    text = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(bytes);
  } catch {
    throw new Error('The value is not valid UTF-8 text.');
  }
  if (!text.includes('\r')) return { text, lineEnd: '\n' };
  const lines = text.replaceAll('\r\n', '\n');
  if (lines.includes('\r') || lines.replaceAll('\n', '\r\n') !== text)
    throw new Error('The value has mixed line endings, which editing it as text would change.');
  return { text: lines, lineEnd: '\r\n' };
}

function hexOf(bytes: Uint8Array): string {
  let text = '';
  for (const [i, byte] of bytes.entries()) {
    if (i > 0) text += i % BYTES_PER_LINE === 0 ? '\n' : ' ';
    text += byte.toString(16).padStart(2, '0');
  }
  return text;
}

function base64Of(bytes: Uint8Array): string {
  let latin1 = '';
  for (let at = 0; at < bytes.length; at += PIECE)
    latin1 += String.fromCharCode(...bytes.subarray(at, at + PIECE));
  return (
    btoa(latin1)
      .match(new RegExp(`.{1,${BASE64_PER_LINE}}`, 'g'))
      ?.join('\n') ?? ''
  );
}

function bytesFromHex(digits: string): Uint8Array<ArrayBuffer> {
  const [other] = /[^\da-f]/i.exec(digits) ?? [];
  if (other !== undefined) throw new Error(`“${other}” is not a hexadecimal digit.`);
  if (digits.length % 2 === 1)
    throw new Error('Each byte needs two hex digits, and one is missing.');
  return Uint8Array.from(digits.match(/../g) ?? [], (pair) => Number.parseInt(pair, 16));
}

export function bytesFromBase64(digits: string): Uint8Array<ArrayBuffer> {
  try {
    return Uint8Array.from(atob(digits), (character) => character.charCodeAt(0));
  } catch {
    throw new Error('The input is not valid Base64.');
  }
}
