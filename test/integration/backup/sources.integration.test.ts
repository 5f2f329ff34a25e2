// Snapshot files and data directories are read wherever a backup is, and are never changed.
import { createHash } from 'node:crypto';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { Client } from '../../../node/src/foundation/client/index.ts';
import { isFullRun, variants } from '../../../node/src/foundation/platform/testing/variants.ts';
import { startCluster, type TestCluster } from '../../support/cluster.ts';
import { scratchDirectory, serverBinary } from '../../support/paths.ts';
import { Background, run } from '../../support/process.ts';

const cwd = scratchDirectory('sources');
const temporary = join(cwd, 'tmp');
const options = { cwd, env: { TMPDIR: temporary } };
const KEY = '--encryption-key-file=key';
const CHANGES = 'created   /app/created\ndeleted   /app/deleted\nmodified  /app/modified\n';
const LARGE = 'x'.repeat(100_000);
let cluster: TestCluster;
let client: Client;
let endpoints: string;
const sources = { 'an encrypted, compressed backup file': '', 'a gzip file': 'a.gz' };

const attempt = (...args: string[]) => run(serverBinary, args, options);

async function binnacle(...args: string[]): Promise<string> {
  const { code, stdout, stderr } = await attempt(...args);
  expect(code, stdout + stderr).toBe(0);
  return stdout;
}

function fingerprint(name: string): string[] {
  const path = join(cwd, name);
  if (fs.statSync(path).isFile())
    return [createHash('sha256').update(fs.readFileSync(path)).digest('hex')];
  return fs.readdirSync(path).flatMap((one) => [one, ...fingerprint(join(name, one))]);
}

beforeAll(async () => {
  fs.mkdirSync(temporary);
  fs.writeFileSync(join(cwd, 'key'), `${'ab'.repeat(32)}\n`);
  cluster = await startCluster();
  client = new Client({ endpoints: cluster.endpoints });
  endpoints = `--endpoints=${cluster.endpoints[0]}`;
  for (const name of ['same', 'deleted', 'modified']) await client.put(`/app/${name}`, 'one\n');
  // It has pages of its own, which an opened snapshot never rewrites.
  await client.put('/app/same', LARGE);
  // After a kill, the last writes are only in the log.
  await cluster.member(0).kill();
  fs.cpSync(cluster.member(0).dataDir, join(cwd, 'data'), { recursive: true });
  cluster.member(0).start();
  await cluster.untilHealthy();
  await binnacle('ctl', endpoints, 'snapshot', 'save', 'a.db');
  fs.writeFileSync(join(cwd, 'a.gz'), gzipSync(fs.readFileSync(join(cwd, 'a.db'))));
  await binnacle('backup', 'save', 'backups', '--snapshot-file=a.gz', '--compression=zstd', KEY);
  const sealed = fs.readdirSync(join(cwd, 'backups')).find((name) => name.includes('.snapshot'))!;
  fs.copyFileSync(join(cwd, 'backups', sealed), join(cwd, sealed));
  sources['an encrypted, compressed backup file'] = sealed;
  await client.delete('/app/deleted');
  for (const name of ['created', 'modified']) await client.put(`/app/${name}`, 'two\n');
  await client.put('/other', '');
}, 120_000);

afterAll(async () => {
  client.close();
  await cluster.stop();
  fs.rmSync(cwd, { recursive: true });
});

test('every kind of source has the same difference from the cluster, and stays as it was', async () => {
  for (const source of ['a.db', 'data', ...variants(Object.values(sources))]) {
    const before = fingerprint(source);
    expect(await binnacle('backup', 'diff', source, '--prefix=/app/', KEY, endpoints)).toBe(
      CHANGES,
    );
    expect(fingerprint(source)).toEqual(before);
  }
  expect(fs.readdirSync(temporary)).toEqual([]);
});

