// Decodes the text files that users supply. This module has no imports, so the console's page can
// use it too.
declare class TextDecoder {
  constructor(label: string, options: { fatal: boolean; ignoreBOM: boolean });
  decode(bytes: Uint8Array): string;
}

/**
 * The file is not text in a supported encoding. The message names the file, the line and the likely
 * encoding.
 */
export class TextDecodingError extends Error {
  constructor(fileName: string, line: number, problem: string) {
    super(`${fileName}: line ${line} ${problem}. Save the file as UTF-8`);
    this.name = 'TextDecodingError';
  }
}

/**
 * Decodes UTF-8 with or without a byte order mark, and UTF-16 with one. The mark is removed; line
 * endings are kept.
 * @param fileName how errors should name the file
 * @param firstLine the line at which `bytes` start, if they are part of a UTF-8 stream
 * @throws TextDecodingError for any other content; nothing is replaced silently
 */
export function decodeText(bytes: Uint8Array, fileName: string, firstLine = 1): string {
  if (startsWith(bytes, [0xff, 0xfe, 0, 0]) || startsWith(bytes, [0, 0, 0xfe, 0xff]))
    throw new TextDecodingError(fileName, 1, 'is not valid UTF-8: the encoding is likely UTF-32');
  const text = hasUtf16Mark(bytes)
    ? decodeUtf16(bytes, fileName)
    : decodeUtf8(bytes, fileName, firstLine);
  return text.replace(/^\uFEFF+/, '');
}

/** Turns each lone CR into LF. YAML and PEM allow all three line ends, but their parsers do not. */
export function withLineFeeds(text: string): string {
  return text.replaceAll(/\r(?!\n)/g, '\n');
}

/** Characters that look like a space or like nothing, and are not white space in YAML or JSON. */
export const UNUSUAL_SPACE = /[\u00a0\u2000-\u200b\u202f\u205f\u3000]/;

/** Names the first unusual space in `text`, as in "a no-break space (U+00A0)". */
export function nameOfUnusualSpace(text: string): string | undefined {
  const space = UNUSUAL_SPACE.exec(text)?.[0];
  if (space === undefined) return undefined;
  const code = space.charCodeAt(0).toString(16).toUpperCase().padStart(4, '0');
  return `a ${'\u00a0\u2007\u202f'.includes(space) ? 'no-break' : 'Unicode'} space (U+${code})`;
}

