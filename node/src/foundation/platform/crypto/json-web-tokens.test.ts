import { constants, createHmac, generateKeyPairSync, sign } from 'node:crypto';
import { expect, test } from 'vitest';
import { FakeClock } from '../../base/testing/fake-clock.ts';
import { longText, retainedBytes } from '../testing/retained-memory.ts';
import { JsonWebTokens } from './json-web-tokens.ts';

const ALICE = { username: 'alice', authRevision: 7 };
const pem = { type: 'pkcs8', format: 'pem' } as const;
const publicPem = { type: 'spki', format: 'pem' } as const;

function keysFor(method: string): { privateKey: Buffer; publicKey: Buffer | undefined } {
  if (method.startsWith('HS')) return { privateKey: Buffer.from('secret'), publicKey: undefined };
  const curves: Record<string, string> = { ES256: 'P-256', ES384: 'P-384', ES512: 'P-521' };
  const pair =
    method === 'EdDSA'
      ? generateKeyPairSync('ed25519')
      : method.startsWith('ES')
        ? generateKeyPairSync('ec', { namedCurve: curves[method]! })
        : generateKeyPairSync('rsa', { modulusLength: 2048 });
  return {
    privateKey: Buffer.from(pair.privateKey.export(pem)),
    publicKey: Buffer.from(pair.publicKey.export(publicPem)),
  };
}

const METHODS = ['HS256', 'RS256', 'PS512', 'ES256', 'ES384', 'ES512', 'EdDSA'];

test.each(METHODS)('a token signed with %s is valid until it expires', async (method) => {
  const clock = new FakeClock();
  const keys = keysFor(method);
  const tokens = new JsonWebTokens({ method, ttlMs: 5_000, ...keys }, clock);
  const token = await tokens.issue(ALICE);
  const { publicKey } = keys;
  const reader =
    publicKey === undefined
      ? tokens
      : new JsonWebTokens({ method, ttlMs: 0, privateKey: undefined, publicKey }, clock);
  expect(reader.read(token)).toMatchObject(ALICE);
  const [header = '', claims = '', signature = ''] = token.split('.');
  const forged = Buffer.from(claims, 'base64url').toString().replace('alice', 'root0');
  expect(reader.read(`${header}.${Buffer.from(forged).toString('base64url')}.${signature}`)).toBe(
    undefined,
  );
  clock.advance(5_001);
  expect(reader.read(token)).toBeUndefined();
  if (reader !== tokens)
    await expect(async () => reader.issue(ALICE)).rejects.toThrow('verify-only');
});

test('only the configured method is accepted', () => {
  const method = 'HS512';
  const privateKey = Buffer.from('secret');
  const tokens = new JsonWebTokens(
    { method, ttlMs: 1, privateKey, publicKey: undefined },
    new FakeClock(),
  );
  const encode = (value: object): string =>
    Buffer.from(JSON.stringify(value)).toString('base64url');
  const signed = (alg: string, claims: object): string => {
    const text = `${encode({ alg })}.${encode(claims)}`;
    return `${text}.${createHmac('sha512', privateKey).update(text).digest('base64url')}`;
  };
  const claims = { username: 'alice', revision: 7 };
  expect(tokens.read(signed('HS512', claims))).toMatchObject(ALICE);
  expect(tokens.read(signed('none', claims))).toBeUndefined();
  expect(tokens.read(signed('HS512', { username: 'alice' }))).toBeUndefined();
  for (const revision of [-1, 1e17, 1e300])
    expect(tokens.read(signed('HS512', { ...claims, revision }))).toBeUndefined();
  expect(tokens.read(`${encode({ alg: 'HS512' })}.${encode(claims)}.`)).toBeUndefined();
});

test.each([
  ['none', {}, 'sign-method "none" is not supported'],
  ['HS256', {}, 'requires priv-key'],
  ['RS256', {}, 'requires priv-key, pub-key, or both'],
  ['RS256', keysFor('ES256'), 'requires a key of type rsa'],
  ['ES384', keysFor('ES256'), 'requires a key of type secp384r1'],
  ['ES256', { ...keysFor('ES256'), publicKey: keysFor('ES256').publicKey }, 'do not match'],
])('%s without what it needs is refused', (method, keys, message) => {
  const options = { method, ttlMs: 1, privateKey: undefined, publicKey: undefined, ...keys };
  expect(() => new JsonWebTokens(options, new FakeClock())).toThrow(message);
});

test.each([
  ['a 1024-bit RSA key', 'RS256', 1024, {}],
  [
    'the longest PSS salt',
    'PS256',
    2048,
    { padding: constants.RSA_PKCS1_PSS_PADDING, saltLength: constants.RSA_PSS_SALTLEN_MAX_SIGN },
  ],
])('accepts a token signed with %s, as etcd does', (_, method, modulusLength, scheme) => {
  const pair = generateKeyPairSync('rsa', { modulusLength });
  const text = [{ alg: method }, { username: 'alice', revision: 7 }]
    .map((part) => Buffer.from(JSON.stringify(part)).toString('base64url'))
    .join('.');
  const signature = sign('sha256', Buffer.from(text), { key: pair.privateKey, ...scheme });
  const publicKey = Buffer.from(pair.publicKey.export(publicPem));
  const tokens = new JsonWebTokens(
    { method, ttlMs: 0, privateKey: undefined, publicKey },
    new FakeClock(),
  );
  expect(tokens.read(`${text}.${signature.toString('base64url')}`)).toMatchObject(ALICE);
});

test('the cache of verified tokens stays small with long user names', async () => {
  const options = { method: 'HS256', ttlMs: 5_000, ...keysFor('HS256') };
  const tokens = new JsonWebTokens(options, new FakeClock());
  const bytes = await retainedBytes(async () => {
    for (let i = 0; i < 400; i++)
      tokens.read(await tokens.issue({ ...ALICE, username: longText(String(i), 32_000) }));
  });
  expect(bytes).toBeLessThan(12 * 1024 * 1024);
  expect(tokens.read(await tokens.issue(ALICE))).toMatchObject(ALICE);
});