test.each(variants(['SIGINT', 'SIGKILL']))(
  'an opened snapshot serves only reads, only to its user, and leaves no file after %s',
  async (signal) => {
    const opened = new Background(serverBinary, ['backup', 'open', 'a.db'], options);
    const line = await opened.until((output) => output.endsWith('\n'), 60_000);
    const [endpoint, caFile, certFile, keyFile] = [...line.matchAll(/=(\S+)/g)].map(([, v]) => v!);
    const tls = { caFile: caFile!, certFile: certFile!, keyFile: keyFile! };
    using own = new Client({ endpoints: [endpoint!], tls });
    using other = new Client({ endpoints: [endpoint!], tls: { caFile: caFile! }, timeoutMs: 500 });
    expect((await own.get('/app/deleted'))?.text()).toBe('one\n');
    expect((await own.get('/app/same'))?.text()).toBe(LARGE);
    await expect(other.get('/app/deleted')).rejects.toThrow();
    expect(fs.statSync(join(temporary, fs.readdirSync(temporary)[0]!)).mode & 0o77).toBe(0);
    for (const change of [own.put('a', ''), own.compact(2), own.leases.grant(5)].map((one) =>
      one.catch(String),
    ))
      expect(await change).toContain('read-only copy');

    if (signal === 'SIGKILL') process.kill(-opened.pid, signal);
    else expect(await opened.stop(signal)).toBe(0);
    await expect.poll(() => fs.readdirSync(temporary)).toEqual([]);
  },
);

if (isFullRun) {
  test('two states are compared as JSON, with their values', async () => {
    await binnacle('backup', 'save', 'own', endpoints);
    await binnacle('backup', 'download', 'own', '--output=b.db');
    const args = ['backup', 'diff', 'a.db', 'b.db', '--prefix=/app/m', '--values'];
    expect(await binnacle(...args)).toBe('modified  /app/modified\n  -one\n  +two\n   \n');
    expect(JSON.parse(await binnacle(...args, '-w', 'json'))).toMatchObject([
      { key: '/app/modified', change: 'modified', from: { value: 'one\n' }, to: { version: 2 } },
    ]);
    expect(await binnacle('backup', 'diff', 'b.db', 'own', '--to-latest', '-w=json')).toBe('[]\n');
    expect(await binnacle('backup', 'export', 'data', '--prefix=/app/d')).toContain('"one\\n"');
    expect(await binnacle('backup', 'verify', 'a.gz')).toContain('3 keys, revision 5');
  });

  test('a source that cannot be read is named, with the cause', async () => {
    const whole = fs.readFileSync(join(cwd, 'a.db'));
    const sealed = sources['an encrypted, compressed backup file'];
    fs.writeFileSync(join(cwd, 'cut.db'), whole.subarray(0, 9000));
    fs.writeFileSync(join(cwd, 'changed.db'), whole.with(10_000, whole[10_000]! ^ 1));
    fs.writeFileSync(join(cwd, 'other-key'), 'cd'.repeat(32));
    fs.copyFileSync(join(cwd, sealed), join(cwd, 'renamed'));
    for (const [args, cause] of [
      [['cut.db'], /not a complete snapshot.*cut\.db/],
      [['changed.db'], /changed\.db: expected sha256/],
      [['key'], /not a complete snapshot/],
      [['absent.db'], /absent\.db does not exist/],
      [[sealed], /--encryption-key-file/],
      [[sealed, '--encryption-key-file=other-key'], /none of the keys/],
      [['renamed', KEY], /its original name/],
      [[cluster.member(0).dataDir], /in use by a running member/],
      [['a.db', '--time=1h'], /--time has no effect with a file/],
    ] as const) {
      const { code, stderr } = await attempt('backup', 'open', ...args);
      expect(code).not.toBe(0);
      expect(stderr).toMatch(cause);
    }
    expect(fs.readdirSync(temporary)).toEqual([]);
  });

  test('a file is restored by prefix, in place and into a new cluster, with an undo', async () => {
    const restore = (...args: string[]) =>
      binnacle('restore', endpoints, '--yes=binnacle', ...args);
    const modified = async () => (await client.get('/app/modified', { timeoutMs: 60_000 }))?.text();
    for (const target of [['--prefix=/app/', '--on-conflict=exact'], ['--in-place']]) {
      expect(await restore('--from=a.db', ...target)).toMatch(/source +the snapshot .*a\.db/);
      expect(await modified()).toBe('one\n');
      await restore('--from=safety-backups', '--undo');
      expect(await modified()).toBe('two\n');
    }
    expect(await binnacle('restore', '--from=data', '--data-dir=new')).toContain('3 keys');
    expect(await binnacle('backup', 'diff', 'new', 'a.db')).toBe('');
  }, 300_000);
}
