import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { parseLine, textFlag } from '../terminal/flags.ts';
import { localDefaults } from './local-cluster.ts';

const SPECS = [
  textFlag('endpoints', '127.0.0.1:2379', ''),
  ...['cacert', 'cert', 'key'].map((name) => textFlag(name, '', '')),
];
const directory = mkdtempSync(join(tmpdir(), 'Büro 2 '));
afterAll(() => rmSync(directory, { recursive: true }));
const state = {
  name: 'binnacle',
  host: '127.0.0.1',
  tls: 'mutual',
  members: [1, 2].map((n) => ({
    name: `m${n}`,
    clientPort: 7000 + n,
    peerPort: 1,
    phase: 'member',
  })),
};
mkdirSync(join(directory, '.binnacle'));
writeFileSync(join(directory, '.binnacle/state.json'), JSON.stringify(state));

const found = (...argv: string[]) => localDefaults(parseLine(argv, SPECS).flags, directory);
const pki = (name: string): string => join(directory, '.binnacle/pki', name);
const own = { cacert: pki('ca.crt'), cert: pki('client.crt'), key: pki('client.key') };

test('without flags, the local cluster is used', async () => {
  const endpoints = 'https://127.0.0.1:7001,https://127.0.0.1:7002';
  expect(await found()).toEqual({ ...own, endpoints });
  expect(await found('--cacert', 'x')).toEqual({ cert: own.cert, key: own.key, endpoints });
});

test('the certificates are used for its members, but not for other servers', async () => {
  expect(await found('--endpoints', 'https://127.0.0.1:7002')).toEqual(own);
  expect(await found('--endpoints', '127.0.0.1:7002')).toEqual(own);
  expect(await found('--endpoints', '127.0.0.1:7002,127.0.0.1:7003')).toEqual({});
  expect(await found('--endpoints', '127.0.0.1:2379')).toEqual({});
});

test('other directories have no defaults', async () => {
  expect(await localDefaults(parseLine([], SPECS).flags, tmpdir())).toEqual({});
});
