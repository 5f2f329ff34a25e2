// After a change of runAsUser, files keep their owner, and only the group gives access to them.
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeEach, expect, test } from 'vitest';
import { writeAtomically } from './atomic-file.ts';
import { LockedError } from './file-lock.ts';
import { RealDisk } from './real-disk.ts';

const disk = new RealDisk();
let directory = '';

beforeEach(async (context) => {
  if (process.getuid?.() !== 0) context.skip('not run: changing the user ID requires root');
  directory = fs.mkdtempSync(join(tmpdir(), 'binnacle-foreign-'));
  fs.chmodSync(directory, 0o770);
  for (const [name, mode] of Object.entries({ lock: 0o660, db: 0o660, 'read-only': 0o640 }))
    writeAtomically(join(directory, name), '', mode);
  // The owner's own start must leave the group's access alone.
  await (await disk.lock(join(directory, 'lock'), join(directory, 'db'))).release();
  process.seteuid?.(65_534);
  return () => {
    process.seteuid?.(0);
    fs.rmSync(directory, { recursive: true });
  };
});

test('files of another user can be locked, opened and replaced', async () => {
  const path = join(directory, 'lock');
  const database = join(directory, 'db');
  const lock = await disk.lock(path, database);
  await expect(disk.lock(path)).rejects.toThrow(LockedError);
  await lock.release();
  writeAtomically(database, 'new', 0o600);
  expect(fs.readFileSync(database, 'utf8')).toBe('new');
});

test('a lock file that is not writable is rejected, because its lock would not be exclusive', async () => {
  await expect(disk.lock(join(directory, 'read-only'))).rejects.toThrow(
    /read-only is not writable/,
  );
});
