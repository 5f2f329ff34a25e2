// Any bytes as a string. Invalid UTF-8 bytes become lone surrogates, which valid text never
// contains (as in PEP 383).
import { textFromUtf8, utf8FromText } from './text.ts';

const SURROGATE = 0xdc00;
const LONE = /([\udc80-\udcff])/u;

export function escapedFromBytes(bytes: Uint8Array): string {
  return textFromUtf8(bytes) ?? escaped(bytes);
}

export function bytesFromEscaped(text: string): Uint8Array {
  if (!LONE.test(text)) return utf8FromText(text);
  const bytesOf = (part: string, i: number): number[] =>
    i % 2 === 0 ? [...utf8FromText(part)] : [part.charCodeAt(0) - SURROGATE];
  return Uint8Array.from(text.split(LONE).flatMap(bytesOf));
}

function escaped(bytes: Uint8Array): string {
  let text = '';
  for (let i = 0; i < bytes.length;) {
    const first = bytes[i]!;
    const character = textFromUtf8(bytes.subarray(i, i + lengthOf(first)));
    text += character ?? String.fromCharCode(SURROGATE + first);
    i += character === undefined ? 1 : lengthOf(first);
  }
  return text;
}

/** The length of the UTF-8 sequence that starts with `first`. */
function lengthOf(first: number): number {
  if (first < 0xc0) return 1;
  if (first < 0xe0) return 2;
  return first < 0xf0 ? 3 : 4;
}
