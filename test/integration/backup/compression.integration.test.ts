// Compressed and plain backups in one destination, through the command line.
import { createReadStream, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { requirePlain } from '../../../node/src/operations/recovery/offline/compressed-snapshot.ts';
import { oracle } from '../../support/oracle.ts';
import { run } from '../../support/process.ts';
import { ZSTD, backupSite } from './backup-site.ts';

const etcdutl = oracle('etcdutl');
const TIMEOUT = { timeout: 300_000 };

test('restores, undo and retention work on a mix', TIMEOUT, async () => {
  const { directory, client, cluster, succeeds, backUp, restore, value, files } =
    await backupSite();
  const keyFile = join(cluster.directory, 'key');
  writeFileSync(keyFile, 'ab'.repeat(32));
  const key = `--encryption-key-file=${keyFile}`;
  const plain = await backUp('plain', '--skip-verify');
  const sealed = await backUp('sealed', ZSTD, key);
  expect(plain).toMatchObject({ format: 1, data: { object: `${plain.name}.snapshot` } });
  expect(plain).not.toHaveProperty('compression');
  expect(sealed).toMatchObject({
    format: 2,
    data: { object: `${sealed.name}.snapshot.zst.sealed` },
  });
  expect(sealed.data.bytes).toBeLessThan(sealed.snapshot.bytes / 4);

  await client.put('key', 'before the restore');
  await restore('--in-place', '--name', plain.name, ZSTD, '--allow-unencrypted');
  expect(await value()).toBe('plain');
  expect(files('.snapshot.zst')).toHaveLength(1);
  await restore('--undo');
  expect(await value()).toBe('before the restore');
  await restore('--prefix=key', '--name', sealed.name, '--on-conflict=overwrite', key);
  expect(await value()).toBe('sealed');

  const last = await backUp('last', ZSTD, '--keep=1', '--keep-days=0');
  expect(files('')).not.toContain(sealed.data.object);
  expect(files('')).not.toContain(plain.data.object);
  expect(await succeeds('backup', 'export', directory, '--name', last.name)).toContain('last');
});

test('an import is compressed, and damage fails its verification', TIMEOUT, async () => {
  const { directory, cluster, binnacle, succeeds, files } = await backupSite();
  const copy = join(cluster.directory, 'copy');
  await succeeds('ctl', 'snapshot', 'save', copy);
  await succeeds('backup', 'save', directory, `--snapshot-file=${copy}`, ZSTD);
  const [object = ''] = files('.snapshot.zst');
  const name = object.replace('.snapshot.zst', '');
  const stored = readFileSync(join(directory, object));
  writeFileSync(join(directory, object), stored.fill(0xff, 4, 12));
  const { code, stderr } = await binnacle('backup', 'verify', directory, '--name', name);
  expect(code).toBe(1);
  expect(stderr).toContain(`the compressed data of ${object} is damaged`);
  expect(await succeeds('backup', 'list', directory)).toContain('FAILED');
});

test('an import reads a compressed backup, and explains what it cannot read', TIMEOUT, async () => {
  const { directory, cluster, binnacle, succeeds, backUp, files } = await backupSite();
  const keyFile = join(cluster.directory, 'key');
  writeFileSync(keyFile, 'ab'.repeat(32));
  const compressed = await backUp('compressed', ZSTD, '--skip-verify');
  const sealed = await backUp('sealed', `--encryption-key-file=${keyFile}`, '--skip-verify');
  const importOf = (object: string) => [
    'backup',
    'save',
    directory,
    '--snapshot-file',
    join(directory, object),
  ];

  await succeeds(...importOf(compressed.data.object), '--allow-unencrypted');
  const [imported = ''] = files('.snapshot');
  const name = imported.replace('.snapshot', '');
  expect(await succeeds('backup', 'export', directory, '--name', name)).toContain('compressed');

  const { stderr } = await binnacle(...importOf(sealed.data.object));
  expect(stderr).toContain('it is an encrypted backup');
  const piped = requirePlain(createReadStream(join(directory, compressed.data.object)));
  await expect(piped.next()).rejects.toThrow('cannot read a zstd file from a pipe');
});

test('`zstd -d` yields a file that etcdutl restores', TIMEOUT, async ({ skip }) => {
  const hasZstd = (await run('sh', ['-c', 'command -v zstd'])).code === 0;
  skip(etcdutl === undefined || !hasZstd, 'it needs etcdutl and zstd');
  const { directory, cluster, backUp } = await backupSite();
  const { name, data } = await backUp('value', ZSTD, '--skip-verify');
  expect(await run('zstd', ['-d', data.object], { cwd: directory })).toMatchObject({ code: 0 });
  const file = join(directory, `${name}.snapshot`);
  const dataDir = `--data-dir=${join(cluster.directory, 'etcd')}`;
  expect(await run(etcdutl!, ['snapshot', 'restore', file, dataDir])).toMatchObject({ code: 0 });
});
