import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { lineOf } from '../../foundation/client/export.ts';
import { ImportError } from './errors.ts';
import { itemsOf, type FileOptions } from './file.ts';
import type { Chunks } from './json-objects.ts';

interface Key {
  readonly key: Buffer;
  readonly value: Buffer;
  readonly lease: bigint;
}

async function read(file: string | Chunks, options?: FileOptions): Promise<Key[]> {
  const keys: Key[] = [];
  const chunks = typeof file === 'string' ? [Buffer.from(file)] : file;
  for await (const { key, value, lease = 0n } of itemsOf(chunks, options))
    keys.push({ key: Buffer.from(key), value: Buffer.from(value), lease });
  return keys;
}

function* chunksOf(bytes: Buffer, size: number): Generator<Buffer> {
  for (let at = 0; at < bytes.length; at += size) yield bytes.subarray(at, at + size);
}

const keyOf = (key: string, value: string, lease = 0n): Key => ({
  key: Buffer.from(key),
  value: Buffer.from(value),
  lease,
});

const HEADER = '"header":{"cluster_id":14841639068965178418,"revision":4,"raft_term":2}';
const etcdctlLine = ({ key, value, lease }: Key): string =>
  `{"key":"${key.toString('base64')}","create_revision":2,"mod_revision":9007199254740993,"version":1` +
  `${value.length > 0 ? `,"value":"${value.toString('base64')}"` : ''}${lease === 0n ? '' : `,"lease":${lease}`}}`;
const response = (keys: readonly Key[], rest = ''): string =>
  `{${HEADER},"kvs":[${keys.map(etcdctlLine).join()}]${rest},"count":${keys.length}}\n`;

