// Commands that would leak or lose data if a flag is forgotten.
import { chmodSync, readFileSync, readdirSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { ArchiverProcess } from './archiver-process.ts';
import { backupSite } from './backup-site.ts';

const TIMEOUT_MS = 300_000;
const failure = (text: string) => ({ code: 1, stderr: expect.stringContaining(text) });

test(
  'a forgotten key does not write a plain backup after an encrypted one',
  async () => {
    const { backUp, binnacle, succeeds, directory, cluster } = await backupSite();
    const [key, file] = [join(cluster.directory, 'key'), join(cluster.directory, 'file.db')];
    writeFileSync(key, 'ab'.repeat(32));
    const plain = await backUp('plain', '--skip-verify');
    await backUp('secret', `--encryption-key-file=${key}`);
    await succeeds('ctl', 'snapshot', 'save', file);
    const snapshots = () => readdirSync(directory).filter((name) => name.includes('.snapshot'));
    const before = snapshots();
    for (const args of [
      ['backup', 'run', directory],
      ['backup', 'save', directory, `--snapshot-file=${file}`],
      ['archive', directory],
      ['restore', `--from=${directory}`, plain.name, '--in-place', '--yes=binnacle'],
    ])
      expect(await binnacle(...args)).toMatchObject(failure('--allow-unencrypted'));
    expect(snapshots()).toEqual(before);

    await succeeds('backup', 'save', directory, '--allow-unencrypted');
    await succeeds('backup', 'save', directory);
  },
  TIMEOUT_MS,
);

test(
  'a restore of keys does not bring back an expired lease unless it is told to',
  async () => {
    const { backUp, binnacle, restore, client, directory } = await backupSite();
    await client.leases.grant(600, { id: 7n });
    for (const key of ['lock/a', '/registry/events/shop/a'])
      await client.put(key, '', { lease: 7n });
    await backUp('value');
    await client.leases.revoke(7n);
    const args = ['restore', `--from=${directory}`, '--prefix=lock/', '--yes=binnacle'];
    expect(await binnacle(...args)).toMatchObject(failure('--expired-leases'));
    expect(await client.get('lock/a')).toBeUndefined();
    await restore('--prefix=lock/', '--expired-leases=regrant');
    expect((await client.get('lock/a'))?.lease).toBe(7n);

    await client.leases.revoke(7n);
    await restore('--prefix=/registry/events/');
    expect(await client.get('/registry/events/shop/a')).toBeDefined();
  },
  TIMEOUT_MS,
);

test(
  'an export replaces an earlier file only when it is complete, and is private',
  async () => {
    const { binnacle, succeeds, client, cluster } = await backupSite();
    const output = join(cluster.directory, 'keys.ndjson');
    writeFileSync(output, 'earlier', { mode: 0o644 });
    await client.put('key', 'value');
    const args = ['backup', 'export', `--output=${output}`];
    expect((await binnacle(...args, '--revision=99')).code).toBe(1);
    expect(readFileSync(output, 'utf8')).toBe('earlier');
    await succeeds(...args);
    expect(readFileSync(output, 'utf8')).toContain('key');
    expect(statSync(output).mode & 0o777).toBe(0o600);
  },
  TIMEOUT_MS,
);

test(
  'a restore verifies the newest backup itself, and writes nothing to the destination',
  async () => {
    const { backUp, succeeds, restore, client, directory, value } = await backupSite();
    await backUp('older');
    const newer = await backUp('newer', '--skip-verify');
    const damaged = await backUp('damaged', '--skip-verify');
    writeFileSync(join(directory, damaged.data.object), Buffer.alloc(damaged.data.bytes));
    const contents = () =>
      readdirSync(directory).map((name) => [name, statSync(join(directory, name)).mtimeMs]);
    const before = contents();
    chmodSync(directory, 0o500);
    try {
      const plan = await restore('--data-dir=fresh', '--plan');
      expect(plan).toContain(`--name=${newer.name}`);
      expect(plan).toContain(`${damaged.name} failed verification`);
      expect(await succeeds('backup', 'export', directory, '--prefix=key')).toContain('newer');
      await client.delete('key');
      await restore('--prefix=key');
    } finally {
      chmodSync(directory, 0o700);
    }
    expect(await value()).toBe('newer');
    expect(contents()).toEqual(before);
  },
  TIMEOUT_MS,
);

test(
  'an undo brings back what a restore of keys replaced, and changes no other key',
  async () => {
    const { backUp, binnacle, restore, client, cluster, directory, files } = await backupSite();
    const keyFile = `--encryption-key-file=${join(cluster.directory, 'key')}`;
    writeFileSync(join(cluster.directory, 'key'), 'ab'.repeat(32));
    const put = async (values: Record<string, string>) => {
      for (const [key, text] of Object.entries(values)) await client.put(`app/${key}`, text);
    };
    const state = async () => {
      const { kvs } = await client.range('app/', { prefix: true });
      return kvs.map((one) => one.text());
    };
    await put({ a: 'old a', gone: 'old gone', same: 'old same' });
    await backUp('value', keyFile);
    await put({ a: 'new a', b: 'new b' });
    await client.delete('app/gone');
    const exact = ['--prefix=app/', '--on-conflict=exact', keyFile];
    expect(await restore(...exact)).toContain('restore --undo brings these values back');
    expect(await state()).toEqual(['old a', 'old gone', 'old same']);
    expect(await restore(...exact)).toContain('nothing to restore');

    await put({ same: 'later same', z: 'later z' });
    await client.compact((await client.put('other', '')).header.revision);
    const args = ['restore', `--from=${directory}`, '--undo', '--yes=binnacle'];
    expect(await binnacle(...args)).toMatchObject(failure('is encrypted'));
    // kubectl binnacle repeats the command with the plan's selection.
    const selection = /select +(.*)/.exec(await restore('--undo', '--plan', keyFile))![1]!;
    await restore('--in-place', ...selection.split(' '), keyFile);
    expect(await state()).toEqual(['new a', 'new b', 'later same', 'later z']);
    expect(await restore('--undo', keyFile)).toContain('nothing to restore');
    expect(files('.sealed')).toHaveLength(3);
  },
  TIMEOUT_MS,
);

test(
  'one undo reverts a restore of keys that took two runs',
  async () => {
    const { backUp, restore, client, cluster, value } = await backupSite();
    await client.put('key2', 'old');
    await backUp('old');
    await client.put('key', 'new');
    await client.put('key2', 'new');
    // The plan of the first run has both keys, but the cluster rejects its writes.
    const alarm = async (action: string) => {
      const body = JSON.stringify({ action, memberID: '1', alarm: 'NOSPACE' });
      await fetch(`${cluster.endpoints[0]}/v3/maintenance/alarm`, { method: 'POST', body });
    };
    await alarm('ACTIVATE');
    await expect(restore('--prefix=key', '--on-conflict=overwrite')).rejects.toThrow('stopped');
    await alarm('DEACTIVATE');
    await restore('--prefix=key2', '--on-conflict=overwrite');
    await restore('--prefix=key', '--on-conflict=overwrite');
    expect(await value()).toBe('old');
    await restore('--undo');
    expect([await value(), (await client.get('key2'))?.text()]).toEqual(['new', 'new']);
  },
  TIMEOUT_MS,
);

test(
  'a running archiver rejects a key file that was overwritten, and resumes when it is repaired',
  async () => {
    const { binnacle, cluster, client, directory, endpoints } = await backupSite();
    const file = join(cluster.directory, 'key');
    const flag = `--encryption-key-file=${file}`;
    writeFileSync(file, 'ab'.repeat(32));
    using archiver = new ArchiverProcess([directory, endpoints, flag, '--skip-verify']);
    await archiver.logged('saved base backup');
    writeFileSync(file, 'cd'.repeat(32));
    expect(await binnacle('backup', 'run', directory, flag)).toMatchObject(failure('--retire-key'));
    await archiver.logged('--retire-key');
    await client.put('key', 'during');
    writeFileSync(file, `${'ab'.repeat(32)}\n${'cd'.repeat(32)}`);
    await archiver.logged('now encrypting with key');
    expect(await archiver.stop()).toBe(0);
  },
  TIMEOUT_MS,
);
