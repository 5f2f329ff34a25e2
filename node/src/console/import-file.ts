// Parses an import file: one line of JSON per key, as written by an export.
import { bytesFromBase64 } from '../base/bytes.ts';
import { parseId } from '../base/ids.ts';
import { utf8FromText } from '../base/text.ts';
import {
  TextDecodingError,
  decodeText,
  hasUtf16Mark,
  unusualSpaceInJson,
} from '../base/text-decoding.ts';
import { RequestError } from './parameters.ts';

const FILE_NAME = 'The import file';
/** A value of 10 MiB with every byte escaped still fits. */
const MAX_LINE_BYTES = 64 * 1024 * 1024;
const FORMAT =
  'Import expects the format that Export and `binnacle backup export` write: one line of JSON per key, such as {"key": "greeting", "value": "hello"}';

export interface Item {
  readonly line: number;
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  /** The lease that the key had when it was exported. */
  readonly lease: bigint | undefined;
}

export type Chunks = AsyncIterable<Uint8Array> | Iterable<Uint8Array>;

/** @throws RequestError naming the first invalid line */
export async function* itemsOf(file: Chunks): AsyncGenerator<Item, void, void> {
  for await (const [text, line] of linesOf(file)) if (text.trim() !== '') yield itemOf(text, line);
}

/** Only a line feed ends a line: JSON allows U+2028 and the like inside a string. */
async function* linesOf(file: Chunks): AsyncGenerator<[string, number], void, void> {
  let utf16Mark: Buffer | undefined;
  let begun: Buffer[] = [];
  let begunBytes = 0;
  let line = 1;
  for await (const chunk of evenChunks(file)) {
    if (line === 1 && begunBytes === 0 && hasUtf16Mark(chunk)) utf16Mark = chunk.subarray(0, 2);
    const lineFeed = Buffer.from(!utf16Mark ? [10] : utf16Mark[0] === 0xff ? [10, 0] : [0, 10]);
    let start = 0;
    for (let at = chunk.indexOf(lineFeed); at >= 0; at = chunk.indexOf(lineFeed, at + 1)) {
      if (at % lineFeed.length !== 0) continue; // the match spans two characters
      const end = at + lineFeed.length;
      yield [decoded([...begun, chunk.subarray(start, end)], line, utf16Mark), line++];
      begun = [];
      begunBytes = 0;
      start = end;
    }
    begun.push(chunk.subarray(start));
    begunBytes += chunk.length - start;
    if (begunBytes > MAX_LINE_BYTES)
      throw new RequestError('request', `Line ${line} of the file is longer than 64 MiB.`, FORMAT);
  }
  if (begunBytes > 0) yield [decoded(begun, line, utf16Mark), line];
}

/** No chunk ends in the middle of a UTF-16 code unit, unless the file does. */
async function* evenChunks(file: Chunks): AsyncGenerator<Buffer, void, void> {
  let odd = Buffer.alloc(0);
  for await (const chunk of file) {
    const bytes = Buffer.concat([odd, chunk]);
    const end = bytes.length - (bytes.length % 2);
    odd = bytes.subarray(end);
    if (end > 0) yield bytes.subarray(0, end);
  }
  if (odd.length > 0) yield odd;
}

function decoded(parts: readonly Buffer[], line: number, utf16Mark: Buffer | undefined): string {
  const marked = utf16Mark === undefined || line === 1 ? parts : [utf16Mark, ...parts];
  try {
    return decodeText(Buffer.concat(marked), FILE_NAME, line);
  } catch (error) {
    if (!(error instanceof TextDecodingError)) throw error;
    // For UTF-16, the decoder counts lines from the byte order mark.
    throw new RequestError('request', `${error.message.replace(/line \d+/, `line ${line}`)}.`);
  }
}

function itemOf(text: string, line: number): Item {
  const invalid = (why: string, advice = FORMAT): never => {
    throw new RequestError('request', `Line ${line} of the file ${why}.`, advice);
  };
  let fields: Record<string, unknown> = {};
  try {
    // Object() makes any value safe to index.
    fields = Object(JSON.parse(text)) as Record<string, unknown>;
  } catch {
    if (/\}\r+\{/.test(text)) invalid('has CR line ends', 'Save it with LF or CR LF line ends.');
    const space = unusualSpaceInJson(text);
    if (space !== undefined) invalid(`has ${space}`, 'Replace it with an ordinary space.');
    invalid('is not valid JSON');
  }
  if ('problem' in fields) invalid('shows that the export failed there', 'Export the keys again.');
  const bytesOf = (name: string): Uint8Array => {
    const plain = fields[name];
    const base64 = fields[`${name}Base64`];
    if (plain !== undefined && base64 !== undefined)
      return invalid(`has both "${name}" and "${name}Base64"`);
    if (typeof base64 === 'string')
      return bytesFromBase64(base64) ?? invalid(`has invalid Base64 in "${name}Base64"`);
    if (typeof plain !== 'string') return invalid(`has no "${name}" string`);
    if (plain.isWellFormed()) return utf8FromText(plain);
    return invalid(`has an unpaired surrogate in "${name}"`, `Use "${name}Base64" for raw bytes.`);
  };
  const key = bytesOf('key');
  if (key.length === 0) invalid('has an empty key');
  const { lease = '0' } = fields;
  const id =
    (typeof lease === 'string' ? parseId(lease) : undefined) ??
    invalid('has a "lease" that is not a hexadecimal string');
  return {
    line,
    key,
    value: bytesOf('value'),
    lease: id === 0n ? undefined : BigInt.asIntN(64, id),
  };
}
