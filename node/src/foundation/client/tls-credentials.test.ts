import { copyFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { issue } from '../platform/testing/certificate-issuer.ts';
import type { TlsPem } from './options.ts';
import { TlsContext } from './tls-credentials.ts';

let directory = '';
const path = (name: string): string => join(directory, name);

beforeAll(async () => {
  directory = mkdtempSync(join(tmpdir(), 'binnacle-client-tls-'));
  for (const name of ['old', 'new']) {
    const { cert, key } = await issue({ name: `CN=${name}` });
    writeFileSync(path(`${name}.crt`), cert);
    writeFileSync(path(`${name}.key`), key);
  }
});
afterAll(() => rmSync(directory, { recursive: true }));

const pemOf = (certificate: string, key = certificate): TlsPem => ({
  ca: readFileSync(path(`${certificate}.crt`)),
  cert: readFileSync(path(`${certificate}.crt`)),
  key: readFileSync(path(`${key}.key`)),
});

test('loaded certificates stay in use until a valid replacement is available', () => {
  let load = (): TlsPem => pemOf('old');
  const context = new TlsContext({ load: () => load() });
  const first = context.current();
  expect(context.current()).toBe(first);
  load = () => {
    throw new Error('the store is away');
  };
  expect(context.current()).toBe(first);
  load = () => pemOf('new', 'old');
  expect(context.current()).toBe(first);
  load = () => pemOf('new');
  const second = context.current();
  expect(second).not.toBe(first);
  expect(context.current()).toBe(second);
  load = () => ({ ca: readFileSync(path('new.crt')) });
  expect(context.current()).not.toBe(second);
});

test('bytes modified in place after loading are treated as new', () => {
  const ca = Buffer.concat([readFileSync(path('old.crt')), Buffer.from('\n\n')]);
  const context = new TlsContext({ load: () => ({ ca }) });
  const first = context.current();
  ca[ca.length - 1] = 0x20;
  expect(context.current()).not.toBe(first);
});

test('the initial certificates must be valid', () => {
  expect(() => new TlsContext({ load: () => pemOf('new', 'old') })).toThrow();
  expect(() => new TlsContext({ caFile: path('none') })).toThrow('ENOENT');
});

test('replaced files are reloaded, and an incomplete pair keeps the previous one in use', () => {
  const certFile = path('used.crt');
  const keyFile = path('used.key');
  copyFileSync(path('old.crt'), certFile);
  copyFileSync(path('old.key'), keyFile);
  const context = new TlsContext({ certFile, keyFile, caFile: certFile });
  const first = context.current();
  expect(context.current()).toBe(first);
  writeFileSync(certFile, readFileSync(path('new.crt')));
  expect(context.current()).toBe(first);
  writeFileSync(keyFile, readFileSync(path('new.key')));
  const second = context.current();
  expect(second).not.toBe(first);
  rmSync(certFile);
  expect(context.current()).toBe(second);
});
