import { mkdtempSync, readFileSync, rmSync, utimesSync, writeFileSync, chmodSync } from 'node:fs';
import { spawnSync } from 'node:child_process';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { tarEntries } from '../tar.ts';
import { TAR_ENVIRONMENT } from '../testing/tar.ts';
import { normalized } from './archive.ts';

let directory: string;

beforeEach(() => (directory = mkdtempSync(join(tmpdir(), 'binnacle-archive-'))));
afterEach(() => rmSync(directory, { recursive: true }));

/** An archive of two files, as tar writes it at that time with that umask. */
function archive(seconds: number, umask: number): Buffer {
  for (const [name, mode] of [
    ['a', 0o666],
    ['run', 0o777],
  ] as const) {
    const path = join(directory, name);
    writeFileSync(path, name);
    chmodSync(path, mode & ~umask);
    utimesSync(path, seconds, seconds);
  }
  // The default format of macOS's tar can add headers with access times, which npm and Helm omit.
  const args = ['--format=ustar', '-czf', 'all.tgz', 'a', 'run'];
  const { status } = spawnSync('tar', args, { cwd: directory, env: TAR_ENVIRONMENT });
  expect(status).toBe(0);
  return readFileSync(join(directory, 'all.tgz'));
}

test('archives are reproducible regardless of time and umask', () => {
  const first = archive(1_600_000_000, 0o022);
  const second = archive(1_700_000_000, 0o077);
  expect(first.equals(second)).toBe(false);
  const made = normalized(first, 1_500_000_000);
  expect(made.equals(normalized(second, 1_500_000_000))).toBe(true);
  expect(made.equals(normalized(archive(1_800_000_000, 0o002), 1_500_000_000))).toBe(true);
  const entries = [...tarEntries(gunzipSync(made))].map(({ path, mode, mtimeSeconds, data }) => [
    path,
    mode,
    mtimeSeconds,
    data.toString(),
  ]);
  expect(entries).toEqual([
    ['a', 0o644, 1_500_000_000, 'a'],
    ['run', 0o755, 1_500_000_000, 'run'],
  ]);
  writeFileSync(join(directory, 'made.tgz'), made);
  // Its checksums hold.
  expect(spawnSync('tar', ['-tzf', 'made.tgz'], { cwd: directory }).status).toBe(0);
});
