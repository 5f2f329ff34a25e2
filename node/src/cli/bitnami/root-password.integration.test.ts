// ETCD_ROOT_PASSWORD with real processes. A client tries to write anonymously from the start.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { freePorts } from '../../platform/testing/ports.ts';
import { sleep } from '../../platform/testing/waiting.ts';
import { pendingMarker } from './root-password.ts';

const PROGRAM = join(import.meta.dirname, 'testing/member.ts');
const PASSWORD = { ETCD_ROOT_PASSWORD: 'secret' };
const PUT = { key: btoa('key') };

async function cluster(size: number) {
  const directory = mkdtempSync(join(tmpdir(), 'binnacle-bitnami-'));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  const urls = (await freePorts(2 * size)).map((port) => `http://127.0.0.1:${port}`);
  const peers = urls.slice(size).map((url, i) => `m${i}=${url}`);
  const dataDir = (i: number) => join(directory, `m${i}`);

  /** Status 0 means that the member is unreachable. */
  async function call(i: number, path: string, body: object, token?: string) {
    const headers = token === undefined ? {} : { authorization: token };
    const request = { method: 'POST', body: JSON.stringify(body), headers };
    const response = await fetch(`${urls[i]}/v3/${path}`, request).catch(() => undefined);
    return { status: response?.status ?? 0, text: (await response?.text().catch(() => '')) ?? '' };
  }

  function start(i: number, variables: Record<string, string>) {
    const env = {
      ETCD_NAME: `m${i}`,
      ETCD_DATA_DIR: dataDir(i),
      ETCD_LISTEN_CLIENT_URLS: urls[i],
      ETCD_ADVERTISE_CLIENT_URLS: urls[i],
      ETCD_LISTEN_PEER_URLS: urls[size + i],
      ETCD_INITIAL_ADVERTISE_PEER_URLS: urls[size + i],
      ETCD_INITIAL_CLUSTER: peers.join(),
      ...variables,
    };
    const child = spawn(process.execPath, [PROGRAM], { env });
    let log = '';
    child.stderr.on('data', (part) => (log += String(part)));
    const exited = once(child, 'exit');
    const kill = async () => void (child.kill('SIGKILL'), await exited);
    onTestFinished(kill);
    /** Writes anonymously until the member accepts or denies it, or exits. */
    async function firstWrite() {
      while (child.exitCode === null && child.signalCode === null) {
        const { status, text } = await call(i, 'kv/put', PUT);
        if (status === 200) return 'accepted';
        if (text.includes('user name is empty')) return 'denied';
        await sleep(10);
      }
      return child.signalCode ?? log;
    }
    const ready = () => expect.poll(() => log).toContain('ready to serve client requests');
    return { kill, firstWrite, ready, log: () => log };
  }

  async function logIn(i: number): Promise<string> {
    const { text } = await call(i, 'auth/authenticate', { name: 'root', password: 'secret' });
    expect(text).toContain('"token"');
    return JSON.parse(text).token;
  }
  return { start, call, logIn, dataDir };
}

test('a first start that is killed before each step never accepts an anonymous write', async () => {
  const { start, call, logIn, dataDir } = await cluster(1);
  for (const step of ['authRoleAdd', 'authUserAdd', 'authUserGrantRole', 'authEnable'])
    expect(await start(0, { ...PASSWORD, KILL_AT_STEP: step }).firstWrite()).toBe('SIGKILL');
  const member = start(0, PASSWORD);
  expect(await member.firstWrite()).toBe('denied');
  expect((await call(0, 'kv/put', PUT, await logIn(0))).status).toBe(200);
  expect(existsSync(pendingMarker(dataDir(0)))).toBe(false);
  expect(member.log()).not.toContain('secret');

  await member.kill();
  expect(await start(0, { ETCD_ROOT_PASSWORD: 'other' }).firstWrite()).toBe('denied');
  await logIn(0);
});

test('three members never accept an anonymous write', async () => {
  const { start, logIn } = await cluster(3);
  const outcomes = await Promise.all([0, 1, 2].map((i) => start(i, PASSWORD).firstWrite()));
  expect(outcomes).toEqual(['denied', 'denied', 'denied']);
  await logIn(2);
});

test('another majority completes an interrupted setup', async () => {
  const { start } = await cluster(3);
  const first = [0, 1].map((i) => start(i, { ...PASSWORD, KILL_AT_STEP: 'authEnable' }));
  expect(await Promise.race(first.map((member) => member.firstWrite()))).toBe('SIGKILL');
  await Promise.all(first.map((member) => member.kill()));
  const outcomes = await Promise.all([1, 2].map((i) => start(i, PASSWORD).firstWrite()));
  expect(outcomes).toEqual(['denied', 'denied']);
});

test('an existing cluster keeps authentication disabled, even if it is empty', async () => {
  const { start } = await cluster(1);
  const first = start(0, {});
  await first.ready();
  await first.kill();
  const second = start(0, PASSWORD);
  expect(await second.firstWrite()).toBe('accepted');
  expect(second.log()).toContain('only applies to a new one');
});

test('a member that starts late does not enable authentication in a cluster in use', async () => {
  const { start } = await cluster(3);
  await Promise.all([0, 1].map((i) => start(i, {}).firstWrite()));
  expect(await start(2, PASSWORD).firstWrite()).toBe('accepted');
});

test('a member that starts late does not undo `auth disable`', async () => {
  const { start, call, logIn } = await cluster(3);
  await Promise.all([0, 1].map((i) => start(i, PASSWORD).firstWrite()));
  expect((await call(0, 'auth/disable', {}, await logIn(0))).status).toBe(200);
  expect(await start(2, PASSWORD).firstWrite()).toBe('accepted');
});
