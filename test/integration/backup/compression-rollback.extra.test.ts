// Version 0.7.0 cannot read a compressed backup. After a rollback, it must neither delete one nor
// restore older data in its place without being told to.
import { existsSync, readFileSync, utimesSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { repositoryDirectory } from '../../support/paths.ts';
import { run } from '../../support/process.ts';
import { ArchiverProcess } from './archiver-process.ts';
import { ZSTD, backupSite } from './backup-site.ts';

const installed = await run(join(repositoryDirectory, 'test/compat/install.sh'), ['bb80ea42'], {
  timeoutMs: 600_000,
});
const OLD = join(installed.stdout.trim(), 'node/bin/binnacle');
const OPTIONS = { timeout: 600_000, skip: installed.code !== 0 };
const UNREADABLE = { code: 1, stderr: expect.stringContaining('format is 2, but must be 1') };
if (OPTIONS.skip) console.warn(`skipped: ${installed.stderr}`);

async function site() {
  const all = await backupSite();
  const old = (...args: string[]) => all.runWith(OLD, ...args);
  const dataDir = `--data-dir=${join(all.cluster.directory, 'new')}`;
  const plan = (...flags: string[]) =>
    old('restore', '--from', all.directory, '--plan', dataDir, ...flags);
  return { ...all, old, plan };
}

test('0.7.0 keeps compressed backups, and does not pass over one', OPTIONS, async () => {
  const { directory, backUp, restore, files, old, plan } = await site();
  const plain = await backUp('plain');
  await backUp('compressed', ZSTD);
  expect(await plan()).toMatchObject(UNREADABLE);
  expect(await plan('--name', plain.name)).toMatchObject({ code: 0 });

  await restore('--in-place', '--name', plain.name);
  await restore('--in-place', '--name', plain.name, ZSTD);
  expect(await old('restore', '--from', directory, '--undo', '--plan')).toMatchObject(UNREADABLE);
  expect(await old('backup', 'list', directory)).toMatchObject({ code: 0 });

  // Data without a manifest is pruned only once it is an hour old.
  for (const file of files('')) utimesSync(join(directory, file), 0, 0);
  const objects = files('.zst').flatMap((data) => [data, data.replace('.snapshot.zst', '.json')]);
  const contents = () => objects.map((object) => readFileSync(join(directory, object), 'hex'));
  const before = contents();
  expect(before).toHaveLength(4);
  for (const command of ['run', 'prune']) {
    const outcome = await old('backup', command, directory, '--keep=1', '--keep-days=0');
    expect(outcome).toMatchObject({ code: 0 });
  }
  expect(existsSync(join(directory, plain.data.object))).toBe(false);
  expect(contents()).toEqual(before);
  expect(await plan()).toMatchObject({ code: 0 });
});

test('0.7.0 continues an archive whose base backup is compressed', OPTIONS, async () => {
  const { cluster, client, directory, endpoints, succeeds, backUp, files, old, plan } =
    await site();
  using archiver = new ArchiverProcess([directory, endpoints, '--interval=100ms', ZSTD]);
  await archiver.logged('saved base backup');
  await client.put('key', 'only in the log');
  expect(await archiver.stop()).toBe(0);
  expect(files('.snapshot.zst')).toHaveLength(1);
  const dataDir = `--data-dir=${join(cluster.directory, 'current')}`;
  expect(await succeeds('restore', '--from', directory, dataDir)).toContain('2 keys');
  expect(await plan()).toMatchObject(UNREADABLE);

  const before = files('');
  expect(await old('archive', directory, '--base-backup')).toMatchObject({ code: 0 });
  expect(files('')).toEqual(expect.arrayContaining(before));
  expect(await plan()).toMatchObject({ code: 0, stdout: expect.stringContaining('2 keys') });

  const { name } = await backUp('after the archive', ZSTD, '--skip-verify');
  expect((await plan()).stdout).toContain(`the newer backup ${name} has an unreadable manifest`);
});
