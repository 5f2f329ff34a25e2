import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { podAccess } from './pod-access.ts';

let directory = '';
beforeEach(() => void (directory = mkdtempSync(join(tmpdir(), 'binnacle-pod-'))));
afterEach(() => rmSync(directory, { recursive: true }));

function accessUnder(accept: string, advertise: string) {
  writeFileSync(join(directory, 'policy.json'), JSON.stringify({ accept, advertise }));
  return podAccess({ BINNACLE_TLS_DIR: directory });
}

test('without the variable, there is no pod access', () => {
  expect(podAccess({})).toBeUndefined();
  expect(podAccess({ BINNACLE_TLS_DIR: '' })).toBeUndefined();
});

test.each([
  ['plain', 'http', 'http://localhost:2379', false],
  ['both', 'http', 'http://localhost:2379', true],
  ['both', 'https', 'https://localhost:2379', true],
  ['server', 'https', 'https://localhost:2379', true],
  ['mutual', 'https', 'https://localhost:2379', true],
])('%s with %s: %s', (accept, advertise, endpoint, hasTls) => {
  const access = accessUnder(accept, advertise);
  expect(access?.endpoint).toBe(endpoint);
  const server = join(directory, 'server');
  const files = {
    caFile: join(server, 'ca.crt'),
    certFile: join(server, 'tls.crt'),
    keyFile: join(server, 'tls.key'),
  };
  expect(access?.tls).toEqual(hasTls ? files : undefined);
});

test('uses the client certificate, and the login if there is one', () => {
  for (const [side, names] of [
    ['client', ['tls.crt', 'tls.key', 'ca.crt']],
    ['login', ['username', 'password']],
  ] as const) {
    mkdirSync(join(directory, side));
    for (const name of names) writeFileSync(join(directory, side, name), `${name}\n`);
  }
  const login = { user: 'username', password: 'password' };
  expect(accessUnder('plain', 'http')).toMatchObject({ tls: undefined, login });
  expect(accessUnder('mutual', 'https')).toMatchObject({
    tls: { certFile: join(directory, 'client', 'tls.crt') },
    login,
  });
});

test('a missing or invalid policy gives an actionable error', () => {
  const environment = { BINNACLE_TLS_DIR: directory };
  expect(() => podAccess(environment)).toThrow(/cannot read the TLS policy .*ENOENT.*--endpoints/);
  writeFileSync(join(directory, 'policy.json'), '{}');
  expect(() => podAccess(environment)).toThrow('it is missing');
});
