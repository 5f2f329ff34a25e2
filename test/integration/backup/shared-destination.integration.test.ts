// Clusters that back up to one directory under the default name.
import { cpSync, readdirSync } from 'node:fs';
import { expect, test } from 'vitest';
import { backupSite } from './backup-site.ts';

const KEEP_ONE = ['--keep=1', '--keep-days=0'];
const manifestsIn = (directory: string): number =>
  readdirSync(directory).filter((name) => name.endsWith('.json')).length;

test('neither restores nor prunes the backups of the other', async () => {
  const [shop, billing] = await Promise.all([backupSite(), backupSite()]);
  const { directory } = shop;
  const restore = ['restore', `--from=${directory}`, '--in-place', '--yes=binnacle'];
  await shop.backUp('shop');
  await billing.client.put('key', 'billing');
  expect((await billing.binnacle(...restore)).stderr).toContain('was not restored from any');
  await billing.succeeds('backup', 'run', directory);
  await shop.backUp('shop again', '--skip-verify');
  await billing.client.put('key', 'accident');
  await billing.succeeds(...restore, '--no-safety-backup');
  expect(await billing.value()).toBe('billing');

  const fresh = await shop.binnacle('restore', `--from=${directory}`, '--data-dir=fresh');
  expect(fresh.stderr).toMatch(/2 unrelated clusters.*--name=/);
  await shop.backUp('shop at last', ...KEEP_ONE);
  expect(manifestsIn(directory)).toBe(2);
  await billing.succeeds('backup', 'run', directory, ...KEEP_ONE);
  expect(manifestsIn(directory)).toBe(2);
  await billing.succeeds('backup', 'accept', directory, ...KEEP_ONE);
  expect(manifestsIn(directory)).toBe(1);
}, 300_000);

test('a restored cluster continues its backups at a destination that the restore did not use', async () => {
  const site = await backupSite();
  const second = `${site.directory}-second`;
  await site.backUp('first');
  await site.backUp('second');
  cpSync(site.directory, second, { recursive: true });
  await site.restore('--in-place');
  // The revision of a new cluster passes that of the restored one.
  expect(await site.restore('--data-dir=copy')).toMatch(/revision 2\d{9}/);
  const { stderr } = await site.binnacle('backup', 'run', second, ...KEEP_ONE);
  expect(stderr).not.toContain('lacks the data');
  // Pruning before the copy is what frees a full destination.
  expect(stderr).toMatch(/deleted .*copying /s);
  await site.succeeds('backup', 'run', second, ...KEEP_ONE);
  expect(manifestsIn(second)).toBe(1);
  await site.succeeds('restore', `--from=${second}`, '--data-dir=fresh', '--plan');
}, 300_000);
