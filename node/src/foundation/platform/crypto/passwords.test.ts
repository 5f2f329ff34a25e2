import { Worker } from 'node:worker_threads';
import { afterAll, expect, test, vi } from 'vitest';
import { Passwords } from './passwords.ts';

const passwords = new Passwords(4);
afterAll(() => passwords.close());
/** A caller that does not cancel. */
const STAYING = { remoteAddress: '10.0.0.1:4000', onCancel: () => () => {} };

test('a password matches only its own hash', async () => {
  const hash = Buffer.from(await passwords.hash('secret', STAYING), 'base64');
  expect(hash.toString()).toMatch(/^\$2a\$04\$/);
  expect(await passwords.matches('secret', hash, STAYING)).toBe(true);
  expect(await passwords.matches('Secret', hash, STAYING)).toBe(false);
});

test('only a repeated, correct and unchanged password skips bcrypt', async () => {
  const hashOf = async (text: string) => Buffer.from(await passwords.hash(text, STAYING), 'base64');
  const old = await hashOf('old');
  const changed = await hashOf('new');
  using bcrypt = vi.spyOn(Worker.prototype, 'postMessage');
  const logIn = async (password: string, hash: Buffer) => {
    bcrypt.mockClear();
    const logins = [1, 2, 3].map(() => passwords.matches(password, hash, STAYING, 'ann'));
    return [...new Set(await Promise.all(logins)), bcrypt.mock.calls.length];
  };
  expect(await logIn('old', old)).toEqual([true, 1]);
  expect(await logIn('wrong', old)).toEqual([false, 3]);
  expect(await logIn('old', changed)).toEqual([false, 3]);
  passwords.forgetChanged(() => old);
  expect(await logIn('old', old)).toEqual([true, 0]);
  passwords.forgetChanged(() => undefined);
  expect(await logIn('old', old)).toEqual([true, 1]);
});

test('verifies a hash that etcd created', async () => {
  // golang.org/x/crypto/bcrypt, "secret", cost 4.
  const hash = Buffer.from('$2a$04$2FsxqwPx29YEBSedRuzEx.Y8wprtZXrHJGwiOb1V8YRSIK1S8M5PK');
  expect(await passwords.matches('secret', hash, STAYING)).toBe(true);
});

test('an invalid hash matches nothing', async () => {
  expect(await passwords.matches('', new Uint8Array(0), STAYING)).toBe(false);
  expect(await passwords.matches('x', Buffer.from('x'.repeat(60)), STAYING)).toBe(false);
});

test('rejects a password that bcrypt would truncate', async () => {
  await expect(passwords.hash('é'.repeat(37), STAYING)).rejects.toThrow('exceeds 72 bytes');
});

test('compares only the part of a long password that bcrypt uses', async () => {
  const longest = `${'x'.repeat(70)}é`;
  const hash = Buffer.from(await passwords.hash(longest, STAYING), 'base64');
  expect(await passwords.matches(longest + '€'.repeat(1_000_000), hash, STAYING)).toBe(true);
  expect(await passwords.matches(`${'x'.repeat(70)}è`, hash, STAYING)).toBe(false);
});

test.each([
  ['another address', '10.0.0.2:4000'],
  ['another connection of its address', '10.0.0.1:4001'],
])('a flood of passwords is served in full, and does not delay %s', async (_, remoteAddress) => {
  const hash = Buffer.from(await passwords.hash('secret', STAYING), 'base64');
  let responded = 0;
  const flood = Array.from({ length: 150 }, () =>
    passwords.matches('guess', hash, STAYING).finally(() => responded++),
  );
  expect(await passwords.matches('secret', hash, { ...STAYING, remoteAddress })).toBe(true);
  expect(responded).toBeLessThanOrEqual(2);
  expect(new Set(await Promise.all(flood))).toEqual(new Set([false]));
});

test('with several threads, each request gets its own result', async () => {
  const parallel = new Passwords(4, 2);
  const hash = Buffer.from(await parallel.hash('secret', STAYING), 'base64');
  const guesses = ['secret', 'a', 'b', 'secret', 'secret', 'c'];
  const results = await Promise.all(guesses.map((one) => parallel.matches(one, hash, STAYING)));
  await parallel.close();
  expect(results).toEqual(guesses.map((one) => one === 'secret'));
});
