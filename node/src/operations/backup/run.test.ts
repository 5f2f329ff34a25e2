// What a scheduled run does even when it fails.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { loadCatalog } from './catalog.ts';
import { DirectoryDestination } from './destinations/directory.ts';
import { manifestObject, manifestText } from './manifest.ts';
import { run } from './run.ts';
import { DEFAULT_SETTINGS } from './settings.ts';
import { recordVerified, statusAfter, statusFile, type StatusSink } from './status.ts';
import { VERIFIED, manifestAt } from './testing/manifests.ts';

let directory = '';
let status: StatusSink;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'binnacle-run-'));
  status = statusFile(join(directory, 'status.json'));
});
afterEach(() => rmSync(directory, { recursive: true, force: true }));

async function fourBackupsOfShop(): Promise<DirectoryDestination> {
  const destination = new DirectoryDestination(join(directory, 'backups'));
  await destination.prepare();
  for (const day of [1, 2, 3, 4]) {
    const manifest = manifestAt(`2026-01-0${day}T00:00:00Z`, { verified: VERIFIED });
    await destination.put(manifestObject(manifest.name), Buffer.from(manifestText(manifest)));
    await destination.put(manifest.data.object, Buffer.alloc(0));
  }
  return destination;
}

/** The cluster is unreachable, and the disk is full. */
function runFor(name: string, destination: DirectoryDestination): Promise<unknown> {
  let isSaving = false;
  destination.prepare = () => {
    if (isSaving) return Promise.reject(new Error('the disk is full'));
    isSaving = true;
    return Promise.resolve();
  };
  return run({
    access: { name, endpoints: [], tls: undefined, kind: 'endpoints' },
    settings: { ...DEFAULT_SETTINGS, url: directory, retention: { count: 2, days: 1 } },
    note: () => {},
    status,
    openDestination: () => Promise.resolve(destination),
  });
}

test('a run that cannot reach its cluster deletes nothing, and records what is stored', async () => {
  const destination = await fourBackupsOfShop();
  await expect(runFor('shop', destination)).rejects.toThrow('the disk is full');
  expect((await loadCatalog(destination)).backups).toHaveLength(4);
  expect(await status.read()).toMatchObject({ backups: 4, lastVerifiedAt: '2026-01-04T00:00:00Z' });
});

test('another cluster’s backups are neither deleted nor counted', async () => {
  const destination = await fourBackupsOfShop();
  await expect(runFor('bank', destination)).rejects.toThrow('the disk is full');
  expect((await loadCatalog(destination)).backups).toHaveLength(4);
  expect(await status.read()).toMatchObject({ backups: 0, lastVerified: null });
});

test("the archiver's backups appear in the status, and do not hide a failed run", async () => {
  const destination = await fourBackupsOfShop();
  await recordVerified(status, destination, { name: 'other' });
  expect(await status.read()).toBeUndefined();
  const verified = { verifiedBackups: 4, lastVerifiedAt: '2026-01-04T00:00:00Z' };
  await recordVerified(status, destination, { name: 'shop' });
  expect(await status.read()).toMatchObject({ ...verified, lastError: '' });
  const failed = statusAfter(
    undefined,
    { backups: [], destination: '', error: 'full' },
    new Date(0),
  );
  await status.write(failed);
  await recordVerified(status, destination, { name: 'shop' });
  expect(await status.read()).toMatchObject({
    ...verified,
    lastError: 'full',
    lastRunAt: failed.lastRunAt,
  });
});
