import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { buildConfig, collectFlags, unknownVariables } from '../../../store/server-flags/index.ts';
import { forMember, requireAuthenticationChoice, resolveEnvironment } from './environment.ts';

const resolved = (given: Record<string, string>, ...files: string[]) =>
  resolveEnvironment(given, (path) => files.includes(path));

test("a member gets Bitnami's data directory and listen address", () => {
  const given = { ETCD_ENABLE_V2: 'true', ETCD_ROOT_PASSWORD: 'a', ETCD_DISASTER_RECOVERY: 'no' };
  const environment = forMember(resolved(given));
  const config = buildConfig(collectFlags({ argv: [], environment }));
  expect(config.dataDir).toBe('/bitnami/etcd/data');
  expect(config.listenClientUrls).toEqual(['http://0.0.0.0:2379']);
  expect(unknownVariables(environment)).toEqual([]);
});

test('a password file overrides the variable, without its final newline', () => {
  const directory = mkdtempSync(join(tmpdir(), 'binnacle-password-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const path = join(directory, 'password');
  writeFileSync(path, ' a:b \n');
  const environment = resolved({ ETCD_ROOT_PASSWORD: 'other', ETCD_ROOT_PASSWORD_FILE: path });
  expect(environment['ETCD_ROOT_PASSWORD']).toBe(' a:b ');
  expect(resolveEnvironment(environment, () => false)).toEqual(environment);
});

test.each([
  ['ETCD_START_FROM_SNAPSHOT', 'yes'],
  ['ETCD_DISASTER_RECOVERY', 'TRUE'],
  ['ETCD_INIT_SNAPSHOT_FILENAME', 'db'],
  ['ETCD_SNAPSHOTS_DIR', '/snapshots'],
  ['ETCD_ON_K8S', 'yes'],
  ['ETCD_CFG_CERT_FILE', '/tls.crt'],
  ['ETCD_ROOT_PASSWORD_FILE', '/no/such/file'],
])('%s=%s is rejected', (name, value) => {
  expect(() => resolved({ ALLOW_NONE_AUTHENTICATION: 'yes', [name]: value })).toThrow(name);
});

test("another data directory is rejected if Bitnami's has data", () => {
  const given = { ETCD_DATA_DIR: '/data' };
  expect(resolved(given)['ETCD_DATA_DIR']).toBe('/data');
  expect(() => resolved(given, '/bitnami/etcd/data/member')).toThrow(/ignores that variable/);
});

test('a mounted configuration file is used', () => {
  const path = '/opt/bitnami/etcd/conf/etcd.yaml';
  expect(resolved({}, path)['ETCD_CONFIG_FILE']).toBe(path);
});

test('running without a password must be chosen', () => {
  for (const given of [{}, { ETCD_ROOT_PASSWORD: '', ALLOW_NONE_AUTHENTICATION: 'no' }])
    expect(() => requireAuthenticationChoice(given)).toThrow(/ALLOW_NONE_AUTHENTICATION=yes/);
  for (const given of [{ ETCD_ROOT_PASSWORD: 'a' }, { ALLOW_NONE_AUTHENTICATION: 'yes' }])
    expect(() => requireAuthenticationChoice(given)).not.toThrow();
});
