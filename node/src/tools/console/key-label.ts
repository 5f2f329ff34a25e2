// How keys are displayed and typed, on the page and in the server's messages.
import type { KeyText } from './messages.ts';

/**
 * Control and format characters, invalid bytes (see key-text.ts), and a backslash that would be
 * taken for an escape.
 */
const UNSEEN = /[\p{Cc}\p{Cf}\p{Zl}\p{Zp}\udc80-\udcff]|\\(?=x\p{AHex}{2}|u\{\p{AHex}+\})/gu;
const ESCAPE = /\\(?:x(\p{AHex}{2})|u\{(10\p{AHex}{4}|\p{AHex}{1,5})\})/gu;
const INVALID_BYTE = 0xdc00;

/** Escapes bytes as `\xff` and characters as `\u{200b}`, so that different keys never look the same. */
export function keyLabel(key: KeyText): string {
  return key.replace(UNSEEN, (character) => {
    const code = character.codePointAt(0)!;
    const isByte = code < 0x80 || !character.isWellFormed();
    return isByte
      ? `\\x${(code & 0xff).toString(16).padStart(2, '0')}`
      : `\\u{${code.toString(16)}}`;
  });
}

/** The inverse of `keyLabel`, for what users type. */
export function keyFromLabel(label: string): KeyText {
  return label.replace(ESCAPE, (_, byte: string | undefined, character: string) => {
    const code = Number.parseInt(byte ?? character, 16);
    return String.fromCodePoint(byte !== undefined && code >= 0x80 ? INVALID_BYTE + code : code);
  });
}
