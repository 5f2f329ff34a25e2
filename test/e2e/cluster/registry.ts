// A real image registry with a password, which Docker and the kind nodes all know as
// localhost:PORT.
import { writeFileSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { join } from 'node:path';
import { pipeline } from 'node:stream';
import { freePort } from '../../../node/src/foundation/platform/testing/ports.ts';
import { eventually } from '../../../node/src/foundation/platform/testing/waiting.ts';
import { scratchDirectory } from '../../support/paths.ts';
import { Background } from '../../support/process.ts';
import { hostAddress, NODES, onNode, REGISTRY_HOSTS } from './kind.ts';

export const LOGIN = { username: 'test', password: 'test-password' };
const PASSWORD_HASH = '$2b$04$ZWJ2m1ZLRVz/hInMbbPaiuXPUnqwe.l9wBZIR1qBHt265SJ95AdBe';
export async function startRegistry(): Promise<AsyncDisposable & { readonly host: string }> {
  const directory = scratchDirectory('registry');
  const port = await freePort();
  const host = `localhost:${port}`;
  const users = join(directory, 'users');
  const file = join(directory, 'config');
  writeFileSync(users, `${LOGIN.username}:${PASSWORD_HASH}\n`);
  const config = {
    version: '0.1',
    http: { addr: `127.0.0.1:${port}` },
    storage: { filesystem: { rootdirectory: directory } },
    auth: { htpasswd: { realm: 'test', path: users } },
  };
  writeFileSync(file, JSON.stringify(config));
  const server = new Background('docker-registry', ['serve', file]);
  await eventually('the registry', () => fetch(`http://127.0.0.1:${port}/v2/`), 60_000);

  const gateway = await hostAddress();
  const forwarder = createServer((socket) =>
    pipeline(socket, connect(port, '127.0.0.1'), socket, () => undefined),
  ).listen(port, gateway);
  const hosts = `server = "http://${gateway}:${port}"\n[host."http://${gateway}:${port}"]`;
  const path = `${REGISTRY_HOSTS}/${host}`;
  for (const node of NODES)
    await onNode(node, `mkdir -p ${path}; echo '${hosts}' >${path}/hosts.toml`);
  return {
    host,
    async [Symbol.asyncDispose]() {
      forwarder.close();
      await server.stop();
    },
  };
}
