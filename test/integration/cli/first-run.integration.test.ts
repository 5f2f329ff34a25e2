// `npm start` and `npm test` in a miniature clone, with the real npm and a registry on loopback.
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import * as fs from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { text } from 'node:stream/consumers';
import { beforeEach, expect, test } from 'vitest';

const original = (path: string) =>
  fs.readFileSync(resolve(import.meta.dirname, '../../..', path), 'utf8');
const { scripts } = JSON.parse(original('package.json')) as { scripts: Record<string, string> };
const INSTALLING = 'binnacle: installing the dependencies from package-lock.json\n';

let clone = '';
let registry = '';
let state: 'online' | 'offline' | 'stalled' = 'online';
let requests = 0;

const at = (path: string): string => join(clone, path);

function write(path: string, content: string | object): void {
  fs.mkdirSync(dirname(at(path)), { recursive: true });
  const data = typeof content === 'string' ? content : JSON.stringify(content);
  fs.writeFileSync(at(path), data, { mode: 0o755 });
}

function checkOut(dependencies: Record<string, string>, runtime = '1.0.0'): void {
  const root = { workspaces: ['node'], devDependencies: { vitest: '1.0.0' } };
  const node = { name: 'server', dependencies, optionalDependencies: { runtime } };
  const packages: Record<string, object> = {
    '': root,
    node,
    'node_modules/server': { resolved: 'node', link: true },
  };
  const all = { ...dependencies, ...root.devDependencies, ...node.optionalDependencies };
  for (const [name, version] of Object.entries(all)) {
    const archive = `${name}-${version}.tgz`;
    const bin = { [name]: 'run' };
    write('package/package.json', { name, version, bin });
    write('package/run', `#!/bin/sh\necho ${name} ${version}\n`);
    execFileSync('tar', ['-czf', archive, 'package'], { cwd: clone });
    const kind = { dev: name === 'vitest', optional: name === 'runtime' };
    packages[`node_modules/${name}`] = { version, resolved: registry + archive, bin, ...kind };
  }
  write('package.json', { ...root, scripts });
  write('node/package.json', node);
  write('package-lock.json', { lockfileVersion: 3, packages });
}

beforeEach(async () => {
  clone = fs.mkdtempSync(join(tmpdir(), 'binnacle first run-'));
  state = 'online';
  requests = 0;
  const server = createServer(({ url = '' }, response) => {
    requests++;
    if (state === 'offline') response.destroy();
    if (state === 'online') response.end(fs.readFileSync(at(url)));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  registry = `http://127.0.0.1:${(server.address() as AddressInfo).port}/`; // a TCP listener
  write('.npmrc', `registry=${registry}\nfetch-retries=0\naudit=false\nupdate-notifier=false\n`);
  write('node/bin/install.mjs', original('node/bin/install.mjs'));
  write('node/bin/binnacle', '#!/bin/sh\nexec library\n');
  write('images/npm/prepare.sh', '#!/bin/sh\n! rm crash 2>&- || kill -9 0\necho once >>prepared\n');
  checkOut({ library: '1.0.0' });
  return () => {
    server.close();
    fs.rmSync(clone, { recursive: true });
  };
});

/** Runs in its own process group. Resolves with standard error, then standard output. */
function npm(...args: string[]) {
  const env = { PATH: process.env['PATH'], HOME: at('home') };
  const child = spawn('npm', ['--silent', ...args], { cwd: clone, env, detached: true });
  const outputs = Promise.all([text(child.stderr), text(child.stdout)]);
  return Object.assign(
    outputs.then((both) => both.join('')),
    { pid: child.pid! },
  );
}

test('two commands at once install once, and later ones need no registry', async () => {
  const outputs = await Promise.all([npm('start'), npm('test')]);
  expect(outputs.map((one) => one.replace(INSTALLING, ''))).toEqual([
    'library 1.0.0\n',
    'vitest 1.0.0\n',
  ]);
  expect(await npm('test')).toBe('vitest 1.0.0\n');
  expect([requests, fs.readFileSync(at('prepared'), 'utf8')]).toEqual([3, 'once\n']);
});

test('an installation that is killed during the download or the build is completed', async () => {
  // From an interrupted `npm ci`.
  write('node_modules/library/package.json', { version: '1.0.0' });
  state = 'stalled';
  const killed = npm('start');
  await expect.poll(() => requests).toBeGreaterThan(0);
  process.kill(-killed.pid, 'SIGKILL');
  await killed;
  state = 'online';
  write('crash', '');
  expect(await npm('start')).toBe(INSTALLING);
  expect(await npm('start')).toBe(`${INSTALLING}library 1.0.0\n`);
  expect(fs.existsSync(at('prepared'))).toBe(true);
  expect(fs.globSync('node_modules/.*', { cwd: clone })).toHaveLength(2);
});

test('a production installation keeps working offline, and `npm test` only adds to it', async () => {
  await npm('ci', '--omit=dev');
  write('node_modules/library/in-use', '');
  state = 'offline';
  expect(await npm('test')).toMatch(/cannot install the dependencies: 'npm ci' failed.*\n$/);
  expect(await npm('start')).toBe('library 1.0.0\n');
  state = 'online';
  expect(await npm('test')).toBe(`${INSTALLING}vitest 1.0.0\n`);
  expect(fs.existsSync(at('node_modules/library/in-use'))).toBe(true);
});

test('after a pull, another version is only reported, and a new dependency is installed', async () => {
  await npm('ci', '--omit=dev');
  checkOut({ library: '2.0.0' });
  expect(await npm('start')).toMatch(/run 'npm ci' to update it\nlibrary 1.0.0\n$/);
  checkOut({ library: '2.0.0', added: '1.0.0' });
  expect(await npm('start')).toBe(`${INSTALLING}library 2.0.0\n`);
  expect(fs.existsSync(at('node_modules/vitest'))).toBe(false);
});

test('after a pull, another version of Node.js is installed', async () => {
  await npm('ci', '--omit=dev');
  checkOut({ library: '1.0.0' }, '2.0.0');
  expect(await npm('start')).toBe(`${INSTALLING}library 1.0.0\n`);
  expect(fs.readFileSync(at('node_modules/runtime/run'), 'utf8')).toContain('2.0.0');
});
