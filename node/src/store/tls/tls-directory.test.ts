import { X509Certificate } from 'node:crypto';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { SILENT_LOGGER } from '../../foundation/base/logger.ts';
import { ensureSelfSigned } from '../../foundation/pki/self-signed.ts';
import { eventually } from '../../foundation/platform/testing/waiting.ts';
import { TlsDirectory } from './tls-directory.ts';

let root = '';
let directory: TlsDirectory | undefined;
beforeEach(() => void (root = fs.mkdtempSync(join(tmpdir(), 'binnacle-tls-directory-'))));
afterEach(() => {
  directory?.close();
  fs.rmSync(root, { recursive: true, force: true });
});

/** A Secret's content, beside the place where it is to be. */
async function secret(name: string): Promise<string> {
  const path = join(root, name);
  const options = { hosts: ['localhost:1'], validityYears: 1, forClients: true };
  const { certFile, keyFile } = await ensureSelfSigned(path, options, SILENT_LOGGER);
  fs.copyFileSync(certFile, join(path, 'ca.crt'));
  fs.renameSync(certFile, join(path, 'tls.crt'));
  fs.renameSync(keyFile, join(path, 'tls.key'));
  return path;
}

function open(): { directory: TlsDirectory; changes: () => number } {
  let count = 0;
  directory = new TlsDirectory(join(root, 'tls'), { pollIntervalMs: 10 }, SILENT_LOGGER);
  directory.onChange(() => count++);
  return { directory, changes: () => count };
}

const leafOf = (path: string): string =>
  new X509Certificate(fs.readFileSync(join(path, 'tls.crt'))).fingerprint256
    .replaceAll(':', '')
    .toLowerCase();

test('an existing directory is loaded immediately and summarized', async () => {
  const made = await secret('a');
  fs.symlinkSync(made, join(root, 'tls'));
  const summary = open().directory.current?.summary();
  expect(summary?.leaf).toBe(leafOf(made));
  expect(summary?.trust).toEqual([leafOf(made)]);
  expect(Date.parse(summary?.notAfter ?? '')).toBeGreaterThan(Date.now());
});

test('a directory that appears later is loaded once it is complete', async () => {
  const { directory, changes } = open();
  expect(directory.current).toBeUndefined();
  expect(directory.problem).toContain('ENOENT');
  const made = await secret('a');
  fs.renameSync(join(made, 'tls.key'), join(root, 'held-back'));
  fs.symlinkSync(made, join(root, 'tls'));
  await eventually('the reload', () => directory.problem.includes('tls.key'));
  expect(changes()).toBe(0);
  fs.renameSync(join(root, 'held-back'), join(made, 'tls.key'));
  await eventually('the reload', () => directory.current !== undefined);
  expect(directory.problem).toBe('');
  expect(changes()).toBe(1);
});

test('each change is reported once, and certificates stay in use if the directory disappears', async () => {
  const first = await secret('a');
  const second = await secret('b');
  fs.symlinkSync(first, join(root, 'tls'));
  const { directory, changes } = open();
  const swapTo = (target: string): void => {
    fs.symlinkSync(target, join(root, 'next'));
    fs.renameSync(join(root, 'next'), join(root, 'tls'));
  };
  swapTo(second);
  await eventually('the reload', () => directory.current?.summary().leaf === leafOf(second));
  expect(changes()).toBe(1);
  fs.rmSync(join(root, 'tls'));
  await new Promise((r) => setTimeout(r, 60));
  expect(directory.current?.summary().leaf).toBe(leafOf(second));
  expect(changes()).toBe(1);
});

test('rapid swaps never mix the certificate of one set with the CA of another', async () => {
  const sets = [await secret('a'), await secret('b')];
  fs.symlinkSync(sets[0] ?? '', join(root, 'tls'));
  const { directory, changes } = open();
  const known = sets.map(leafOf);
  let seen = 0;
  directory.onChange(() => {
    const summary = directory.current?.summary();
    expect(known).toContain(summary?.leaf);
    expect(summary?.trust).toEqual([summary?.leaf]);
    seen++;
  });
  for (let i = 1; i <= 60; i++) {
    fs.symlinkSync(sets[i % 2] ?? '', join(root, 'next'));
    fs.renameSync(join(root, 'next'), join(root, 'tls'));
    await new Promise((r) => setTimeout(r, i % 30));
  }
  await eventually('the reload', () => seen > 0);
  expect(changes()).toBe(seen);
});
