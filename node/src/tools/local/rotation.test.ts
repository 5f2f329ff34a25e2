// Rotations against a TLS server that loads its files only when the test says so.
import { once } from 'node:events';
import * as fs from 'node:fs';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createServer, type Server } from 'node:tls';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { clusterSchema } from '../../operations/cluster-config/index.ts';
import { certificatesOf, readAuthority } from '../../foundation/pki/index.ts';
import { configNotes } from './config-status.ts';
import { Notices } from './notices.ts';
import { Paths } from './paths.ts';
import { rotateOnce } from './rotation.ts';
import { newState } from './state.ts';

let paths: Paths;
let server: Server;

const read = (name: string) => fs.readFileSync(join(paths.pki, name), 'utf8');
const reload = () => server.setSecureContext({ cert: read('m1.crt'), key: read('m1.key') });
const trusted = () =>
  certificatesOf(read('ca.crt')).map(({ subject }) => /CA.*/.exec(subject)?.[0]);
const configOf = (tls: object) =>
  clusterSchema.parse({ members: 1, tls, clients: { shop: { permissions: [{ key: 'a' }] } } });

function step(tls: object) {
  const config = configOf(tls);
  const { port } = server.address() as AddressInfo;
  const state = newState(
    { ...config, local: { ...config.local, clientPort: port, peerPort: port } },
    '',
  );
  vi.setSystemTime(Date.now() + 2000);
  return rotateOnce({ paths, config, state, notices: new Notices() });
}

/** Returns the successive contents of ca.crt. */
async function complete(tls: object): Promise<string[]> {
  const seen = new Set<string>();
  while ((await step(tls)) !== undefined) {
    // ca.crt and ca.key must match after every step.
    await readAuthority({ certificate: read('ca.crt'), key: read('ca.key') });
    seen.add(trusted().join());
    reload();
  }
  return [...seen];
}

beforeEach(async () => {
  paths = new Paths(fs.mkdtempSync(join(tmpdir(), 'binnacle-rotation-')));
  fs.mkdirSync(paths.root);
  server = createServer((socket) => socket.on('error', () => {})).listen(0, '127.0.0.1');
  await once(server, 'listening');
  await step({});
  reload();
});
afterEach(() => {
  vi.useRealTimers();
  server.close();
  fs.rmSync(join(paths.root, '..'), { recursive: true });
});

it('trusts both CAs, switches, and removes the old one, twice', async () => {
  expect(await complete({ caGeneration: 2 })).toEqual(['CA', 'CA,CA 2', 'CA 2,CA', 'CA 2']);
  expect(await complete({ caGeneration: 7 })).toEqual(['CA 2', 'CA 2,CA 7', 'CA 7,CA 2', 'CA 7']);
  expect(certificatesOf(read('m1.crt'))).toHaveLength(3);
  expect(read('rotation.json')).not.toContain('PRIVATE KEY');
});

it('signs with the old CA until members and declared clients trust the new one', async () => {
  const tls = { caGeneration: 2 };
  const key = read('ca.key');
  fs.cpSync(paths.certFile('client'), join(paths.clientDir('shop'), 'tls.crt'));
  await step(tls);
  expect(await step(tls)).toMatch(/1\/3.*waiting for m1, client shop$/);
  reload();
  expect(await step(tls)).toMatch(/1\/3.*waiting for client shop$/);
  expect(read('ca.key')).toBe(key);
  fs.cpSync(paths.caFile, join(paths.clientDir('shop'), 'ca.crt'));
  expect(await step(tls)).toContain('2/3');
});

it('finishes a rotation whose files were half written, even if the number is lowered', async () => {
  await step({ caGeneration: 2 });
  fs.copyFileSync(paths.keyFile('m1'), paths.caKeyFile);
  expect((await complete({})).at(-1)).toBe('CA 2');
  expect(await complete({ caGeneration: 2 })).toEqual([]);
  expect(configNotes(paths, '{}', configOf({ caGeneration: 2 }), configOf({}))).toEqual([
    expect.stringMatching(/already used.*set it to 3/),
  ]);
});

it('restarts a rotation whose CA expired while the cluster was stopped', async () => {
  await step({ caGeneration: 2 });
  vi.setSystemTime(Date.now() + 4000 * 86_400_000);
  expect(await step({ caGeneration: 2 })).toContain('1/3');
  expect(certificatesOf(read('m1.crt'))[0]!.validToDate.getTime()).toBeGreaterThan(Date.now());
});

it('reissues certificates with new keys under the same CA', async () => {
  const keys = () => ['ca.key', 'm1.key', 'client.key'].map(read);
  const before = keys();
  await complete({ certificateGeneration: 2 });
  expect(keys().map((key) => before.includes(key))).toEqual([true, false, false]);
});

it('starts no rotation on the files of version 0.6, whatever the numbers are', async () => {
  fs.rmSync(paths.rotationFile);
  const before = read('m1.crt');
  expect(await complete({ caGeneration: 5, certificateGeneration: 9 })).toEqual([]);
  expect(read('m1.crt')).toBe(before);
  expect(await step({ caGeneration: 6 })).toContain('1/3');
});
