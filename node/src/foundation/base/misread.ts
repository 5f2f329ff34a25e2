// Finds what a file's encoding, or a copy from a web page, has changed in its keys and values.
import { printable } from './printable.ts';

export const WRONG_ENCODING =
  'is not valid UTF-8, and may be Windows-1252 or UTF-16 without a byte order mark. Save it as UTF-8';

/**
 * Describes the first key or value of a parsed file that was not read as its author meant it. A
 * comment does no harm, so the text itself is not checked.
 */
export function misreadIn(parsed: unknown, name = '', seen = new Set()): string | undefined {
  // Without an ordinary space after its colon, a whole file is one string.
  if (typeof parsed === 'string' && name === '') return misreadKey(parsed, 'the file');
  if (typeof parsed === 'string')
    return parsed.includes('\uFFFD') ? `${name} ${WRONG_ENCODING}` : undefined;
  // A YAML alias can refer to its own parent.
  if (typeof parsed !== 'object' || parsed === null || seen.has(parsed)) return undefined;
  seen.add(parsed);
  for (const [key, value] of Object.entries(parsed)) {
    const path = name === '' ? key : `${name}.${key}`;
    const problem = misreadKey(key, `the key ${printable(path)}`) ?? misreadIn(value, path, seen);
    if (problem !== undefined) return problem;
  }
  return undefined;
}

function misreadKey(key: string, subject: string): string | undefined {
  if (key.includes('\uFFFD') || key.includes('\0')) return `${subject} ${WRONG_ENCODING}`;
  if (!/[\u00a0\u202f]/.test(key)) return undefined;
  return `${subject} has a no-break space; replace it with an ordinary space`;
}
