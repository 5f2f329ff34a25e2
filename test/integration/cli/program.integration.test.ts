import { spawnSync } from 'node:child_process';
import { closeSync, openSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { BINARY } from '../../support/binary.ts';
import { runBinnacle } from '../../support/run-binnacle.ts';

test('--version begins with the line that etcd prints', async () => {
  const { code, stdout, stderr } = await runBinnacle(['--version']);
  expect([code, stderr]).toEqual([0, '']);
  expect(stdout.split('\n')[0]).toBe('etcd Version: 3.7.3');
});

test('--help lists the flags and the ctl commands', async () => {
  const [server, ctl, get] = await Promise.all([
    runBinnacle(['--help']),
    runBinnacle(['ctl', '--help']),
    runBinnacle(['ctl', 'get', '--help']),
  ]);
  expect([server.code, ctl.code, get.code]).toEqual([0, 0, 0]);
  expect(server.stdout).toContain('--listen-client-urls');
  expect(ctl.stdout).toContain('endpoint status');
  expect(get.stdout).toContain('--keys-only');
});

test('help and version are commands, too', async () => {
  const [all, get, version, flag] = await Promise.all([
    runBinnacle(['help']),
    runBinnacle(['help', 'ctl', 'get']),
    runBinnacle(['version']),
    runBinnacle(['--version']),
  ]);
  expect([all.code, get.code, version.code]).toEqual([0, 0, 0]);
  expect(all.stdout).toMatch(/^ {2}doctor /m);
  expect(get.stdout).toContain('binnacle ctl get <key>');
  expect(version.stdout).toBe(flag.stdout);
});

test.each([
  ['stauts', '`binnacle status`'],
  ['get', '`binnacle ctl get`'],
])('%s suggests the intended command', async (word, meant) => {
  const { code, stderr } = await runBinnacle([word, 'x']);
  expect([code, stderr]).toEqual([
    2,
    `binnacle: unknown command "${word}"; did you mean ${meant}?\n`,
  ]);
});

test('unrecognized ctl environment variables are reported', async () => {
  const environment = { ETCDCTL_ENDPOINT: 'http://127.0.0.1:1', ETCDCTL_API: '3' };
  const { code, stderr } = await runBinnacle(['ctl', '--help'], environment);
  expect([code, stderr]).toEqual([
    0,
    'Warning: ignoring unrecognized environment variable ETCDCTL_ENDPOINT\n',
  ]);
});

test('a failure to write the output is an error', () => {
  const full = openSync('/dev/full', 'w');
  const { status, stderr } = spawnSync(BINARY, ['ctl', '--help'], {
    stdio: ['ignore', full, 'pipe'],
  });
  closeSync(full);
  expect([status, stderr.toString()]).toEqual([
    1,
    'Error: ENOSPC: no space left on device, write\n',
  ]);
});

test('a log file that cannot be opened is named in the error', async () => {
  const path = join(import.meta.dirname, 'no-such-directory', 'm1.log');
  const { code, stderr } = await runBinnacle(['--log-outputs', path]);
  expect(code).toBe(1);
  expect(stderr).toMatch(/^binnacle: --log-outputs: ENOENT.*m1\.log'\n$/);
});

test('an unknown command fails with a message and an exit status', async () => {
  const [word, flag, ctl, util] = await Promise.all([
    runBinnacle(['sail']),
    runBinnacle(['--no-such-flag']),
    runBinnacle(['ctl', 'sail']),
    runBinnacle(['util', 'sail']),
  ]);
  expect([word.code, flag.code, ctl.code, util.code]).toEqual([2, 2, 1, 1]);
  expect(word.stderr).toContain('sail');
  expect(flag.stderr).toContain('no-such-flag');
  for (const { stderr } of [ctl, util]) expect(stderr).toContain('unknown command "sail"');
});
