// A real image registry with a password, which Docker and the kind node both know as localhost:PORT.
import { writeFileSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { join } from 'node:path';
import { pipeline } from 'node:stream';
import { freePort } from '../../../node/src/platform/testing/ports.ts';
import { eventually } from '../../../node/src/platform/testing/waiting.ts';
import { scratchDirectory } from '../../support/paths.ts';
import { Background } from '../../support/process.ts';
import { succeed } from '../kind/checkout.ts';

export const LOGIN = { username: 'test', password: 'test-password' };
const PASSWORD_HASH = '$2b$04$ZWJ2m1ZLRVz/hInMbbPaiuXPUnqwe.l9wBZIR1qBHt265SJ95AdBe';
/** Not the default name, so that the kit's test can run at the same time. */
export const KIND_CLUSTER = 'binnacle-pulumi';
const NODE = `${KIND_CLUSTER}-control-plane`;
const HOSTS = '/etc/containerd/certs.d';

/** A kind cluster of one node that `startRegistry` can configure. */
export const KIND_CONFIG = JSON.stringify({
  kind: 'Cluster',
  apiVersion: 'kind.x-k8s.io/v1alpha4',
  containerdConfigPatches: [
    `[plugins."io.containerd.grpc.v1.cri".registry]\nconfig_path = "${HOSTS}"`,
  ],
});

export async function startRegistry(): Promise<AsyncDisposable & { readonly host: string }> {
  const directory = scratchDirectory('registry');
  const port = await freePort();
  const [host, users, file] = [
    `localhost:${port}`,
    join(directory, 'users'),
    join(directory, 'config'),
  ];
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

  const format = '--format={{.NetworkSettings.Networks.kind.Gateway}}';
  const gateway = (await succeed('docker', ['inspect', format, NODE])).trim();
  const forwarder = createServer((socket) =>
    pipeline(socket, connect(port, '127.0.0.1'), socket, () => undefined),
  ).listen(port, gateway);
  const write = `mkdir -p ${HOSTS}/${host} && cat >${HOSTS}/${host}/hosts.toml`;
  const input = `server = "http://${gateway}:${port}"\n[host."http://${gateway}:${port}"]\n`;
  await succeed('docker', ['exec', '-i', NODE, 'sh', '-c', write], { input });
  return {
    host,
    async [Symbol.asyncDispose]() {
      forwarder.close();
      await server.stop();
    },
  };
}
