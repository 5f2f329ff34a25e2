import { expect, test } from 'vitest';
import { FLAG_SPECS } from './flag-specs.ts';
import { withoutSecrets } from './secret-flags.ts';

/** These name a token's type or lifetime. */
const NOT_SECRET = ['auth-token', 'auth-token-ttl'];
const secretFlags = FLAG_SPECS.map(({ name }) => name).filter(
  (name) => /password|secret|token|user/.test(name) && !NOT_SECRET.includes(name),
);

test.each(secretFlags)('--%s is hidden in every spelling', (name) => {
  for (const flag of [`-${name}`, `--${name}`])
    expect(withoutSecrets([`${flag}=a=b\nc`, flag, '--d', '--name', 'm1'])).toEqual([
      `${flag}=[redacted]`,
      flag,
      '[redacted]',
      '--name',
      'm1',
    ]);
});

test('credentials in URLs are hidden', () => {
  expect(withoutSecrets(['--discovery-endpoints=https://a:b@c@one:1,http://two:2'])).toEqual([
    '--discovery-endpoints=https://[redacted]@one:1,http://two:2',
  ]);
});
