// Splits interactive input into words as a shell would (etcdctl: Argify).
import { InputError } from '../../command-line/errors.ts';
import { unquoted } from './unquoted.ts';

/**
 * Splits at unquoted spaces. Each character of the result represents one byte, because keys need
 * not be text.
 * @throws InputError for an invalid escape
 */
export function wordsOf(line: string): string[] {
  const words = line.match(/"(?:[^"\\]|\\.)*"|'[^']*'|[^'"\s]\S*/g) ?? [];
  return words.map((word) => {
    const bytes = word.startsWith('"')
      ? unquoted(word)
      : Buffer.from(word.startsWith("'") ? word.slice(1, -1) : word);
    if (bytes === undefined) throw new InputError(`invalid syntax: ${word}`);
    return Buffer.from(bytes).toString('latin1');
  });
}
