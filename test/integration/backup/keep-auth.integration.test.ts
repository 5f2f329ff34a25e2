// Restores to a point before `auth enable`.
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { backupSite } from './backup-site.ts';

const ROOT = '--user=root:secret';

test('no restore disables authentication unless it is told to', async () => {
  const { backUp, binnacle, succeeds, restore, directory, cluster } = await backupSite();
  const isOpen = async () => (await binnacle('ctl', 'get', 'key')).code === 0;
  const { name } = await backUp('old');
  await succeeds('ctl', 'user', 'add', 'root:secret');
  await succeeds('ctl', 'auth', 'enable');

  expect(await restore('--in-place', '--restore-auth', ROOT)).toContain('stays enabled');
  expect(await isOpen()).toBe(false);
  expect(await succeeds('ctl', 'get', 'key', ROOT)).toContain('old');

  // Only the safety backup shows that the cluster has had authentication since.
  const fresh = [`--data-dir=${join(cluster.directory, 'fresh')}`, `--name=${name}`];
  expect(await restore(...fresh, '--plan')).toContain('the newest at the destination');
  const refused = await binnacle('restore', `--from=${directory}`, ...fresh, '--restore-auth');
  expect([refused.code, refused.stderr]).toEqual([1, expect.stringContaining('--disable-auth')]);
  expect(await restore(...fresh, '--restore-auth', ROOT, '--plan')).toContain('is enabled');
  expect(await restore(...fresh, '--disable-auth', '--plan')).toContain('is disabled');

  await restore('--in-place', `--name=${name}`, ROOT, '--disable-auth');
  expect(await isOpen()).toBe(true);
  await restore('--undo');
  expect(await isOpen()).toBe(false);
  await restore('--undo', ROOT);
  expect(await isOpen()).toBe(false);
}, 300_000);
