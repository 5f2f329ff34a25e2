// Cleanup after a failed restore. Successful restores are tested in test/integration/backup.
import { mkdirSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { restoreNew } from './data-dirs.ts';
import { MemoryDestination } from '../../backup/testing/memory-destination.ts';
import { manifestAt } from '../../backup/testing/manifests.ts';

let directory = '';
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'binnacle-restore-'));
});
afterEach(() => rmSync(directory, { recursive: true, force: true }));

test('a failed restore removes what it created, but keeps existing directories such as mount points', async () => {
  mkdirSync(join(directory, 'mounted'));
  const restoring = restoreNew(
    { destination: new MemoryDestination(), key: undefined },
    { backup: manifestAt('2026-01-01T00:00:00Z'), log: undefined, revision: 10, warnings: [] },
    {
      initialCluster: 'a=http://a:1,b=http://b:1',
      token: 'token',
      dataDirs: new Map([
        ['a', join(directory, 'mounted')],
        ['b', join(directory, 'new')],
      ]),
      revisionBump: 0,
    },
  );
  await expect(restoring).rejects.toMatchObject({ code: 'NotFound' });
  expect(readdirSync(directory)).toEqual(['mounted']);
  expect(readdirSync(join(directory, 'mounted'))).toEqual([]);
});
