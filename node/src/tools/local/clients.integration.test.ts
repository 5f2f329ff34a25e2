// Declared clients in a local cluster with real processes.
import { execFile } from 'node:child_process';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { Client, optionsFromDirectory } from '../../foundation/client/index.ts';
import { TlsContext } from '../../foundation/client/tls-credentials.ts';
import { getText } from '../../foundation/platform/http.ts';
import { Agent } from 'node:https';
import { accessTo } from './member-flags.ts';
import { Paths, SERVER } from './paths.ts';
import { readState } from './state.ts';
import { freePortRange } from '../../foundation/platform/testing/ports.ts';

const DENIED = { code: 'PermissionDenied' };

let paths: Paths;
let directory: string;
let port: number;

async function shell(script: string): Promise<string> {
  const options = { cwd: directory, env: { ...process.env, BINNACLE: SERVER } };
  return (await promisify(execFile)('sh', ['-c', script], options)).stdout.trim();
}

const clientOf = (name: string, more = {}) => ({
  [name]: { permissions: [{ prefix: `/${name}/`, access: 'readwrite' }], ...more },
});

function configure(settings: object): void {
  const local = { clientPort: port, peerPort: port + 1 };
  fs.writeFileSync(paths.configFile, JSON.stringify({ members: 1, local, ...settings }));
}

const connect = (name: string) =>
  new Client({ ...optionsFromDirectory(paths.clientDir(name)), timeoutMs: 60_000 });
const isReady = (name: string) => fs.existsSync(join(paths.clientDir(name), 'ETCDCTL_ENDPOINTS'));
const log = () => fs.readFileSync(paths.logFile('supervisor'), 'utf8');

beforeEach(async () => {
  directory = fs.realpathSync(fs.mkdtempSync(join(tmpdir(), 'binnacle clients ')));
  paths = new Paths(directory);
  port = await freePortRange(42);
});
afterEach(async () => {
  await shell('"$BINNACLE" stop');
  fs.rmSync(directory, { recursive: true });
});

it('gives each client a certificate that works until it is replaced or removed', async () => {
  configure({});
  await shell('"$BINNACLE" up --detach');
  const {
    endpoints,
    caFile = '',
    certFile = '',
    keyFile = '',
  } = accessTo(paths, readState(paths)!);
  using root = new Client({ endpoints, tls: { caFile, certFile, keyFile } });
  const web = clientOf('web', { limits: { keys: 1 } });
  await root.auth.addUser('web');
  configure({ clients: { ...clientOf('shop'), ...web } });
  await expect.poll(log).toContain('clients.web');
  expect(await shell('! "$BINNACLE" doctor --command-timeout 60s')).toMatch(
    /client shop: ready.*client web: the user web already exists.*delete it/s,
  );
  await root.auth.deleteUser('web');
  await expect.poll(() => isReady('web')).toBe(true);
  expect(await shell('"$BINNACLE" status')).toContain('client web: ready (user web)');
  const asShop = 'eval "$("$BINNACLE" env --client shop)" && "$BINNACLE" ctl --command-timeout 60s';
  expect(await shell(`${asShop} put /shop/a 1`)).toBe('OK');
  await expect(shell('"$BINNACLE" env --client ../pki')).rejects.toThrow('credentials: shop, web');
  using shop = connect('shop');
  using other = connect('web');
  await expect(shop.get('/web/a')).rejects.toMatchObject(DENIED);
  await other.put('/web/a', '1');
  await expect(other.put('/web/b', '1')).rejects.toThrow('limit keys=1 of prefix "/web/"');

  const peerRequest = (tls: object) => {
    const agent = new Agent({ secureContext: new TlsContext(tls).current() });
    return getText(new URL(`https://127.0.0.1:${port + 1}/members`), { agent, timeout: 60_000 });
  };
  await peerRequest({ caFile, certFile, keyFile });
  await expect(peerRequest(optionsFromDirectory(paths.clientDir('shop')).tls!)).rejects.toThrow();

  const watch = shop.watch('/shop/', { prefix: true });
  await watch.created;
  const certificate = () => fs.readFileSync(join(paths.clientDir('shop'), 'tls.crt'), 'utf8');
  const leaked = certificate();
  configure({ clients: clientOf('shop', { credentialGeneration: 2 }) });
  await expect(watch[Symbol.asyncIterator]().next()).rejects.toMatchObject(DENIED);
  await expect(shop.get('/shop/a')).rejects.toMatchObject(DENIED);
  await expect.poll(() => isReady('web')).toBe(false);
  await expect(other.cluster.list()).rejects.toMatchObject(DENIED);
  expect(certificate()).not.toBe(leaked);
  using replaced = connect('shop');
  expect((await replaced.get('/shop/a'))?.text()).toBe('1');
  expect(await root.auth.users()).toEqual(['root', 'shop.2']);
  expect(await root.count('_binnacle/limits/', { prefix: true })).toBe(0);
}, 300_000);

