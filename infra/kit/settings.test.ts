import {
  chmodSync,
  closeSync,
  lstatSync,
  mkdtempSync,
  openSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { SettingsFile } from './settings.ts';

let directory: string;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'binnacle-settings-'));
});
afterEach(() => rmSync(directory, { recursive: true, force: true }));

function fileOf(text: string): SettingsFile {
  const path = join(directory, 'Pulumi.test.yaml');
  writeFileSync(path, text);
  return new SettingsFile(path);
}

test('reads the cluster’s and the stack’s keys, and ignores other projects', () => {
  const { config, namespace, context, build } = fileOf(`config:
  other:key: 1
  binnacle:namespace: store
  binnacle:members: "5"
  binnacle:tls: { mode: server }
  binnacle:build: { enabled: true }
`).read();
  expect(config).toMatchObject({ members: 5, tls: { mode: 'server', issuer: 'self' } });
  expect({ namespace, context, isBuilt: build.enabled }).toEqual({
    namespace: 'store',
    context: '',
    isBuilt: true,
  });
});

test('the stacks that come with the kit can be read', () => {
  for (const stack of ['kind', 'kubernetes']) {
    const path = fileURLToPath(new URL(`../stack/templates/${stack}.yaml`, import.meta.url));
    expect(new SettingsFile(path).read().config.name).toBe('binnacle');
  }
});

test('a change keeps comments and everything else', () => {
  const file = fileOf('config:\n  # three are enough\n  binnacle:members: 3 # for now\n  a:b: c\n');
  file.set('members', 5);
  file.set('tls.caGeneration', 2);
  expect(file.read().config).toMatchObject({ members: 5, tls: { caGeneration: 2 } });
  file.save();
  expect(readFileSync(file.path, 'utf8')).toBe(
    'config:\n  # three are enough\n  binnacle:members: 5 # for now\n  a:b: c\n  binnacle:tls:\n    caGeneration: 2\n',
  );
});

test('a change replaces the file atomically, and keeps its mode and symbolic links', () => {
  const { path } = fileOf('members: 3\n');
  chmodSync(path, 0o640);
  const link = join(directory, 'cluster.yaml');
  symlinkSync(path, link);
  const reader = openSync(path, 'r');
  const file = new SettingsFile(link);
  file.set('members', 5);
  file.save();
  // An open reader still sees the whole file.
  expect(readFileSync(reader, 'utf8')).toBe('members: 3\n');
  closeSync(reader);
  expect(readFileSync(path, 'utf8')).toBe('members: 5\n');
  expect(statSync(path).mode & 0o777).toBe(0o640);
  expect(lstatSync(link).isSymbolicLink()).toBe(true);
});

test('accepts a file without the project prefix', () => {
  const file = fileOf('namespace: x\nmembers: 1\n');
  expect(file.read()).toMatchObject({ namespace: 'x', config: { members: 1 } });
});

test('what `pulumi config set` writes as text is read as Pulumi reads it', () => {
  const { config, namespace } = fileOf(
    'config: {binnacle:members: "5", binnacle:namespace: 5, binnacle:tls: \'{"mode": "plain"}\'}',
  ).read();
  expect([config.members, config.tls.mode, namespace]).toEqual([5, 'plain', '5']);
});

test('a new stack with only a salt uses the defaults and can be changed', () => {
  for (const text of ['encryptionsalt: v1:a\n', 'config:\n  # binnacle:members: 5\n']) {
    const file = fileOf(text);
    expect([file.isStack, file.read().config.members]).toEqual([true, 3]);
    file.set('tls.caGeneration', 2);
    expect(file.read().config.tls.caGeneration).toBe(2);
  }
});

test.each([
  ['config: {binnacle:members: 12}', /members/],
  ['config: {binnacle:memberz: 3}', /:1:10: binnacle:memberz: unknown key; did you mean members/],
  ['config: {members: 5}', /members: use binnacle:members/],
  ['config: {}\nmembers: 5', /:2:1: members: must be under config:, as binnacle:members/],
  ['config: {binnacle:build: {enabled: "true"}}', /binnacle:build\.enabled: must be true or false/],
  ['config: {binnacle:namespace: {a: b}}', /binnacle:namespace: must be the name of a namespace/],
  ['config: {binnacle:context: [a]}', /binnacle:context: must be the name of a context/],
  ['config: {binnacle:tls.mode: plain}', /binnacle:tls\.mode: unknown key; .* --path tls\.mode/],
  ['config: {binnacle:name: {secure: v1:a}}', /binnacle:name: is encrypted/],
  ['namespace: 5', /namespace: must be the name of a namespace/],
  ['build: yes', /build: must be a mapping/],
  ['members', /must be a mapping of keys/],
  ['config: [', /is not valid YAML/],
  ['# cut off', /is empty/],
])('%s is refused with the key', (text, message) => {
  expect(() => fileOf(text).read()).toThrow(message);
});

test('a file can have CR line ends', () => {
  expect(fileOf('# five\rmembers: 5\r').read().config.members).toBe(5);
});

test.each(['members:\u00a05\n', 'members:\u00a05\nname: a\n', 'members: 5\u00a0\n'])(
  'a no-break space in %j is reported as the cause',
  (text) => {
    expect(() => fileOf(text).read()).toThrow(/test\.yaml:1:\d+: has a no-break space/);
  },
);
