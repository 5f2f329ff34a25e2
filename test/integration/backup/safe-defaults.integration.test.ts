// Commands that would leak or lose data if a flag is forgotten.
import { readFileSync, readdirSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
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
  'a restore does not skip later writes because their backup is not verified yet',
  async () => {
    const { backUp, binnacle, succeeds, restore, directory } = await backupSite();
    const older = await backUp('older');
    const newer = await backUp('newer', '--skip-verify');
    const args = ['--data-dir=fresh', '--plan'];
    expect(await binnacle('restore', `--from=${directory}`, ...args)).toMatchObject(
      failure(`--name=${older.name}`),
    );
    expect(await restore(...args, `--revision=${older.content.revision}`)).toContain(
      `--name=${older.name}`,
    );
    await succeeds('backup', 'verify', directory);
    expect(await restore(...args)).toContain(`--name=${newer.name}`);
  },
  TIMEOUT_MS,
);