it('gives passwords without TLS, and its own tools keep working', async () => {
  const settings = { tls: { mode: 'plain' }, clients: clientOf('shop') };
  configure(settings);
  await shell('"$BINNACLE" up --detach');
  using shop = connect('shop');
  await shop.put('/shop/a', '1');
  await expect(shop.get('other')).rejects.toMatchObject(DENIED);
  await shell('"$BINNACLE" ctl --command-timeout 60s role delete shop');
  await expect.poll(log).toContain('clients: corrected drift: create role shop');
  configure({ ...settings, members: 2 });
  const endpoints = () => optionsFromDirectory(paths.clientDir('shop')).endpoints;
  await expect.poll(endpoints).toHaveLength(2);
  await expect.poll(() => readState(paths)?.members[1]?.phase).toBe('member');
  expect(log()).not.toContain(fs.readFileSync(join(paths.login, 'password'), 'utf8'));
}, 300_000);

it('revokes the users of an older data directory before it reports that it is ready', async () => {
  const settings = { tls: { mode: 'plain' }, clients: clientOf('shop') };
  const data = paths.dataDir('m1');
  const copy = join(directory, 'copy');
  configure(settings);
  await shell('"$BINNACLE" up --detach && "$BINNACLE" stop');
  const revoked = { ...optionsFromDirectory(paths.clientDir('shop')), timeoutMs: 60_000 };
  fs.cpSync(data, copy, { recursive: true });
  configure({ ...settings, clients: clientOf('web') });
  await shell('"$BINNACLE" up --detach && "$BINNACLE" stop');
  fs.rmSync(data, { recursive: true });
  fs.renameSync(copy, data);
  await shell('"$BINNACLE" up --detach');
  using shop = new Client(revoked);
  await expect(shop.get('/shop/a')).rejects.toMatchObject({ code: 'AuthFailed' });
}, 300_000);

it('restores a lost cluster from its backup and its configuration, without the old passwords', async () => {
  const settings = {
    name: 'demo',
    tls: { mode: 'plain' },
    clients: clientOf('shop', { limits: { storedBytes: '1GiB' } }),
  };
  configure(settings);
  expect(await shell('"$BINNACLE" up --detach')).toContain('set autoCompaction');
  using lost = connect('shop');
  await lost.put('/shop/a', '1');
  await shell('"$BINNACLE" backup run backups && "$BINNACLE" stop && rm -r .binnacle');
  const destination = { kind: 'directory', path: join(directory, 'backups') };
  configure({ ...settings, bootstrap: { from: { destination } } });
  await shell('"$BINNACLE" up --detach');
  await expect.poll(() => isReady('shop')).toBe(true);
  using shop = connect('shop');
  expect((await shop.get('/shop/a'))?.text()).toBe('1');
  await expect(lost.get('/shop/a')).rejects.toMatchObject({ code: 'AuthFailed' });
}, 300_000);
