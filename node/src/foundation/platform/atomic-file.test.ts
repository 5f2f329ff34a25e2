// A small tmpfs simulates the disk. Mounting it requires root.
import { execFileSync } from 'node:child_process';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { writeAtomically } from './atomic-file.ts';

const PAGE_BYTES = 4096;
const directory = fs.mkdtempSync(join(tmpdir(), 'binnacle-files-'));
const isMounted = tryToMount();

function tryToMount(): boolean {
  try {
    if (process.platform !== 'linux') throw new Error('the test requires Linux');
    const options = `size=${4 * PAGE_BYTES},mode=0700`;
    execFileSync('mount', ['-t', 'tmpfs', '-o', options, 'tmpfs', directory], { stdio: 'pipe' });
    return true;
  } catch (error) {
    const reason = error instanceof Error ? error.message.trim() : String(error);
    console.log(`skipped: a tmpfs cannot be mounted here: ${reason}`);
    return false;
  }
}

afterAll(() => {
  if (isMounted) execFileSync('umount', [directory]);
  fs.rmSync(directory, { recursive: true });
});

it.skipIf(!isMounted)('keeps the old file when the disk fills up during the write', () => {
  const file = join(directory, 'state.json');
  writeAtomically(file, 'old', 0o600);
  const write = () => writeAtomically(file, 'n'.repeat(6 * PAGE_BYTES), 0o600);
  expect(write).toThrow('ENOSPC');
  expect(fs.readFileSync(file, 'utf8')).toBe('old');
  expect(fs.readdirSync(directory)).toEqual(['state.json']);
});
