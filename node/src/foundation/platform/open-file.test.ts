import { execFileSync } from 'node:child_process';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { readTextSync } from './open-file.ts';
import { RealDisk } from './real-disk.ts';

/** Whether `read` updates the access time of a file that was modified since its last access. */
async function touches(read: (path: string) => unknown): Promise<boolean> {
  const directory = fs.mkdtempSync(join(tmpdir(), 'binnacle-atime-'));
  onTestFinished(() => fs.rmSync(directory, { recursive: true }));
  const path = join(directory, 'file');
  fs.writeFileSync(path, 'content');
  fs.utimesSync(path, 1, 2);
  await read(path);
  return fs.statSync(path).atimeMs !== 1000;
}

const readAs = (mode: 'read' | 'readWrite' | 'create') => async (path: string) => {
  const file = await new RealDisk().open(path, mode);
  expect(file.readAt(new Uint8Array(10), 0)).toBe(7);
  await file.close();
};

test.for([
  ['a read-only data file', readAs('read')],
  ['the database', readAs('readWrite')],
  ['a created data file', readAs('create')],
  ['a configuration file', readTextSync],
] as const)('reading %s leaves its access time', async ([, read], { skip }) => {
  skip(process.platform !== 'linux', 'only Linux has O_NOATIME');
  skip(!(await touches(fs.readFileSync)), 'this file system records no access times');
  expect(await touches(read)).toBe(false);
});

test('a file that another user owns can be read', () => {
  const script = `
    const { openFile, readTextSync } = await import(process.argv[1]);
    if (process.getuid() === 0) process.setuid(65534);
    const isOpen = (await openFile('/etc/passwd', 0, 0)) > 0;
    console.log(isOpen && readTextSync('/etc/passwd').includes('root'));`;
  const args = ['--input-type=module', '-e', script, join(import.meta.dirname, 'open-file.ts')];
  expect(execFileSync(process.execPath, args, { encoding: 'utf8' })).toBe('true\n');
});
