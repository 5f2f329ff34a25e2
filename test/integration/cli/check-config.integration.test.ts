import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { scratchDirectory } from '../../support/paths.ts';
import { runBinnacle } from '../../support/run-binnacle.ts';

async function check(...flags: string[]) {
  const directory = scratchDirectory('check-config');
  writeFileSync(join(directory, 'junk'), 'rules: 7');
  const given = ['--data-dir=@/data', ...flags].map((flag) => flag.replaceAll('@', directory));
  const result = await runBinnacle(['--check-config', ...given]);
  expect(readdirSync(directory)).toEqual(['junk']);
  return result;
}

const HTTPS = ['listen', 'advertise'].map((one) => `--${one}-client-urls=https://127.0.0.1:1`);

test.each([
  [['--log-outputs=@/member.log', '--audit-log-path=@/new/audit.log']],
  [[...HTTPS, '--auto-tls']],
  [['listen', 'advertise'].map((one) => `--${one}-client-urls=unix://::1:0`)],
])('%j passes, and writes nothing', async (flags) => {
  expect(await check(...flags)).toMatchObject({
    code: 0,
    stdout: 'the configuration is valid\n',
  });
});

test.each([
  [['--no-such-flag'], 'no-such-flag'],
  [['--version'], 'does not start with --help or --version'],
  [['--tls-dir=@'], 'policy.json'],
  [[...HTTPS, '--cert-file=@/junk', '--key-file=@/junk'], 'junk'],
  [['--auth-token=jwt,sign-method=RS256,priv-key=@/absent'], 'absent'],
  [['--audit-log-path=-', '--audit-policy-file=@/junk'], 'junk'],
  [['--audit-log-path=@/junk/logs/audit.log'], '--audit-log-path'],
  [['--log-outputs=@/absent/member.log'], '--log-outputs'],
  [['--log-outputs=default,stdout'], 'default'],
  [['--wal-dir=@/junk'], '--wal-dir'],
  [['--listen-peer-urls=http://localhost:2379'], 'another listen URL'],
  [['--listen-peer-urls=http://192.0.2.1:2380'], 'EADDRNOTAVAIL'],
  [['--listen-metrics-urls=unix://@/absent/socket'], 'cannot listen on'],
  [['--initial-cluster=other=http://localhost:2380'], 'is not listed in --initial-cluster'],
  [['--initial-cluster=default=http://localhost:1'], 'use the same URLs'],
  [['--max-request-bytes=10'], 'too small'],
])('%j fails, and names the cause', async (flags, cause) => {
  const { code, stderr } = await check(...flags);
  expect(code).not.toBe(0);
  expect(stderr.trim().split('\n').slice(-3).join()).toContain(cause);
});

test('warnings go to the terminal, wherever the member logs', async () => {
  const { stderr } = await check(
    '--log-outputs=@/member.log',
    '--log-level=error',
    '--config-file=',
  );
  expect(stderr).toContain('no configuration file is read');
});
