// UTF-8 conversion without a dependency on Node's types.
declare class TextDecoder {
  constructor(label: string, options: { fatal: boolean; ignoreBOM: boolean });
  decode(bytes: Uint8Array): string;
}
declare class TextEncoder {
  encode(text: string): Uint8Array;
  encodeInto(text: string, target: Uint8Array): { written: number };
}

const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });
const encoder = new TextEncoder();

export const EMPTY_BYTES = new Uint8Array(0);

export function utf8FromText(text: string): Uint8Array {
  return encoder.encode(text);
}

/** Returns undefined if `bytes` is not valid UTF-8. */
export function textFromUtf8(bytes: Uint8Array): string | undefined {
  try {
    return decoder.decode(bytes);
  } catch {
    return undefined;
  }
}

/**
 * The UTF-8 length of `text`. A lone surrogate counts as U+FFFD, which is how TextEncoder writes
 * it.
 */
export function utf8Length(text: string): number {
  let length = text.length;
  for (let i = 0; i < text.length; i++) {
    const unit = text.charCodeAt(i);
    if (unit < 0x80) continue;
    if (unit < 0x800) length += 1;
    else if (unit >= 0xd800 && unit < 0xdc00 && isLowSurrogate(text.charCodeAt(i + 1))) {
      length += 2;
      i++;
    } else length += 2;
  }
  return length;
}

/** Writes `text` into `target` at `position` and returns the end position. */
export function writeUtf8(text: string, target: Uint8Array, position: number): number {
  for (let i = 0; i < text.length; i++) {
    const unit = text.charCodeAt(i);
    if (unit >= 0x80) {
      const bytes = encoder.encode(text.slice(i));
      target.set(bytes, position);
      return position + bytes.length;
    }
    target[position++] = unit;
  }
  return position;
}

/** Like `writeUtf8`, but faster for text of more than a few hundred characters. */
export function writeLongUtf8(text: string, target: Uint8Array, position: number): number {
  return position + encoder.encodeInto(text, target.subarray(position)).written;
}

/** The smallest latin1 key greater than every key with this prefix; empty if there is none. */
export function prefixEnd(prefix: string): string {
  let last = prefix.length - 1;
  while (last >= 0 && prefix.charCodeAt(last) === 0xff) last--;
  if (last < 0) return '';
  return prefix.slice(0, last) + String.fromCharCode(prefix.charCodeAt(last) + 1);
}

function isLowSurrogate(unit: number): boolean {
  return unit >= 0xdc00 && unit < 0xe000;
}

export function splitOnce(text: string, separator: string): string[] {
  const at = text.indexOf(separator);
  return at < 0 ? [text] : [text.slice(0, at), text.slice(at + 1)];
}
