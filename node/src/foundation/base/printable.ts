// Makes user-supplied text safe to print to a terminal.

/**
 * Control characters, invisible format characters (such as U+202E, which reverses text), line
 * separators, lone surrogates.
 */
const UNPRINTABLE = /[\p{Cc}\p{Cf}\p{Zl}\p{Zp}\p{Cs}]/gu;

/**
 * Replaces each character that a terminal would interpret or hide with a `\uXXXX` escape. This is
 * JSON's notation, so JSON text keeps its meaning.
 * @param kept characters that the program's own layout uses, such as `\n`
 */
export function printable(text: string, kept = ''): string {
  return text.replace(UNPRINTABLE, (character) =>
    kept.includes(character) ? character : character.replace(/[^]/g, escapeUnit),
  );
}

/** For multi-line output. */
export const printableLines = (text: string): string => printable(text, '\n\t');

const escapeUnit = (unit: string): string =>
  `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`;
