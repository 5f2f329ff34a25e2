// Failures that must not fail a good backup. Buckets are commonly protected with credentials that
// can write but not delete.
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import {
  DEFAULT_SETTINGS,
  loadCatalog,
  openDestination,
  run,
  statusFile,
} from '../../../node/src/operations/backup/index.ts';
import { startCluster } from '../../support/cluster.ts';

test('a run that cannot delete old backups or write its status still succeeds, so it is not retried', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'binnacle-no-deletion-'));
  const cluster = await startCluster();
  try {
    const destination = await openDestination(join(directory, 'backups'));
    destination.remove = () => Promise.reject(new Error('access is denied'));
    const file = join(directory, 'status.json');
    const notes: string[] = [];
    const runOnce = (status = statusFile(file)) =>
      run({
        access: { name: 'shop', endpoints: cluster.endpoints, tls: undefined, kind: 'endpoints' },
        openDestination: () => Promise.resolve(destination),
        settings: {
          ...DEFAULT_SETTINGS,
          url: directory,
          retention: { count: 1, days: 0 },
          verifies: false,
        },
        status,
        note: (line) => notes.push(line),
      });
    expect((await runOnce()).warning).toBe('');
    const warning = 'old backups could not be deleted: access is denied';
    expect((await runOnce()).warning).toBe(warning);
    expect(notes).toContain(warning);
    expect((await loadCatalog(destination)).backups).toHaveLength(2);
    expect(JSON.parse(readFileSync(file, 'utf8'))).toMatchObject({
      backups: 2,
      lastError: '',
      lastWarning: warning,
    });
    const away = (): Promise<never> => Promise.reject(new Error('the API server is away'));
    await runOnce({ ...statusFile(file), read: away, write: away });
    expect(notes).toContain('the status could not be written: the API server is away');
  } finally {
    await cluster.stop();
    rmSync(directory, { recursive: true, force: true });
  }
});
