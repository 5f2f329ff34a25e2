// JSON fragments. Keys and values are written as strings if they are valid UTF-8, and as {"base64":
// "…"} otherwise.
import { isUtf8 } from 'node:buffer';
import { base64FromBytes, bytesFromLatin1, printable } from '../../../foundation/base/index.ts';

/** Printable ASCII that needs no escaping in JSON. */
export const PLAIN = /^[ !#-[\]-~]*$/;

const { utf8Slice } = Buffer.prototype as unknown as {
  // Missing from Node's type definitions.
  utf8Slice(this: Uint8Array, start: number, end: number): string;
};

export const quoted = (text: string): string =>
  PLAIN.test(text) ? `"${text}"` : printable(JSON.stringify(text));

/** @param latin1 one character per byte */
export const textOfKey = (latin1: string): string =>
  PLAIN.test(latin1) ? `"${latin1}"` : textOfBytes(bytesFromLatin1(latin1));

export function textOfBytes(bytes: Uint8Array): string {
  if (!isUtf8(bytes)) return `{"base64":"${base64FromBytes(bytes)}"}`;
  return quoted(utf8Slice.call(bytes, 0, bytes.length));
}
