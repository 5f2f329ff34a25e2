import { spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { connect, createServer, type AddressInfo, type Server } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { assertPortsFree, bindTargetOf } from './port-check.ts';

let taken: Server | undefined;
afterEach(() => void taken?.close());

/** Returns a port that is in use on `host`, or on all addresses. */
async function takenPort(host?: string): Promise<number> {
  const server = createServer();
  taken = server;
  await new Promise<void>((resolve) => server.listen({ host, port: 0 }, resolve));
  return (server.address() as AddressInfo).port; // a listening TCP server
}

test.each([
  ['127.0.0.1', '127.0.0.1'],
  ['localhost', '127.0.0.1'],
  ['0.0.0.0', undefined],
])('a port in use on %s is reported with its URL', async (host, bound) => {
  const url = `http://${host}:${await takenPort(bound)}`;
  await expect(assertPortsFree([url])).rejects.toThrow(
    `cannot listen on ${url}: the address is already in use by another process`,
  );
});

test('a wildcard address conflicts with a specific one', async ({ skip }) => {
  skip(process.platform !== 'linux', 'only Linux rejects overlapping listen addresses');
  const port = await takenPort();
  const urls = [`http://0.0.0.0:${port}`, `http://127.0.0.1:${port}`];
  await expect(assertPortsFree(urls.slice(1))).rejects.toThrow('is already in use');
  await new Promise((resolve) => taken?.close(resolve));
  await expect(assertPortsFree(urls)).rejects.toThrow('in use by another listen URL');
});

test('a connection during the check does not block it', async () => {
  const port = await takenPort();
  await new Promise((resolve) => taken?.close(resolve));
  let isOver = false;
  const callers: Promise<void>[] = [];
  const callAgain = async (): Promise<void> => {
    while (!isOver) {
      const socket = connect(port, '127.0.0.1');
      await new Promise<void>((resolve) =>
        socket.once('close', () => resolve()).on('error', () => {}),
      );
    }
  };
  for (let i = 0; i < 10; i++) callers.push(callAgain());
  // The second name is resolved while the first port is bound.
  const urls = [`http://127.0.0.1:${port}`, 'http://localhost:0'];
  for (let i = 0; i < 100; i++) await assertPortsFree(urls);
  isOver = true;
  await Promise.all(callers);
});

test('conflicting URLs are reported and leave nothing bound', async () => {
  const port = await takenPort();
  await new Promise((resolve) => taken?.close(resolve));
  const urls = [`http://localhost:${port}`, `http://127.0.0.1:${port}`];
  await expect(assertPortsFree(urls)).rejects.toThrow('in use by another listen URL');
  await assertPortsFree(urls.slice(0, 1));
  await assertPortsFree(urls.slice(1));
});

test('port 0 is always free', async () => {
  await assertPortsFree(['http://127.0.0.1:0']);
});

describe('a unix socket', () => {
  let directory: string;
  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), 'binnacle-sockets-'));
  });
  afterEach(() => rmSync(directory, { recursive: true }));

  test('that a killed process left behind is removed', async () => {
    const path = join(directory, 'dead');
    const serve = `require('node:net').createServer().listen(${JSON.stringify(path)}, () => process.kill(process.pid, 'SIGKILL'))`;
    spawnSync(process.execPath, ['--eval', serve]);
    expect(existsSync(path)).toBe(true);
    await assertPortsFree([`unix://${path}`]);
    expect(existsSync(path)).toBe(false);
  });

  test('that is in use is reported with its URL and kept', async () => {
    const path = join(directory, 'taken');
    taken = createServer();
    await new Promise<void>((resolve) => taken?.listen(path, resolve));
    await expect(assertPortsFree([`unixs://${path}`])).rejects.toThrow(
      `cannot listen on unixs://${path}: the address is already in use by another process`,
    );
    expect(existsSync(path)).toBe(true);
  });

  test('does not replace another file, and needs its directory', async () => {
    const path = join(directory, 'file');
    writeFileSync(path, 'user data');
    await expect(assertPortsFree([`unix://${path}`])).rejects.toThrow('is not a socket');
    expect(readFileSync(path, 'utf8')).toBe('user data');
    await expect(assertPortsFree([`unix://${directory}/none/socket`])).rejects.toThrow(
      `no such file or directory, access '${directory}/none'`,
    );
  });
});

test('a scheme’s default port is used, although the URL parser drops it', async () => {
  expect(await bindTargetOf('http://127.0.0.1:80')).toEqual({ host: '127.0.0.1', port: 80 });
  expect(await bindTargetOf('https://127.0.0.1:443')).toEqual({ host: '127.0.0.1', port: 443 });
  expect(await bindTargetOf('unix://some/socket')).toEqual({ socketPath: 'some/socket' });
});
