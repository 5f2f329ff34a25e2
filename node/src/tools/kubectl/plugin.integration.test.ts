// Tests `kubectl binnacle` with a stand-in for kubectl, which leads to a real member.
import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { TestServer } from '../testing/index.ts';
import { finish, lineWith } from './kubectl.ts';
import type { StandIn } from './testing/kubectl.ts';

const PLUGIN = join(import.meta.dirname, '../../../bin/kubectl-binnacle');
const STAND_IN = join(import.meta.dirname, 'testing/kubectl.ts');

const directory = mkdtempSync(join(tmpdir(), 'binnacle-plugin-'));
const log = join(directory, 'log');
let server: TestServer;

beforeAll(async () => {
  const script = `#!/bin/sh\nexec '${process.execPath}' '${STAND_IN}' "$@"\n`;
  writeFileSync(join(directory, 'kubectl'), script, { mode: 0o755 });
  server = await TestServer.start();
});
afterAll(async () => {
  await server.stop();
  rmSync(directory, { recursive: true });
});

function environment(changes: Partial<StandIn> = {}) {
  writeFileSync(log, '');
  const clientPort = Number(new URL(server.endpoint).port);
  return {
    ...process.env,
    PATH: `${directory}:${process.env['PATH']}`,
    STAND_IN: JSON.stringify({ log, names: ['a'], clientPort, ...changes }),
    // A shell that is set up for another cluster.
    ETCDCTL_ENDPOINTS: 'http://127.0.0.1:1',
  };
}

const plugin = (line: string, changes?: Partial<StandIn>, input = '') =>
  finish(PLUGIN, line.split(' '), input, environment(changes));
const calls = (): string => readFileSync(log, 'utf8');
const sessionDirectory = (): string => dirname(/--unix-socket=(\S+)/.exec(calls())![1]!);

test('ctl runs here, reaches a ready pod, and leaves nothing behind', async () => {
  const value = randomBytes(500_000).toString('hex');
  expect(await plugin('ctl put -n db -- -n', {}, value)).toMatchObject({ code: 0, stdout: 'OK\n' });
  const { stdout } = await plugin('--context east ctl get --print-value-only -- -n');
  expect(stdout === `${value}\n`).toBe(true);
  expect(calls()).toContain('--context east -n shop proxy');
  expect(calls()).not.toMatch(/exec|peer-tls/);
  expect(existsSync(sessionDirectory())).toBe(false);
  expect((await plugin('ctl get --user root:s3cret --unknown')).code).not.toBe(0);
  expect(calls()).not.toContain('s3cret');
});

test.each([
  ['secrets/a-login', 'Cannot read Secret a-login'],
  ['portforward', 'for pods/portforward'],
])('a missing permission for %s is named', async (forbidden, text) => {
  const { code, stderr } = await plugin('ctl get x', { forbidden });
  expect([code, stderr]).toEqual([1, expect.stringContaining(text)]);
  expect(existsSync(sessionDirectory())).toBe(false);
});

test('the error names the clusters if there is not exactly one', async () => {
  expect((await plugin('ctl get x', { names: ['a', 'b'] })).stderr).toContain(
    'several clusters: a, b. Choose one with --cluster-name',
  );
  expect((await plugin('ctl get x --cluster-name a', { names: ['a', 'b'] })).code).toBe(0);
  expect(await plugin('status', { names: [] })).toMatchObject({
    code: 1,
    stderr:
      'Error: There is no Binnacle cluster in namespace shop: select another namespace with -n\n',
  });
});

test.each(['SIGINT', 'SIGKILL'] as const)('%s ends a console and its session', async (signal) => {
  const child = spawn(PLUGIN, ['console', '--write'], { env: environment(), detached: true });
  const [url] = /http:\S+/.exec(await lineWith(child, /http:/))!;
  expect(await (await fetch(`${url}api/about?{}`)).json()).toMatchObject({ isWritable: true });
  expect(existsSync(join(sessionDirectory(), 'tls/policy.json'))).toBe(true);
  process.kill(signal === 'SIGKILL' ? -child.pid! : child.pid!, signal);
  expect((await once(child, 'exit'))[0]).toBe(signal === 'SIGINT' ? 0 : null);
  await expect.poll(() => existsSync(sessionDirectory())).toBe(false);
});
