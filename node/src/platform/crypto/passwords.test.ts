import { afterAll, expect, test } from 'vitest';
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

test('rejects the 101st queued request until a waiting caller cancels', async () => {
  const hash = Buffer.from(await passwords.hash('secret', STAYING), 'base64');
  const leave: (() => void)[] = [];
  const leaving = {
    ...STAYING,
    onCancel: (callback: () => void) => (leave.push(callback), () => {}),
  };
  const waiting = Array.from({ length: 100 }, (_, i) =>
    passwords.matches('secret', hash, i === 50 ? leaving : STAYING).catch((error: Error) => error),
  );
  // Synchronous, so that none completes in between.
  const tooMany = passwords.matches('secret', hash, STAYING);
  leave[0]?.();
  const next = passwords.matches('secret', hash, STAYING);
  const tooManyAgain = passwords.hash('secret', STAYING);
  const [first, second, third] = await Promise.allSettled([tooMany, next, tooManyAgain]);
  expect(second).toEqual({ status: 'fulfilled', value: true });
  for (const one of [first, third])
    expect(one).toMatchObject({ reason: { code: 'RequestTooManyRequests' } });
  const responses = await Promise.all(waiting);
  expect(responses.splice(50, 1)).toMatchObject([{ message: 'context canceled' }]);
  expect(new Set(responses)).toEqual(new Set([true]));
});

test('one busy host cannot starve the others', async () => {
  const hash = Buffer.from(await passwords.hash('secret', STAYING), 'base64');
  let responded = 0;
  const flood = Array.from({ length: 100 }, () =>
    passwords.matches('guess', hash, STAYING).then(
      () => void responded++,
      (error: unknown) => error,
    ),
  );
  const other = { ...STAYING, remoteAddress: '10.0.0.2:4000' };
  expect(await passwords.matches('secret', hash, other)).toBe(true);
  expect(responded).toBeLessThanOrEqual(2);
  const refused = (await Promise.all(flood)).filter((error) => error !== undefined);
  expect(refused).toMatchObject([{ code: 'RequestTooManyRequests' }]);
});
