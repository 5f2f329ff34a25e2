// What the `yaml` package does not handle in the files that users write.
import { LineCounter, parseDocument, Scalar, visit } from 'yaml';
import { nameOfUnusualSpace, UNUSUAL_SPACE, withLineFeeds } from '../base/text-decoding.ts';

const SPACE = UNUSUAL_SPACE.source;
/**
 * Where only a space is valid: in the indentation, next to an indicator, or at the end of a line.
 */
const MISPLACED_SPACE = new RegExp(`(?<=^ *-?|:)${SPACE}|${SPACE}+(?:$|:|#)`, 'm');

/**
 * Finds a character that looks like a space but became part of a key or value, as happens to YAML
 * that is copied from a web page. Such YAML can be valid, so call this only to explain why a file
 * was rejected.
 * @returns a message with the position and the fix
 */
function misplacedSpaceIn(content: string, path: string): string | undefined {
  const text = withLineFeeds(content);
  const lineCounter = new LineCounter();
  let message: string | undefined;
  visit(parseDocument(text, { lineCounter }), {
    Scalar(_, { type, range }) {
      if (type !== Scalar.PLAIN || !range) return undefined;
      const found = MISPLACED_SPACE.exec(text.slice(range[0], range[1]));
      if (found === null) return undefined;
      const { line, col } = lineCounter.linePos(range[0] + found.index);
      message = `${path}:${line}:${col}: has ${nameOfUnusualSpace(found[0])}, which YAML does not treat as a space; replace it with an ordinary space`;
      return visit.BREAK;
    },
  });
  return message;
}

/**
 * Runs `read`. If it fails and the text has a misplaced space, that is reported instead of its
 * effects.
 */
export function blamingSpaces<T>(
  { text, path }: { readonly text: string; readonly path: string },
  errorOf: (message: string) => Error,
  read: () => T,
): T {
  try {
    return read();
  } catch (error) {
    const message = misplacedSpaceIn(text, path);
    throw message === undefined ? error : errorOf(message);
  }
}
