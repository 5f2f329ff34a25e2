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

test.each([[[]], [[...HTTPS, '--auto-tls']], [['--audit-log-path=@/new/audit.log']]])(
  '%j passes, and writes nothing',
  async (flags) => {
    expect(await check(...flags)).toMatchObject({
      code: 0,
      stdout: 'the configuration is valid\n',
    });
  },
);

test.each([
  [['--no-such-flag'], 'no-such-flag'],
  [['--version'], 'does not start with --help or --version'],
  [['--tls-dir=@'], 'policy.json'],
  [[...HTTPS, '--cert-file=@/junk', '--key-file=@/junk'], 'junk'],
  [['--auth-token=jwt,sign-method=RS256,priv-key=@/absent'], 'absent'],
  [['--audit-log-path=-', '--audit-policy-file=@/junk'], 'junk'],
  [['--audit-log-path=@/junk/logs/audit.log'], '--audit-log-path'],
])('%j fails, and names the cause', async (flags, cause) => {
  const { code, stderr } = await check(...flags);
  expect(code).not.toBe(0);
  expect(stderr.trim().split('\n').slice(-3).join()).toContain(cause);
});
