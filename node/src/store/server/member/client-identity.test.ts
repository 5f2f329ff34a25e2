import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { FakeClock } from '../../../foundation/base/testing/fake-clock.ts';
import { signedTokensOf } from './client-identity.ts';

const directory = mkdtempSync(join(tmpdir(), 'binnacle-auth-token-'));
const secret = join(directory, 'secret');
writeFileSync(secret, 'secret');
afterAll(() => rmSync(directory, { recursive: true }));

test('simple tokens are not signed', () => {
  expect(signedTokensOf('simple', new FakeClock())).toBeUndefined();
});

test('signed tokens are valid for five minutes, or for the configured TTL', async () => {
  const clock = new FakeClock();
  const method = `jwt,sign-method=HS256,priv-key=${secret}`;
  const identity = { username: 'alice', authRevision: 1 };
  const usual = signedTokensOf(method, clock);
  const short = signedTokensOf(`${method},ttl=2s`, clock);
  const tokens = [await usual?.issue(identity), await short?.issue(identity)];
  const read = () => tokens.map((token) => usual?.read(token ?? '')?.username);
  clock.advance(1_000);
  expect(read()).toEqual(['alice', 'alice']);
  clock.advance(298_000);
  expect(read()).toEqual(['alice', undefined]);
  clock.advance(2_000);
  expect(read()).toEqual([undefined, undefined]);
});

test('an empty --auth-token issues no tokens', async () => {
  const none = signedTokensOf('', new FakeClock());
  const issued = none?.issue({ username: 'alice', authRevision: 1 });
  await expect(issued).rejects.toMatchObject({ code: 'AuthFailed' });
});

test.each([
  ['paper', 'unknown token type "paper"'],
  ['jwt,ttl', 'option "ttl" must have the form NAME=VALUE'],
  ['jwt,ttl=1s,ttl=2s', 'option ttl is set more than once'],
  ['jwt,sign-method=HS256,ttl=soon', 'ttl=soon is not a valid duration'],
  ['jwt,sign-method=HS256,priv-key=nowhere', 'priv-key: ENOENT'],
  ['jwt,sign-method=HS256', 'HS256 requires priv-key'],
  ['jwt', 'sign-method "" is not supported'],
])('--auth-token=%s is rejected', (value, message) => {
  expect(() => signedTokensOf(value, new FakeClock())).toThrow(`--auth-token: ${message}`);
});
