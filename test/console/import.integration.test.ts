// Export and import against a real member.
import * as fc from 'fast-check';
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest';
import { Client } from '../../node/src/foundation/client/index.ts';
import { ClusterReads } from '../../node/src/tools/console/cluster-reads.ts';
import { importKeys, type UploadOptions } from '../../node/src/tools/console/import.ts';
import type { ImportLine } from '../../node/src/tools/console/messages.ts';
import { exportEntries } from '../../node/src/tools/console/selection.ts';
import { startCluster, type TestCluster } from '../support/cluster.ts';

const { signal } = new AbortController();
let cluster: TestCluster;
let client: Client;

beforeAll(async () => {
  cluster = await startCluster({ flags: ['--max-request-bytes=200000', '--max-txn-ops=40'] });
  client = new Client({ endpoints: cluster.endpoints });
}, 120_000);
afterAll(async () => {
  client.close();
  await cluster.stop();
});
const clear = () => client.delete('k/', { prefix: true });
beforeEach(async () => void (await clear()));

const stored = async () =>
  (await client.range('k/', { prefix: true })).kvs.map(({ key, value, lease }) => ({
    key,
    value,
    lease,
  }));

async function allOf<T>(items: AsyncIterable<T>): Promise<T[]> {
  const all: T[] = [];
  for await (const item of items) all.push(item);
  return all;
}

async function exported(): Promise<string> {
  const entries = [{ kind: 'folder', key: 'k/' }] as const;
  return (await allOf(exportEntries(new ClusterReads(client), entries, signal))).join('');
}

async function* chunksOf(bytes: Buffer, size = 65_536): AsyncGenerator<Uint8Array> {
  for (let at = 0; at < bytes.length; at += size) yield bytes.subarray(at, at + size);
}

/** An import, unless `options` make it a preview. */
async function run(
  file: string | Buffer,
  options: Partial<UploadOptions> = {},
): Promise<ImportLine | undefined> {
  const { revision } = await client.range('k/');
  const all = { file: chunksOf(Buffer.from(file)), revision, ...options };
  return (await allOf(importKeys(client, all, signal))).at(-1);
}

const fileOf = (items: readonly object[]): string =>
  items.map((item) => `${JSON.stringify(item)}\n`).join('');

const ENCODINGS = [
  (text: string) => Buffer.from(text),
  (text: string) => Buffer.from(`\ufeff${text.replaceAll('\n', '\r\n')}`),
  (text: string) => Buffer.from(`\ufeff${text}`, 'utf16le'),
  (text: string) => Buffer.from(`\ufeff${text.trimEnd()}`, 'utf16le').swap16(),
];
// In UTF-16, U+0A41 next to U+4100 contains the bytes of a line feed.
const awkward = fc.constantFrom(...'\u2028\u2029\x85\r\n\0\ufeff\ufffd"\\\u0a41\u4100😀/');
const bytes = fc.oneof(
  fc.uint8Array().map((array) => Buffer.from(array)),
  fc
    .string({ unit: fc.oneof(awkward, fc.string({ unit: 'binary', maxLength: 1 })) })
    .map((text) => Buffer.from(text)),
);

test('any bytes survive export and import', { timeout: 120_000 }, async () => {
  const property = fc.property(
    fc.array(fc.tuple(bytes, bytes), { minLength: 1, maxLength: 8 }),
    fc.constantFrom(...ENCODINGS),
    fc.integer({ min: 1, max: 99 }),
    async (pairs, encode, chunkBytes) => {
      await clear();
      await Promise.all(
        pairs.map(([key, value]) => client.put(Buffer.concat([Buffer.from('k/'), key]), value)),
      );
      const before = await stored();
      const text = await exported();
      await clear();
      await run('', { file: chunksOf(encode(text), chunkBytes) });
      expect(await stored()).toEqual(before);
    },
  );
  await fc.assert(property, { numRuns: 50 });
});

test("the Base64 in etcdctl's lines is decoded", async () => {
  await run('{"key":"ay9h","create_revision":2,"mod_revision":2,"version":1,"value":"aGVsbG8="}\n');
  expect((await client.get('k/a'))?.text()).toBe('hello');
});

test('a file without values is rejected before the first batch is written', async () => {
  const kvs = Array.from({ length: 120 }, (_, i) => ({ key: btoa(`k/${i}`), mod_revision: 2 }));
  await expect(run(JSON.stringify({ kvs }))).rejects.toThrow('--keys-only');
  expect(await stored()).toEqual([]);
});

test('an unescaped U+2028, as earlier versions exported it, does not end a line', async () => {
  await run('{"key":"k/a","value":"a\u2028b"}\n');
  expect((await client.get('k/a'))?.text()).toBe('a\u2028b');
});

test.each<[string, string | Buffer]>([
  ['Windows-1252', Buffer.from('{"key":"k/z","value":"M\xfcller"}', 'latin1')],
  ['unpaired surrogate', '{"key":"k/z","value":"\\ud800"}'],
  ['invalid Base64', '{"key":"k/z","valueBase64":"a"}'],
  ['not a hexadecimal', '{"key":"k/z","value":"","lease":7}'],
  ['the export failed', '{"problem":{}}'],
  ['too large', fileOf([{ key: 'k/z', value: 'x'.repeat(210_000) }])],
  ['too large', fileOf([{ key: 'k/z', value: 'x'.repeat(3_000_000) }])],
])('a bad last line (%s) fails the preview, and nothing is written', async (reason, last) => {
  const good = fileOf(Array.from({ length: 120 }, (_, i) => ({ key: `k/${i}`, value: '' })));
  const file = Buffer.concat([Buffer.from(good), Buffer.from(last)]);
  const message = new RegExp(`line 121 .*${reason}`, 'i');
  await expect(run(file, { revision: 0 })).rejects.toThrow(message);
  await expect(run(file)).rejects.toThrow(message);
  expect(await stored()).toEqual([]);
});

test('batches shrink to the limits of the cluster', async () => {
  const items = Array.from({ length: 90 }, (_, i) => ({ key: `k/${i}`, value: 'x'.repeat(9_000) }));
  expect(await run(fileOf(items))).toMatchObject({ added: 90 });
  expect(await stored()).toHaveLength(90);
});

test('a key that is in the file twice gets the last value', async () => {
  const file = fileOf(['1', '2'].map((value) => ({ key: 'k/a', value })));
  expect(await run(file)).toMatchObject({ changed: [] });
  expect((await client.get('k/a'))?.text()).toBe('2');
});

test('a leased key returns with its lease, or only on request once that has expired', async () => {
  const { id } = await client.leases.grant(600, { id: -5n });
  await client.put('k/lock', '', { lease: id });
  const file = await exported();
  await clear();
  expect(await run(file)).toMatchObject({ added: 1, leased: 1 });
  expect(await stored()).toMatchObject([{ lease: id }]);
  await client.leases.revoke(id);
  expect(await run(file)).toMatchObject({ added: 0, expired: 1 });
  expect(await stored()).toEqual([]);
  await run(file, { keepsExpired: true });
  expect(await stored()).toMatchObject([{ lease: 0n }]);
});
