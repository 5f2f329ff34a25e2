// backup.continuous and bootstrap.from in cluster.yaml, with real processes.
import { execFile } from 'node:child_process';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { Client } from '../../../node/src/client/index.ts';
import { BINARY } from '../../support/binary.ts';
import { eventually } from '../../../node/src/platform/testing/waiting.ts';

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

/**
 * Starts the cluster, writes a key, and stops once it is archived. Returns the keys that the
 * cluster started with.
 */
async function startAndWrite(key: string): Promise<string[]> {
  await binnacle('up', '--detach');
  const client = new Client({ endpoints: [`http://${HOST}:${PORT}`] });
  try {
    const { kvs } = await client.range('', { prefix: true });
    const isArchived = async () => {
      const status = await client.archive.status();
      return status !== undefined && status.archivedMs > 0 && status.lagMs === 0;
    };
    // The key is only in the log, not in the base backup.
    await eventually('the base backup', isArchived);
    await client.put(key, '');
    return kvs.map((kv) => kv.keyText());
  } finally {
    client.close();
    await binnacle('stop');
  }
}

beforeEach(() => void (root = fs.mkdtempSync(join(tmpdir(), 'binnacle-bootstrap-'))));
afterEach(async () => {
  await binnacle('stop').catch(() => undefined);
  fs.rmSync(root, { recursive: true });
});

test('a clone starts from the archive, and after a total loss from its own compressed one', async () => {
  fs.writeFileSync(join(root, 'key'), `${'ab'.repeat(32)}\n`);
  const destination = { kind: 'directory', path: '../backups' };
  const backup = { continuous: true, destination, encryption: { keyFile: '../key' } };
  configure('prod', { backup });
  expect(await startAndWrite('from-prod')).toEqual([]);

  const from = { destination: { kind: 'backup' }, cluster: 'prod' };
  configure('staging', { backup: { ...backup, compression: 'zstd' }, bootstrap: { from } });
  expect(await startAndWrite('from-staging')).toEqual(['from-prod']);
  expect(fs.readdirSync(join(root, 'backups')).join()).toContain('.snapshot.zst.sealed');

  fs.rmSync(join(directory, '.binnacle', 'members'), { recursive: true });
  expect(await startAndWrite('more')).toEqual(['from-prod', 'from-staging']);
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
