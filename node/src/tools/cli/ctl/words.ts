// Splits a line of interactive input into words.
import { InputError } from '../../terminal/errors.ts';
import { unquoted } from './unquoted.ts';

/**
 * Words are separated by white space, or enclosed in quotes. A quote is special only at the start
 * of a word, and is ignored if it is never closed. Escapes apply only between double quotes.
 * Each character of the result represents one byte, because keys need not be text.
 * @throws InputError for an invalid escape
 */
export function wordsOf(line: string): string[] {
  const words: string[] = [];
  for (let rest = line.trimStart(); rest !== '';) {
    const length = wordLength(rest);
    if (length !== undefined) words.push(bytesOf(rest.slice(0, length)).toString('latin1'));
    rest = rest.slice(length ?? 1).trimStart();
  }
  return words;
}

/** The length of the first word with its quotes. Undefined if its quote is never closed. */
function wordLength(text: string): number | undefined {
  const [quote] = text;
  if (quote !== '"' && quote !== "'") return `${text} `.search(/\s/);
  for (let at = 1; at < text.length; at++) {
    if (text[at] === quote) return at + 1;
    if (text[at] === '\\' && quote === '"') at++;
  }
  return undefined;
}

function bytesOf(word: string): Buffer {
  if (!word.startsWith('"')) return Buffer.from(word.startsWith("'") ? word.slice(1, -1) : word);
  const bytes = unquoted(word);
  if (bytes !== undefined) return Buffer.from(bytes);
  throw new InputError(
    `${word} has an invalid escape; write a backslash as \\\\, or use single quotes`,
  );
}
