import { chmodSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { localCluster } from './local-cluster.ts';

let directory: string;

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'binnacle-local-'));
  chmodSync(directory, 0o755);
  mkdirSync(join(directory, '.binnacle'));
});
afterEach(() => rmSync(directory, { recursive: true }));

/** Looks for the cluster while `path` denies access. Permissions do not apply to root. */
async function withDenied(path: string) {
  const isRoot = process.geteuid!() === 0;
  chmodSync(path, 0);
  if (isRoot) process.seteuid!(1001);
  try {
    return await localCluster(directory);
  } finally {
    if (isRoot) process.seteuid!(0);
    chmodSync(path, 0o755);
  }
}

test('a directory that the user cannot search has no cluster', async () => {
  expect(await withDenied(directory)).toBeUndefined();
});

test('a cluster that the user cannot read is an error', async () => {
  await expect(withDenied(join(directory, '.binnacle'))).rejects.toThrow(/cannot read .*EACCES/);
});
