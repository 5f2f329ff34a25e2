import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { pemOf, readTextFile, readTextFileSync, secretOf, type FileKind } from './user-files.ts';

const directory = mkdtempSync(join(tmpdir(), 'user-files-'));
afterAll(() => rmSync(directory, { recursive: true }));

function fileWith(content: Uint8Array): string {
  const path = join(directory, 'file');
  writeFileSync(path, content);
  return path;
}

describe.each([
  ['readTextFile', readTextFile],
  ['readTextFileSync', async (path: string, kind: FileKind) => readTextFileSync(path, kind)],
])('%s', (_name, read) => {
  it('decodes a file of several chunks', async () => {
    const text = 'Müller 😀\r\n'.repeat(20_000);
    expect(await read(fileWith(Buffer.from(`\uFEFF${text}`, 'utf16le')), 'policy')).toBe(text);
  });

  it('accepts a file at the limit and rejects one byte more', async () => {
    expect(await read(fileWith(Buffer.alloc(65_536, 'a')), 'password')).toHaveLength(65_536);
    await expect(read(fileWith(Buffer.alloc(65_537, 'a')), 'password')).rejects.toThrow('64 KiB');
  });

  it('stops reading an endless file', async () => {
    await expect(read('/dev/zero', 'key')).rejects.toThrow(
      '/dev/zero is larger than 1 MiB, the limit for a key file',
    );
  });

  it('names a directory and keeps the code of a missing file', async () => {
    await expect(read(directory, 'key')).rejects.toThrow(`${directory} is a directory`);
    await expect(read(join(directory, 'none'), 'key')).rejects.toMatchObject({ code: 'ENOENT' });
  });
});

it('reads a named pipe', async () => {
  const path = join(directory, 'pipe');
  execFileSync('mkfifo', [path]);
  const [text] = await Promise.all([readTextFile(path, 'key'), writeFile(path, 'secret')]);
  expect(text).toBe('secret');
});

it('reads /dev/stdin when it is a socket', () => {
  const module = JSON.stringify(new URL('./user-files.ts', import.meta.url).href);
  const program = `import(${module}).then((m) => console.log(m.readTextFileSync('/dev/stdin', 'key')))`;
  expect(String(execFileSync(process.execPath, ['-e', program], { input: 'a' }))).toBe('a\n');
});

describe('pemOf', () => {
  const pem = '-----BEGIN X-----\r\nAAAA\r\n-----END X-----\r\n';

  it.each(['utf8', 'utf16le'] as const)(
    'removes the marks of concatenated %s files',
    (encoding) => {
      const content = Buffer.from(`\uFEFF${pem}\uFEFF${pem}`, encoding);
      expect(String(pemOf(content))).toBe(pem + pem);
    },
  );

  it('keeps DER, and accepts comments in any encoding', () => {
    const der = Buffer.from('\x30\x03\xef\xbb\xbf\r', 'latin1');
    expect(pemOf(der)).toEqual(der);
    expect(String(pemOf(Buffer.from(`friendlyName: M\xfcller\n${pem}`, 'latin1')))).toContain(pem);
  });

  it('converts CR line ends', () => {
    expect(String(pemOf(Buffer.from(pem.replaceAll('\n', ''))))).toBe(pem.replaceAll('\r', ''));
  });
});

it('rejects a password with an invalid byte, without showing it', () => {
  expect(secretOf(Buffer.from('\uFEFFsüß', 'utf16le'), 'the password')).toBe('süß');
  expect(() => secretOf(Buffer.from('süß', 'latin1'), 'the password')).toThrow(
    /^the password is not valid UTF-8, and may be Windows-1252/,
  );
});
