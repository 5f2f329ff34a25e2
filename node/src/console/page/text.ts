// Formats keys, sizes and durations for display.
import type { KeyText } from '../messages.ts';

const UNITS = ['B', 'kB', 'MB', 'GB', 'TB'];

export function sizeText(bytes: number): string {
  let unit = 0;
  let value = bytes;
  while (value >= 999.5 && unit < UNITS.length - 1) {
    value /= 1000;
    unit++;
  }
  return `${unit === 0 || value >= 99.5 ? Math.round(value) : value.toPrecision(2)} ${UNITS[unit]}`;
}

export const countText = (count: number): string => count.toLocaleString('en');

/** For example `1 key` or `2 keys`. */
export const counted = (count: number, one: string, many = `${one}s`): string =>
  `${countText(count)} ${count === 1 ? one : many}`;

export function spanText(seconds: number): string {
  if (seconds < 60) return `${Math.max(0, Math.round(seconds))} s`;
  const minutes = Math.floor(seconds / 60);
  if (minutes < 60) return withRest(minutes, 'min', Math.floor(seconds % 60), 's');
  const hours = Math.floor(minutes / 60);
  if (hours < 48) return withRest(hours, 'h', minutes % 60, 'min');
  return `${Math.floor(hours / 24)} days`;
}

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

const withRest = (whole: number, unit: string, rest: number, smaller: string): string =>
  rest === 0 ? `${whole} ${unit}` : `${whole} ${unit} ${rest} ${smaller}`;