const FORMATS: readonly ((keys: readonly Key[]) => string)[] = [
  (keys) =>
    keys.map((one) => lineOf({ ...one, createRevision: 2, modRevision: 2, version: 1 })).join(''),
  (keys) => keys.map((one) => `${etcdctlLine(one)}\n`).join(''),
  (keys) => `[${keys.map(etcdctlLine).join(',\n')}]\n`,
  response,
  (keys) => response(keys).replaceAll(/[{[,]/g, '$&\n  '),
];
const ENCODINGS: readonly ((text: string) => Buffer)[] = [
  (text) => Buffer.from(text),
  (text) => Buffer.from(`\n${text.replaceAll('\n', '\n \n')}`.trimEnd()),
  (text) => Buffer.from(text.replaceAll('\n', '\r')),
  (text) => Buffer.from(`\ufeff${text.replaceAll('\n', '\r\n')}`),
  (text) => Buffer.from(`\ufeff${text.replaceAll('\n', '\r\n')}`, 'utf16le'),
  (text) => Buffer.from(`\ufeff${text.trimEnd()}`, 'utf16le').swap16(),
];
const bytes = fc.oneof(
  fc.uint8Array().map((array) => Buffer.from(array)),
  fc
    .string({ unit: fc.constantFrom(...'a \u2028\r\n\0\ufeff\ufffd"\\\u0a41\u4100😀') })
    .map((text) => Buffer.from(text)),
);
const A = keyOf('a', 'hello');
const LEASED = keyOf('lock', 'x', 7587900056291535875n);
/** jq 1.6 prints the lease of LEASED as this. */
const ROUNDED = keyOf('lock', 'x', 7587900056291536000n);
const EMPTY = keyOf('b', '');

test('keys, values and leases survive every format, encoding and chunk size', async () => {
  const key = fc.record({
    key: bytes.filter(({ length }) => length > 0),
    value: bytes,
    lease: fc.oneof(fc.constant(0n), fc.bigInt({ min: -(2n ** 63n), max: 2n ** 63n - 1n })),
  });
  const property = fc.property(
    fc.array(key),
    fc.constantFrom(...FORMATS),
    fc.constantFrom(...ENCODINGS),
    fc.integer({ min: 1, max: 300 }),
    async (others, format, encode, chunkBytes) => {
      // A value and an exact lease ID keep the file from being ambiguous.
      const keys = [...others, LEASED];
      expect(await read(chunksOf(encode(format(keys)), chunkBytes))).toEqual(keys);
    },
  );
  await fc.assert(property, { numRuns: 300 });
});

test('a response that is cut off anywhere is rejected', async () => {
  const whole = response([A, LEASED]).trimEnd();
  for (let length = 1; length < whole.length; length++)
    await expect(read(whole.slice(0, length))).rejects.toThrow(/^Line 1 .*not valid JSON/);
});

test('the keys of a response are yielded before its line ends', async () => {
  function* endless(): Generator<Buffer> {
    yield Buffer.from(`{${HEADER},"kvs":[${etcdctlLine(A)},`);
    throw new Error('read too far');
  }
  expect((await itemsOf(endless()).next()).value).toMatchObject({ place: { line: 1, entry: 1 } });
});

test('the size limit applies to one key', async () => {
  const mebibyte = Buffer.alloc(2 ** 20, 'a');
  const file = [Buffer.from('\n{"key":"a","value":"'), ...Array<Buffer>(65).fill(mebibyte)];
  await expect(read(file)).rejects.toThrow('Line 2 of the file is longer than 64 MiB');
});

test.each<[string, string, Key[]]>([
  ['no keys', `{${HEADER}}`, []],
  ['an empty value among others', response([EMPTY, A]), [EMPTY, A]],
  ['a round lease ID under an exact header', response([ROUNDED]), [ROUNDED]],
  ['a round lease ID among others', etcdctlLine(ROUNDED) + etcdctlLine(LEASED), [ROUNDED, LEASED]],
  ['concatenated files', `\ufeff${response([A])}\ufeff{"key":"b","value":""}`, [A, EMPTY]],
  ['a mark within a line', `${etcdctlLine(A)}\ufeff${etcdctlLine(A)}`, [A, A]],
  ['words that are valid Base64', '{"key":"user","value":"test"}', [keyOf('user', 'test')]],
  ['Base64 as a text value', '{"key":"a","value":"YQ=="}', [keyOf('a', 'YQ==')]],
  ['Base64 as a text key', '{"key":"YQ==","value":"","modRevision":0}', [keyOf('YQ==', '')]],
])('reads %s', async (_name, file, keys) => {
  expect(await read(file)).toEqual(keys);
});

test('reads only empty values on request', async () => {
  expect(await read(response([EMPTY]), { allowsEmptyValues: true })).toEqual([EMPTY]);
});

test.each<[string, RegExp]>([
  [response([EMPTY, EMPTY]), /^Line 1 of the file \(entry 1\) has no value.*--keys-only/],
  [response([A]) + response([EMPTY]), /^Line 2 .*--keys-only/],
  [etcdctlLine(EMPTY), /^Line 1 .*--keys-only/],
  [response([A], ',"more":true'), /only some of the keys/],
  [`{${HEADER},"count":3}`, /a count, but no keys/],
  [`{${HEADER},"deleted":3}`, /unknown field "deleted"/],
  [`{${HEADER},"kvs":null}`, /not an array/],
  [`{${HEADER},"kvs":[${etcdctlLine(A)},"YQ=="]}`, /\(entry 2\) is not a JSON object/],
  ['{"Header":{},"Events":[]}', /an array in "Events"/],
  [`${etcdctlLine(A)}\n${etcdctlLine(ROUNDED)}`, /^Line 2 .*rounded/],
  [response([ROUNDED]).replace(/\d{20}/, (id) => String(Number(id))), /rounded/],
  [etcdctlLine({ ...A, lease: 2n ** 63n }), /not a 64-bit integer/],
  ['{"key":"YQ==","mod_revision":2,"lease":"a0"}', /not a 64-bit integer/],
  ['{"key":"/a","mod_revision":2,"value":"YQ=="}', /invalid Base64 in "key"/],
  ['{"key":"YQ==","mod_revision":2,"value":null}', /no "value" string/],
  ['{"key":"YQ==","mod_revision":2,"modRevision":2}', /unknown field "modRevision"/],
  ['{"key":"Zm9v","value":"YmFy"}', /^Line 1 .*ambiguous/],
  ['{"key":"/w==","value":""}', /ambiguous/],
  ['{"key":"a","value":"b","ttl":5}', /unknown field "ttl"/],
  ['{"key":"a","value":"b","key":"c"}', /"key" twice/],
  ['{"key":"","value":"b"}', /empty key/],
  ['{"key":"a","value":"b"\n{"key":"c","value":"d"}\n', /^Line 1 .*not valid JSON on line 2/],
  ['{"key":\r\n', /^Line 1 .*file ends/],
  ['\nfoo\nbar\n', /^Line 2 of the file is not valid JSON\./],
  ['{"key":"a","value":"b"} 1', /^Line 1 of the file is not a JSON object/],
  ['{"a":'.repeat(20), /nested too deeply/],
])('the error for %j names the cause', async (file, problem) => {
  const error = await read(file).catch((thrown: unknown) => thrown);
  expect(error).toBeInstanceOf(ImportError);
  expect((error as ImportError).message).toMatch(problem);
});

test('UTF-16 without a byte order mark is named', async () => {
  await expect(read([Buffer.from(response([A]), 'utf16le')])).rejects.toThrow('UTF-16 without');
});

test.each([
  ['{"a": "1", "b/c": "x\\n"}', [keyOf('a', '1'), keyOf('b/c', 'x\n')]],
  ['{\n  "a": 1.10,\n  "b": true\n}\n', [keyOf('a', '1.10'), keyOf('b', 'true')]],
  ['# settings\na: 010\nb: no\nc: ""\n', [keyOf('a', '010'), keyOf('b', 'no'), keyOf('c', '')]],
  ['---\n/app/a: |\n  one\n  two\n', [keyOf('/app/a', 'one\ntwo\n')]],
  ['[]\n', []],
  ['{"header":{"cluster_id":"14841639068965178418","revision":"4"}}', []],
  [
    '{"header":{},"kvs":[{"key":"bG9jaw==","create_revision":"2","value":"eA==","lease":"7587900056291535875"}],"count":"1"}',
    [LEASED],
  ],
])('%j is read in every encoding', async (text, keys) => {
  for (const encode of [ENCODINGS[0]!, ...ENCODINGS.slice(3, 5)])
    expect(await read(chunksOf(encode(text), 3))).toEqual(keys);
});

test.each([
  ['', /input is empty/],
  ['\ufeff \r\n', /input is empty/],
  ['Error: context deadline exceeded\n', /or an error message/],
  ['{"code":16,"message":"etcdserver: invalid auth token"}', /unknown field "code"/],
  ['{"Key":"a","Value":"b"}', /unknown field "Key"/],
  ['{"name":"a","text":"b"}\n{"name":"c","text":"d"}', /Line 1 .* unknown field "name"/],
  ['key: a\nvalue: b\n', /could also be one record/],
  ['{"a": {"b": "c"}}', /no text for "a"/],
  ['a: 1\nb:\n', /Line 2 .* no text for "b"/],
  ['a: 1\nb: [2]\n', /Line 2 .* no text for "b"/],
  ['a: 1\na: 2\n', /Line 2 .* "a" twice/],
  ['a: !!binary AA==\n', /no text for "a"/],
  ['a: 1\n---\nb: 2\n', /second YAML document/],
])('%j is rejected', async (text, cause) => {
  await expect(read(text)).rejects.toThrow(cause);
});
