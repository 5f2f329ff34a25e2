// Parses an import file: one line of JSON per key, as written by an export.
import { bytesFromBase64 } from '../base/bytes.ts';
import { parseId } from '../base/ids.ts';
import { utf8FromText } from '../base/text.ts';
import { LineError, linesOf } from '../platform/user-text.ts';
import { RequestError } from './parameters.ts';

/** A value of 10 MiB with every byte escaped still fits. */
const LINE_LIMIT_MIB = 64;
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
  let line = 0;
  try {
    for await (const text of linesOf(file, LINE_LIMIT_MIB)) {
      line++;
      // Concatenated files have byte order marks in the middle, which `trim` removes.
      if (text.trim() !== '') yield itemOf(text.trim(), line);
    }
  } catch (error) {
    if (!(error instanceof LineError)) throw error;
    throw new RequestError('request', `Line ${error.line} of the file ${error.message}.`, FORMAT);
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
