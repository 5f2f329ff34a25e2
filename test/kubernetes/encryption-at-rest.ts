/**
 * Follows the encryption-at-rest recipe of docs/tasks/security.md with a real kube-apiserver on one
 * member. Needs neither root nor nodes.
 *
 * KUBERNETES_CACHE names the directory that has bin/kube-apiserver and bin/kubectl. The last line
 * is `N passed, N failed`.
 */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { EtcdctlCluster } from '../support/etcdctl-cluster.ts';
import {
  removeScratchDirectories,
  repositoryDirectory,
  scratchDirectory,
  serverBinary,
} from '../support/paths.ts';
import { Report } from '../support/report.ts';
import { ApiServer, exitWithoutApiServer } from '../support/api-server.ts';

exitWithoutApiServer();
const page = readFileSync(join(repositoryDirectory, 'docs/tasks/security.md'), 'utf8');
const directory = scratchDirectory('encryption');

const report = new Report();
await report.part('Encryption at rest', async () => {
  const store = await EtcdctlCluster.start({
    binary: serverBinary,
    ctl: [serverBinary, 'ctl'],
    members: 1,
    directory: directory,
  });
  try {
    await testRecipe(store);
  } finally {
    await store.stop();
  }
});
const code = report.finish();
if (code === 0) removeScratchDirectories();
process.exit(code);

async function testRecipe(store: EtcdctlCluster): Promise<void> {
  const prefix = /must start with `(k8s:enc:[^`]+)`/.exec(page)![1]!;
  const oldPassword = randomBytes(16).toString('hex');
  const newPassword = randomBytes(16).toString('hex');
  const stored = (name: string): Promise<string> =>
    store.ctl('get', `/registry/secrets/default/${name}`, '--print-value-only');
  const assertEncrypted = async (
    server: ApiServer,
    name: string,
    password: string,
  ): Promise<void> => {
    const value = await stored(name);
    assert.equal(value.slice(0, prefix.length), prefix);
    assert.ok(!value.includes(password), 'the stored value contains the password');
    assert.equal(await passwordOf(server, name), password);
  };

  await withApiServer(store, [], async (server) => {
    await report.test('without the configuration, a Secret is stored in plain text', async () => {
      await createSecret(server, 'old', oldPassword);
      assert.ok((await stored('old')).includes(oldPassword));
    });
  });
  await withApiServer(
    store,
    [`--encryption-provider-config=${writeConfiguration()}`],
    async (server) => {
      await report.test('a new Secret is stored encrypted', async () => {
        await createSecret(server, 'new', newPassword);
        await assertEncrypted(server, 'new', newPassword);
      });
      await report.test('an existing Secret is encrypted when it is rewritten', async () => {
        const secrets = await server.kubectl(['get', 'secrets', '--all-namespaces', '-o', 'json']);
        await server.kubectl(['replace', '-f', '-'], secrets);
        await assertEncrypted(server, 'old', oldPassword);
      });
    },
  );
  await report.test('the data directory contains the old password but not the new one', () => {
    const files = readdirSync(store.members[0]!.dataDir, { recursive: true, withFileTypes: true })
      .filter((entry) => entry.isFile())
      .map((entry) => readFileSync(join(entry.parentPath, entry.name)));
    assert.ok(files.some((file) => file.includes(oldPassword)));
    assert.ok(!files.some((file) => file.includes(newPassword)));
    return Promise.resolve();
  });
}

/** Writes the page's EncryptionConfiguration with a random key, and returns its path. */
function writeConfiguration(): string {
  const text = /```yaml\n(apiVersion: apiserver\.config[^]*?)```/.exec(page)![1]!;
  const path = join(directory, 'enc.yaml');

  writeFileSync(path, text.replace('BASE64_KEY', randomBytes(32).toString('base64')));
  return path;
}

async function withApiServer(
  store: EtcdctlCluster,
  flags: readonly string[],
  body: (server: ApiServer) => Promise<void>,
): Promise<void> {
  const { caFile, clientCertFile, clientKeyFile } = store.certificates!;
  await using server = await ApiServer.start(directory, [
    `--etcd-servers=${store.endpoints.join(',')}`,
    `--etcd-cafile=${caFile}`,
    `--etcd-certfile=${clientCertFile}`,
    `--etcd-keyfile=${clientKeyFile}`,
    ...flags,
  ]);
  await body(server);
}

async function createSecret(server: ApiServer, name: string, password: string): Promise<void> {
  await server.kubectl([
    'create',
    'secret',
    'generic',
    name,
    `--from-literal=password=${password}`,
  ]);
}

async function passwordOf(server: ApiServer, name: string): Promise<string> {
  const encoded = await server.kubectl(['get', 'secret', name, '-o', 'jsonpath={.data.password}']);
  return Buffer.from(encoded, 'base64').toString();
}
