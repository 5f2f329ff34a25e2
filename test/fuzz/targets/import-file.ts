// Any import file is either read or rejected with its line, wherever its chunks end.
import { ImportError } from '../../../node/src/tools/key-import/errors.ts';
import { itemsOf } from '../../../node/src/tools/key-import/file.ts';
import type { Item } from '../../../node/src/tools/key-import/item.ts';
import type { Target } from '../engine/target.ts';
import { mutateJson } from '../support/json-mutator.ts';
import { expectSame, expectThat } from './input.ts';

async function read(chunks: readonly Uint8Array[]): Promise<Item[] | 'rejected'> {
  const items: Item[] = [];
  try {
    for await (const item of itemsOf(chunks)) items.push(item);
    return items;
  } catch (error) {
    if (!(error instanceof ImportError)) throw error;
    const { message } = error;
    expectThat(/^(Line \d+ of the file|The input is empty)/.test(message), `no line: ${message}`);
    return 'rejected';
  }
}

/** The first byte selects the size of the chunks. */
async function run(input: Uint8Array): Promise<void> {
  const chunkBytes = (input[0] ?? 0) + 1;
  const file = input.subarray(1);
  const chunks = Array.from({ length: Math.ceil(file.length / chunkBytes) }, (_, i) =>
    file.subarray(i * chunkBytes, (i + 1) * chunkBytes),
  );
  expectSame('in chunks and whole', await read(chunks), await read([file]));
}

const KEY = '{"key":"YQ==","create_revision":2,"value":"eA==","lease":7587900056291535875}';
const FILES = [
  `{"header":{"cluster_id":14841639068965178418},"kvs":[${KEY},{"key":"Yg=="}],"count":2}\n`,
  `${KEY}\r\n${KEY}`,
  `[\n${KEY}\n]`,
  '{"key":"é\\n","valueBase64":"/w==","modRevision":2,"lease":"1f"}\n',
  '{"key":"user","value":"test"}\n\ufeff{"key":"a","value":""}',
  '{"/config/a":"1","/config/b":"two"}',
  '# settings\n/config/a: 1\n/config/b: |\n  two\n',
];

export const target: Target = {
  name: 'import-file',
  run,
  seeds: () =>
    FILES.flatMap((text) => [Buffer.from(text), Buffer.from(`\ufeff${text}`, 'utf16le')]).map(
      (file) => Buffer.concat([Uint8Array.of(2), file]),
    ),
  maxBytes: 1000,
  mutate: (input, random) => mutateJson(input, random, 1),
  dictionary: ['"kvs":', '"more":true', '"keyBase64":', '"problem":', '\ufeff', '\n', '\\ud800'],
};