/** Names an unusual space outside the strings of `json`. */
export function unusualSpaceInJson(json: string): string | undefined {
  return nameOfUnusualSpace(json.replaceAll(/\\./g, '').replaceAll(/"[^"]*"/g, ''));
}

export function hasUtf16Mark(bytes: Uint8Array): boolean {
  return startsWith(bytes, [0xff, 0xfe]) || startsWith(bytes, [0xfe, 0xff]);
}

function decodeUtf8(bytes: Uint8Array, fileName: string, firstLine: number): string {
  // ASCII saved as UTF-16 without a mark is valid UTF-8, so NUL bytes are rejected as well.
  const text = bytes.includes(0) ? undefined : tryDecode('utf-8', bytes);
  if (text !== undefined) return text;
  let offset = 0;
  while (characterLength(bytes, offset) > 0) offset += characterLength(bytes, offset);
  const byte = (bytes[offset] ?? 0).toString(16).toUpperCase().padStart(2, '0');
  throw new TextDecodingError(
    fileName,
    firstLine - 1 + lineAt(offset, (index) => bytes[index]),
    `is not valid UTF-8 text (byte 0x${byte}): ${likelyCause(bytes, offset)}`,
  );
}

function decodeUtf16(bytes: Uint8Array, fileName: string): string {
  const isLittleEndian = bytes[0] === 0xff;
  // Builds of Node without full ICU only decode the little-endian form.
  const ordered = isLittleEndian ? bytes : bytes.map((byte, index) => bytes[index ^ 1] ?? byte);
  const text = tryDecode('utf-16le', ordered);
  if (text !== undefined && !text.includes('\0')) return text;
  const unitAt = (index: number): number =>
    2 * index + 1 < ordered.length
      ? (ordered[2 * index] ?? 0) | ((ordered[2 * index + 1] ?? 0) << 8)
      : 0;
  let index = 0;
  for (; unitAt(index) !== 0; index++) {
    if (unitAt(index) >> 11 !== 0xd800 >> 11) continue;
    if (unitAt(index) >= 0xdc00 || unitAt(index + 1) >> 10 !== 0xdc00 >> 10) break;
    index++;
  }
  throw new TextDecodingError(
    fileName,
    lineAt(index, unitAt),
    'is not valid UTF-16 text, although the file starts with a UTF-16 byte order mark: it is likely truncated, or UTF-8 was appended to it',
  );
}

function tryDecode(encoding: string, bytes: Uint8Array): string | undefined {
  try {
    return new TextDecoder(encoding, { fatal: true, ignoreBOM: true }).decode(bytes);
  } catch (error) {
    if (error instanceof TypeError) return undefined;
    throw error;
  }
}

/**
 * Length of the UTF-8 character at `offset` (RFC 3629, section 4); 0 if it is invalid, NUL or past
 * the end.
 */
function characterLength(bytes: Uint8Array, offset: number): number {
  const first = bytes[offset] ?? 0;
  if (first < 0x80) return first === 0 ? 0 : 1;
  if (first < 0xc2 || first > 0xf4) return 0;
  const length = first < 0xe0 ? 2 : first < 0xf0 ? 3 : 4;
  for (let index = 1; index < length; index++)
    if ((bytes[offset + index] ?? 0) >> 6 !== 2) return 0;
  const second = bytes[offset + 1] ?? 0;
  const isOverlong = (first === 0xe0 && second < 0xa0) || (first === 0xf0 && second < 0x90);
  const isOutOfRange = (first === 0xed && second > 0x9f) || (first === 0xf4 && second > 0x8f);
  return isOverlong || isOutOfRange ? 0 : length;
}

/** LF, CR LF and a lone CR each end a line. */
function lineAt(end: number, unitAt: (index: number) => number | undefined): number {
  let line = 1;
  for (let index = 0; index < end; index++) {
    const unit = unitAt(index);
    if (unit === 0x0a || (unit === 0x0d && unitAt(index + 1) !== 0x0a)) line++;
  }
  return line;
}

/**
 * Bytes that Windows-1252 does not assign; the DOS and Macintosh code pages use them for accented
 * letters.
 */
const NOT_WINDOWS_1252 = new Set([0x81, 0x8d, 0x8f, 0x90, 0x9d]);
const SAMPLE_BYTES = 4096;

function likelyCause(bytes: Uint8Array, offset: number): string {
  if (startsWith(bytes, [0x1f, 0x8b])) return 'the file is likely compressed with gzip';
  if (startsWith(bytes, [0x50, 0x4b, 3, 4]))
    return 'the file is likely a ZIP archive or an office document';
  const sample = bytes.subarray(offset, offset + SAMPLE_BYTES);
  const count = (test: (byte: number, index: number) => boolean): number =>
    sample.filter(test).length;
  const isHigh = (byte = 0): boolean => byte >= 0x80;
  const nuls = count((byte) => byte === 0);
  const evenNuls = count((byte, index) => byte === 0 && index % 2 === 0);
  if (nuls > sample.length / 8 && Math.min(evenNuls, nuls - evenNuls) < nuls / 8)
    return 'the encoding is likely UTF-16 without a byte order mark';
  if (nuls > 0 || count((byte) => byte < 0x09 || (byte > 0x0d && byte < 0x1b)) > 0)
    return 'the file is likely binary';
  const hasUtf8Before = bytes.subarray(0, offset).some((byte) => isHigh(byte));
  if (hasUtf8Before && sample.length < 4 && sample.every((byte) => isHigh(byte)))
    return 'the file is likely truncated in the middle of a character';
  // Western languages have single accented letters; other scripts have whole words outside ASCII.
  const inRuns = count((byte, index) => isHigh(byte) && isHigh(sample[index + 1]));
  const encoding =
    inRuns >= 2 && inRuns >= count((byte) => isHigh(byte)) / 2
      ? 'a regional code page such as Windows-1251, Shift JIS or GBK'
      : count((byte) => NOT_WINDOWS_1252.has(byte)) > 0
        ? 'a DOS or Macintosh code page such as CP850'
        : 'Windows-1252 or ISO-8859-1';
  return hasUtf8Before
    ? `the file likely mixes UTF-8 with ${encoding}`
    : `the encoding is likely ${encoding}`;
}

function startsWith(bytes: Uint8Array, prefix: readonly number[]): boolean {
  return prefix.every((byte, index) => bytes[index] === byte);
}
