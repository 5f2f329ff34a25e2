// Reads PEM keys by their content, as Go does. Many Go programs write a label that does not match
// the content, such as `ED25519 PRIVATE KEY`, which OpenSSL rejects.
import { createPrivateKey, createPublicKey, X509Certificate, type KeyObject } from 'node:crypto';

type Pem = string | Uint8Array;

/** Other blocks, such as `EC PARAMETERS` or a certificate, can precede the key. */
const PRIVATE_BLOCK = /-----BEGIN ([A-Z\d ]*PRIVATE KEY)-----(.*?)-----END \1-----/s;
const ANY_BLOCK = /-----BEGIN ([A-Z\d ]*)-----(.*?)-----END \1-----/s;

/** @throws Error that says why `pem` has no usable key */
export function privateKeyOf(pem: Pem): KeyObject {
  const [, label, body = ''] = PRIVATE_BLOCK.exec(Buffer.from(pem).toString('latin1')) ?? [];
  if (label === undefined) throw new Error('no complete PRIVATE KEY block was found');
  if (label.startsWith('ENCRYPTED') || body.includes(',ENCRYPTED'))
    throw new Error('the key is encrypted; decrypt it with `openssl pkey -in FILE -out NEW_FILE`');
  const key = Buffer.from(body, 'base64');
  const types = ['pkcs8', 'pkcs1', 'sec1'] as const;
  return firstKey(
    types.map((type) => () => createPrivateKey({ key, format: 'der', type })),
    `the ${label} block is not in the format PKCS #8, PKCS #1 or SEC 1; convert it, or restore the file`,
  );
}

/**
 * Also takes the public key of a certificate or of a private key.
 * @throws Error that says why `pem` has no usable key
 */
export function publicKeyOf(pem: Pem): KeyObject {
  const body = ANY_BLOCK.exec(Buffer.from(pem).toString('latin1'))?.[2] ?? '';
  const key = Buffer.from(body, 'base64');
  return firstKey(
    [
      () => createPublicKey({ key, format: 'der', type: 'spki' }),
      () => createPublicKey({ key, format: 'der', type: 'pkcs1' }),
      () => new X509Certificate(key).publicKey,
      () => createPublicKey(privateKeyOf(pem)),
    ],
    'no public key or certificate in PEM format was found',
  );
}

function firstKey(parsers: readonly (() => KeyObject)[], problem: string): KeyObject {
  for (const parse of parsers) {
    try {
      return parse();
    } catch {
      // The content has another format.
    }
  }
  throw new Error(problem);
}
