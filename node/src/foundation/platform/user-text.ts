// Decodes the text that users supply: UTF-8, or UTF-16 with a byte order mark.
import { TextDecoder, getBOMEncoding, legacyHookDecode } from '@exodus/bytes/encoding-lite.js';
import { WRONG_ENCODING } from '../base/misread.ts';

const LINE_FEED = 0x0a;

/** An invalid byte becomes U+FFFD. YAML and PEM allow a lone CR, but their parsers do not. */
export const decodeText = (bytes: Uint8Array): string =>
  legacyHookDecode(bytes).replaceAll(/\r(?!\n)/g, '\n');

/** The message starts with a verb, so that the caller can name the line. */
export class LineError extends Error {
  readonly line: number;

  constructor(line: number, problem: string) {
    super(problem);
    this.line = line;
  }
}

/**
 * Yields each line as it arrives, with its line feed if it has one.
 * @throws LineError
 */
export async function* linesOf(
  chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
  limitMiB: number,
): AsyncGenerator<string, void, void> {
  let line = 1;
  let pending = '';
  for await (const part of linePartsOf(chunks)) {
    pending += part;
    if (pending.length > limitMiB * 2 ** 20)
      throw new LineError(line, `is longer than ${limitMiB} MiB`);
    if (!part.endsWith('\n')) continue;
    yield pending;
    pending = '';
    line++;
  }
  if (pending !== '') yield pending;
}

/**
 * Yields text as it arrives, in parts that have a line feed only at their end. Lines hold the values
 * of keys, which may contain U+FFFD, so an invalid byte is not replaced.
 * @throws LineError
 */
export async function* linePartsOf(
  chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
): AsyncGenerator<string, void, void> {
  let decoder: InstanceType<typeof TextDecoder> | undefined;
  let line = 1;
  const decode = (bytes?: Uint8Array): string => {
    try {
      return decoder?.decode(bytes, { stream: bytes !== undefined }) ?? '';
    } catch {
      throw new LineError(line, WRONG_ENCODING);
    }
  };
  for await (const piece of piecesOf(chunks)) {
    decoder ??= new TextDecoder(getBOMEncoding(piece) ?? 'utf-8', { fatal: true });
    for (const part of decode(piece).split(/(?<=\n)/)) {
      yield part;
      if (part.endsWith('\n')) line++;
    }
  }
  yield decode();
}

/** A piece ends at each line feed, so that an error names its line. A mark is never split. */
async function* piecesOf(
  chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
): AsyncGenerator<Uint8Array, void, void> {
  let start: Uint8Array | undefined = new Uint8Array(0);
  for await (const chunk of chunks) {
    let rest: Uint8Array = start === undefined ? chunk : Buffer.concat([start, chunk]);
    start = start !== undefined && rest.length < 2 && rest[0] !== LINE_FEED ? rest : undefined;
    while (start === undefined && rest.length > 0) {
      const end = rest.indexOf(LINE_FEED) + 1 || rest.length;
      yield rest.subarray(0, end);
      rest = rest.subarray(end);
    }
  }
  if (start !== undefined) yield start;
}
