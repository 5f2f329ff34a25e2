// node/bin/download-node.sh with the real npm, against a registry on loopback.
import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import * as fs from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { expect, onTestFinished, test } from 'vitest';

const SCRIPT = resolve(import.meta.dirname, '../../../node/bin/download-node.sh');
const run = promisify(execFile);

test('a version that is newer than npm’s cache is downloaded, and a cached one needs no registry', async () => {
  const home = fs.mkdtempSync(join(tmpdir(), 'binnacle-download-'));
  const versions: Record<string, { name: string; version: string; dist: object }> = {};
  const server = createServer(({ url = '' }, response) => {
    response.setHeader('Cache-Control', 'public, max-age=3600');
    if (url.endsWith('.tgz')) response.end(fs.readFileSync(join(home, url)));
    else response.end(JSON.stringify({ name: 'runtime', 'dist-tags': {}, versions }));
  });
  onTestFinished(() => {
    server.close();
    fs.rmSync(home, { recursive: true });
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const registry = `http://127.0.0.1:${(server.address() as AddressInfo).port}/`; // a TCP listener

  async function publish(version: string): Promise<string> {
    fs.mkdirSync(join(home, 'package/bin'), { recursive: true });
    fs.writeFileSync(join(home, 'package/bin/node'), version);
    fs.writeFileSync(
      join(home, 'package/package.json'),
      JSON.stringify({ name: 'runtime', version }),
    );
    await run('tar', ['-czf', `${version}.tgz`, 'package'], { cwd: home });
    const archive = fs.readFileSync(join(home, `${version}.tgz`));
    const integrity = `sha512-${createHash('sha512').update(archive).digest('base64')}`;
    const dist = { integrity, tarball: `${registry}${version}.tgz` };
    versions[version] = { name: 'runtime', version, dist };
    return integrity;
  }

  async function download(version: string, integrity: string): Promise<string> {
    const env = {
      PATH: process.env['PATH'],
      HOME: home,
      npm_config_registry: registry,
      npm_config_prefer_offline: 'true',
      npm_config_update_notifier: 'false',
    };
    await run('sh', [SCRIPT, `runtime@${version}`, integrity, 'out'], { cwd: home, env });
    return fs.readFileSync(join(home, 'out/node'), 'utf8');
  }

  const first = await publish('26.1.0');
  expect(await download('26.1.0', first)).toBe('26.1.0');
  expect(await download('26.2.0', await publish('26.2.0'))).toBe('26.2.0');
  server.close();
  server.closeAllConnections();
  expect(await download('26.1.0', first)).toBe('26.1.0');
});
