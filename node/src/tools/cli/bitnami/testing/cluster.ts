// Starts the image's members as processes, and calls them through the JSON gateway.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished } from 'vitest';
import { freePorts } from '../../../../foundation/platform/testing/ports.ts';
import { sleep } from '../../../../foundation/platform/testing/waiting.ts';

const MEMBER = join(import.meta.dirname, 'member.ts');
export const PASSWORD = { ETCD_ROOT_PASSWORD: 'secret' };
export const PUT = { key: btoa('key') };

export async function cluster(size: number) {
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

  function start(i: number, variables: Record<string, string>, command = [MEMBER]) {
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
    const child = spawn(process.execPath, command, { env, cwd: directory });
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
    return { kill, firstWrite, ready, log: () => log, env };
  }

  async function logIn(i: number, password = 'secret'): Promise<string> {
    const { text } = await call(i, 'auth/authenticate', { name: 'root', password });
    expect(text).toContain('"token"');
    return JSON.parse(text).token;
  }
  return { start, call, logIn, directory, urls };
}
