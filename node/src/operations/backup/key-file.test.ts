import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { decryptionKey, keyIdsOf, readKeyFile, sealingKey } from './encryption.ts';

const directory = mkdtempSync(join(tmpdir(), 'key-file-'));
afterAll(() => rmSync(directory, { recursive: true }));

async function keyOf(content: Buffer): Promise<Buffer> {
  writeFileSync(join(directory, 'key'), content);
  return (await readKeyFile(join(directory, 'key'))).bytes;
}

const KEY = Buffer.alloc(32, 'key');

it.each(['hex', 'base64'] as const)('reads a %s key in every encoding', async (notation) => {
  const text = `\uFEFF${KEY.toString(notation)}\r\n`;
  expect(await keyOf(Buffer.from(text))).toEqual(KEY);
  expect(await keyOf(Buffer.from(text, 'utf16le'))).toEqual(KEY);
  expect(await keyOf(Buffer.from(text, 'utf16le').swap16())).toEqual(KEY);
  expect(await keyOf(Buffer.from(`${KEY.toString(notation)}\xa0\n`, 'latin1'))).toEqual(KEY);
});

it.each(['efbbbf', 'fffe', 'feff', '00'])('keeps a raw key that starts with %s', async (start) => {
  const key = Buffer.concat([Buffer.from(start, 'hex'), KEY], 32);
  expect(await keyOf(key)).toEqual(key);
});

it('explains an unusable key file', async () => {
  await expect(keyOf(Buffer.from(KEY.toString('hex'), 'utf16le'))).rejects.toThrow('in UTF-8');
  await expect(keyOf(Buffer.alloc(33, 0xfe))).rejects.toThrow('32 bytes');
  await expect(readKeyFile('/dev/zero')).rejects.toThrow('/dev/zero is larger than 1 MiB');
});

it('encrypts with the last of several keys, and finds each one for decryption', async () => {
  const keys = ['a', 'b', 'c'].map((fill) => sealingKey(Buffer.alloc(32, fill)));
  const raw = join(directory, 'raw,key');
  const lines = join(directory, 'lines');
  writeFileSync(raw, keys[0]!.bytes);
  writeFileSync(
    lines,
    `${keys[1]!.bytes.toString('hex')}\r\n\n${keys[2]!.bytes.toString('base64')}\n`,
  );
  const key = await readKeyFile(raw, lines);
  expect(key.bytes).toEqual(keys[2]!.bytes);
  expect(keyIdsOf(key)).toEqual(keys.map(({ id }) => id));
  for (const { id, bytes } of keys) expect(decryptionKey(key, id, 'x').bytes).toEqual(bytes);
  expect(() => decryptionKey(key, '0123', 'x')).toThrow('x is encrypted with key 0123');
  for (const given of [key, undefined])
    expect(() => decryptionKey(given, '0123', 'x')).toThrow('set backup.encryption.secret');
});

it('rejects a file whose newest key is incomplete, instead of encrypting with an old one', async () => {
  const text = `${KEY.toString('hex')}\n${KEY.toString('hex').slice(1)}\n`;
  await expect(keyOf(Buffer.from(text))).rejects.toThrow(/key 2 in .* is not valid/);
});
