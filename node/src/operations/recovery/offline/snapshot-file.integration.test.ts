import { spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { copyDatabase } from './snapshot-file.ts';

const directory = mkdtempSync(join(tmpdir(), 'binnacle-copy-'));
const snapshot = join(directory, 'snapshot');
const content = randomBytes(3_000_000);
writeFileSync(snapshot, content);
afterAll(() => rmSync(directory, { recursive: true }));

test('a database of several chunks is copied without its digest', async () => {
  const copy = join(directory, 'whole');
  await copyDatabase(snapshot, content.length - 32, copy);
  expect(readFileSync(copy).equals(content.subarray(0, -32))).toBe(true);
});

test('a copy fails if the file system accepts only a part of a chunk', () => {
  const module = join(import.meta.dirname, 'snapshot-file.ts');
  const script = `require(process.argv[1]).copyDatabase('snapshot', 500_000, 'short')`;
  const limited = ['-c', 'ulimit -f 100; exec "$@"', 'sh', process.execPath, '-e', script, module];
  const { status, stderr } = spawnSync('sh', limited, { cwd: directory, encoding: 'utf8' });
  expect(stderr).toContain('EFBIG');
  expect(status).toBe(1);
});
