import { createPublicKey, generateKeyPairSync } from 'node:crypto';
import { expect, test } from 'vitest';
import { privateKeyOf, publicKeyOf } from './pem-keys.ts';

const KEYS = {
  rsa: generateKeyPairSync('rsa', { modulusLength: 2048 }).privateKey,
  ec: generateKeyPairSync('ec', { namedCurve: 'P-256' }).privateKey,
  ed25519: generateKeyPairSync('ed25519').privateKey,
};
const LABELS = ['', 'RSA ', 'EC ', 'ECDSA ', 'ED25519 '];
const PARAMETERS = '-----BEGIN EC PARAMETERS-----\nBggqhkjOPQMBBw==\n-----END EC PARAMETERS-----\n';

const labeled = (pem: string | Buffer, label: string) =>
  String(pem).replaceAll(/(BEGIN|END) [A-Z ]+/g, `$1 ${label}`);

test.each([
  ['rsa', 'pkcs1'],
  ['rsa', 'pkcs8'],
  ['ec', 'sec1'],
  ['ec', 'pkcs8'],
  ['ed25519', 'pkcs8'],
] as const)('a private %s key in %s is read under any label', (kind, type) => {
  const key = KEYS[kind];
  for (const label of LABELS) {
    const pem = labeled(key.export({ type, format: 'pem' }), `${label}PRIVATE KEY`);
    for (const text of [pem, PARAMETERS + pem, pem.replaceAll('\n', '\r\n')]) {
      expect(privateKeyOf(text).equals(key)).toBe(true);
      expect(publicKeyOf(text).equals(createPublicKey(key))).toBe(true);
    }
  }
});

test.each([
  ['rsa', 'pkcs1'],
  ['rsa', 'spki'],
  ['ec', 'spki'],
  ['ed25519', 'spki'],
] as const)('a public %s key in %s is read under any label', (kind, type) => {
  const key = createPublicKey(KEYS[kind]);
  for (const label of LABELS) {
    const pem = labeled(key.export({ type, format: 'pem' }), `${label}PUBLIC KEY`);
    expect(publicKeyOf(pem).equals(key)).toBe(true);
  }
});

test.each(['pkcs1', 'pkcs8'] as const)('an encrypted key in %s is named as such', (type) => {
  const pem = KEYS.rsa.export({ type, format: 'pem', cipher: 'aes-128-cbc', passphrase: 'word' });
  expect(() => privateKeyOf(pem)).toThrow('the key is encrypted; decrypt it');
});

test('a truncated or damaged key is rejected', () => {
  const pem = String(KEYS.rsa.export({ type: 'pkcs8', format: 'pem' }));
  expect(() => privateKeyOf(pem.slice(0, -30))).toThrow('no complete PRIVATE KEY block');
  expect(() => privateKeyOf(pem.replace(/\n.*\n/, '\n'))).toThrow('is not in the format');
  expect(() => publicKeyOf('text')).toThrow('no public key');
});
