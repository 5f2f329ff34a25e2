// Started through a link with the name of one of etcd's tools, the program is that tool.
import { execFile } from 'node:child_process';
import { mkdtempSync, readdirSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, expect, onTestFinished, test } from 'vitest';
import { BINARY } from '../../support/binary.ts';
import { startCluster } from '../../support/cluster.ts';

const directory = mkdtempSync(join(tmpdir(), 'binnacle-links-'));
for (const name of ['etcd', 'etcdctl', 'etcdutl']) symlinkSync(BINARY, join(directory, name));
afterAll(() => rmSync(directory, { recursive: true }));

const run = (name: string, ...args: string[]) => promisify(execFile)(join(directory, name), args);

test.each([
  ['etcd', '--version', /^etcd Version: 3\.7\.\d+\n/],
  ['etcdctl', 'version', /^etcdctl version: 3\.7\.\d+\nAPI version: 3\.7\n/],
  ['etcdutl', 'version', /^etcdutl version: 3\.7\.\d+\nAPI version: 3\.7\n/],
  ['etcdctl', '--help', /^Usage:\n {2}etcdctl COMMAND/],
])('%s %s', async (name, argument, output) => {
  expect((await run(name, argument)).stdout).toMatch(output);
});

test('etcdctl has the commands that moved to etcdutl after 3.5', async () => {
  const cluster = await startCluster();
  onTestFinished(() => cluster.stop());
  const file = join(directory, 'saved.db');
  const dataDir = join(directory, 'restored');
  const endpoints = `--endpoints=${cluster.endpoints.join()}`;
  await run('etcdctl', endpoints, 'snapshot', 'save', file);
  const { stdout } = await run('etcdctl', '--write-out=table', 'snapshot', 'status', file);
  expect(stdout).toContain('TOTAL KEYS');
  const walDir = `--wal-dir=${directory}/wal/`;
  await run('etcdctl', endpoints, '--data-dir', dataDir, 'snapshot', 'restore', file, walDir);
  expect(readdirSync(join(directory, 'wal'))).toContain('0000000000000000-0000000000000000.wal');
  await run('etcdctl', 'defrag', '--data-dir', dataDir);
});

test('etcd has no commands', async () => {
  await expect(run('etcd', 'doctor')).rejects.toMatchObject({
    code: 1,
    stderr: expect.stringContaining('"doctor" is not a valid flag') as string,
  });
});
