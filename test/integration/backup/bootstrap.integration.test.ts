// A local cluster without data, with real processes. The operator histories test the restores.
import { execFile } from 'node:child_process';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { Client } from '../../../node/src/foundation/client/index.ts';
import { BINARY } from '../../support/binary.ts';

/** A loopback address of this file's own, so that the ports are free. */
const HOST = '127.0.83.1';
const PORT = 23_790;
let root: string;
let directory: string;

const binnacle = (...args: string[]) => promisify(execFile)(BINARY, args, { cwd: directory });

function configure(name: string, settings: object): void {
  directory = join(root, name);
  fs.mkdirSync(directory, { recursive: true });
  const local = { host: HOST, clientPort: PORT, peerPort: PORT + 1 };
  const config = { name, members: 1, tls: { mode: 'plain' }, local, ...settings };
  fs.writeFileSync(join(directory, 'cluster.yaml'), JSON.stringify(config));
}

beforeEach(() => void (root = fs.mkdtempSync(join(tmpdir(), 'binnacle-bootstrap-'))));
afterEach(async () => {
  await binnacle('stop').catch(() => undefined);
  fs.rmSync(root, { recursive: true });
});

test('a new cluster does not start empty beside its backups, unless it is told to', async () => {
  const backup = { destination: { kind: 'directory', path: 'backups' } };
  configure('shop', { backup });
  using client = new Client({ endpoints: [`http://${HOST}:${PORT}`] });
  await binnacle('up', '--detach');
  await client.put('key', 'value');
  await binnacle('backup', 'save');
  await binnacle('stop');
  fs.rmSync(join(directory, '.binnacle'), { recursive: true });
  for (let i = 0; i < 2; i++)
    await expect(binnacle('up', '--detach')).rejects.toThrow(/has backup .*backup\.startEmpty/s);
  configure('shop', { backup: { ...backup, startEmpty: true } });
  await binnacle('up', '--detach');
  expect(await client.get('key')).toBeUndefined();
}, 120_000);

test('no member starts when there is nothing to restore', async () => {
  configure('shop', { bootstrap: { from: { destination: { kind: 'directory', path: '.' } } } });
  await expect(binnacle('up', '--detach')).rejects.toThrow(/Failed to restore bootstrap\.from/);
  expect(fs.readdirSync(join(directory, '.binnacle', 'members'))).toEqual([]);
});
