// The directory destination: atomic writes and actionable errors.
import {
  existsSync,
  mkdtempSync,
  readdirSync,
  rmSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { openDestination } from './open-destination.ts';
import { DirectoryDestination } from './directory.ts';

let directory = '';
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'binnacle-directory-'));
});
afterEach(() => rmSync(directory, { recursive: true, force: true }));

async function* pieces(...texts: string[]): AsyncGenerator<Uint8Array> {
  for (const text of texts) yield Buffer.from(text);
}

async function whole(stream: AsyncIterable<Uint8Array>): Promise<string> {
  let text = '';
  for await (const piece of stream) text += Buffer.from(piece).toString();
  return text;
}

test('an object appears only when complete, and can be read from any offset', async () => {
  const destination = new DirectoryDestination(join(directory, 'new'));
  await destination.write('a', pieces('hello ', 'world'));
  expect(await whole(destination.read('a', 0))).toBe('hello world');
  expect(await whole(destination.read('a', 6))).toBe('world');
  await destination.put('a', Buffer.from('again'));
  expect(Buffer.from(await destination.get('a')).toString()).toBe('again');
  expect(await destination.openListing()('', Infinity)).toMatchObject([{ name: 'a', bytes: 5 }]);
  await destination.remove('a');
  await destination.remove('a');
  await expect(destination.get('a')).rejects.toMatchObject({ code: 'NotFound' });
  await expect(whole(destination.read('a', 0))).rejects.toMatchObject({ code: 'NotFound' });
});

test('a failing source leaves no file, and its error is rethrown', async () => {
  const destination = new DirectoryDestination(directory);
  async function* failing(): AsyncGenerator<Uint8Array> {
    yield Buffer.from('half');
    throw new Error('the member died');
  }
  await expect(destination.write('a', failing())).rejects.toThrow('the member died');
  expect(readdirSync(directory)).toEqual([]);
});

test('a full disk gives an actionable error and leaves no partial file', async ({ skip }) => {
  skip(!existsSync('/dev/full'), 'only Linux has /dev/full');
  const part = join(directory, `a-${process.pid}.part`);
  symlinkSync('/dev/full', part);
  const destination = new DirectoryDestination(directory);
  await expect(destination.write('a', pieces('x'))).rejects.toThrow(
    'the disk is full. Free up space, keep fewer backups',
  );
  expect(existsSync(part)).toBe(false);
});

test("sweep removes interrupted uploads, but not other programs' files", async () => {
  const destination = new DirectoryDestination(directory);
  const ours = '20261121T071825Z-7f3a01.snapshot';
  const old = [`${ours}-1.part`, 'film.mkv.part', 'film-1.part', `${ours}.part`];
  const twoHoursAgo = Date.now() / 1000 - 2 * 3600;
  for (const name of old) {
    writeFileSync(join(directory, name), '');
    utimesSync(join(directory, name), twoHoursAgo, twoHoursAgo);
  }
  writeFileSync(join(directory, `${ours}-2.part`), '');
  expect(await destination.openListing()('', Infinity)).toEqual([]);
  expect(await destination.sweep(async () => twoHoursAgo * 1000)).toBe(0);
  expect(await destination.sweep(async () => Date.now())).toBe(1);
  expect(readdirSync(directory).sort()).toEqual([`${ours}-2.part`, ...old.slice(1)].sort());
});

test('a missing directory is distinguished from an empty one', async () => {
  const destination = await openDestination(`file://${directory}/none`);
  await expect(destination.openListing()('', Infinity)).rejects.toThrow(
    'Check that the volume is mounted',
  );
  await expect(openDestination('ftp://bucket')).rejects.toThrow(
    'is not a valid backup destination',
  );
  await expect(openDestination('')).rejects.toThrow('is not a valid backup destination');
});

test('sweep ignores an upload that finishes after the directory was read', async () => {
  // Its name is listed, and stat does not find it.
  symlinkSync('gone', join(directory, '20261121T071825Z-7f3a01.snapshot-1.part'));
  expect(await new DirectoryDestination(directory).sweep(async () => Date.now())).toBe(0);
});

test.each([
  ['ELOOP', (name: string) => name],
  ['links to a file that does not exist', () => 'unmounted/file'],
])(
  "a backup that cannot be examined fails the listing, unlike others' files: %s",
  async (reason, targetOf) => {
    const list = () => new DirectoryDestination(directory).openListing()('', Infinity);
    symlinkSync(targetOf('film.mkv'), join(directory, 'film.mkv'));
    expect(await list()).toEqual([]);
    const name = '20261121T071825Z-7f3a01.json';
    symlinkSync(targetOf(name), join(directory, name));
    await expect(list()).rejects.toThrow(reason);
  },
);
