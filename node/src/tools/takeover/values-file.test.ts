import { appendFileSync, mkdtempDisposableSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { writeValues } from './values-file.ts';

test("the user's edits are kept only for the same installation and settings", async () => {
  using scratch = mkdtempDisposableSync(join(tmpdir(), 'values-'));
  const path = join(scratch.path, 'db-values.yaml');
  const write = (namespace: string, values: string) =>
    writeValues({ name: 'db', directory: scratch.path, kubectl: { namespace } }, values);
  await write('staging', 'members: 1\n');
  await expect(write('production', 'members: 3\n')).rejects.toThrow('of db in namespace staging');
  await write('staging', 'members: 3\n');
  appendFileSync(path, 'own: true\n');
  await write('staging', 'members: 3\n');
  await expect(write('staging', 'members: 5\n')).rejects.toThrow('was edited');
  expect(readFileSync(path, 'utf8')).toMatch(/\nmembers: 3\nown: true\n$/);
});
