/**
 * Runs two kube-apiservers as declared clients of one local cluster, as
 * docs/tasks/declare-clients.md describes.
 *
 * KUBERNETES_CACHE names the directory that has bin/kube-apiserver and bin/kubectl. The last line
 * is `N passed, N failed`.
 */
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Client, optionsFromDirectory } from '../../node/src/foundation/client/index.ts';
import {
  removeScratchDirectories,
  repositoryDirectory,
  scratchDirectory,
} from '../support/paths.ts';
import { freePorts } from '../../node/src/foundation/platform/testing/ports.ts';
import { eventually } from '../../node/src/foundation/platform/testing/waiting.ts';
import { run } from '../support/process.ts';
import { Report } from '../support/report.ts';
import { ApiServer, exitWithoutApiServer } from '../support/api-server.ts';

const LIMIT_MS = 180_000;

exitWithoutApiServer();
const directory = scratchDirectory('shared-store');
const page = readFileSync(join(repositoryDirectory, 'docs/tasks/declare-clients.md'), 'utf8');
const optionsOf = (tenant: string) =>
  optionsFromDirectory(join(directory, '.binnacle/clients', tenant));

const report = new Report();
await report.part('Two API servers on one cluster', async () => {
  const [clientPort, peerPort] = await freePorts(2);
  const clients = /```yaml\n(clients:\n {2}tenant-a[^]*?)```/.exec(page)![1]!;
  const local = JSON.stringify({ clientPort, peerPort });
  writeFileSync(join(directory, 'cluster.yaml'), `members: 1\nlocal: ${local}\n${clients}`);
  await binnacle('up', '--detach');
  try {
    // Only one of them compacts during the test, so that the other must cope with it.
    await using a = await startTenant(
      'tenant-a',
      '--etcd-compaction-interval=2s',
      '--event-ttl=5s',
    );
    await using b = await startTenant('tenant-b');
    await testTenants(a, b);
  } finally {
    await binnacle('stop');
  }
});
const code = report.finish();
if (code === 0) removeScratchDirectories();
process.exit(code);

async function binnacle(...args: string[]): Promise<void> {
  const program = join(repositoryDirectory, 'node/bin/binnacle');
  const outcome = await run(program, args, { cwd: directory, timeoutMs: LIMIT_MS });
  assert.equal(outcome.code, 0, outcome.stderr);
}

function startTenant(tenant: string, ...flags: string[]): Promise<ApiServer> {
  const { endpoints, tls } = optionsOf(tenant);
  return ApiServer.start(join(directory, tenant), [
    `--etcd-prefix=/${tenant}`,
    `--etcd-servers=${endpoints.join(',')}`,
    `--etcd-cafile=${tls?.caFile}`,
    `--etcd-certfile=${tls?.certFile}`,
    `--etcd-keyfile=${tls?.keyFile}`,
    ...flags,
  ]);
}

async function testTenants(a: ApiServer, b: ApiServer): Promise<void> {
  using store = new Client({ ...optionsOf('tenant-a'), timeoutMs: LIMIT_MS });
  await report.test('each has its own objects, and cannot read the other’s keys', async () => {
    for (const [owner, server] of Object.entries({ a, b }))
      await server.kubectl(['create', 'configmap', 'same', `--from-literal=owner=${owner}`]);
    for (const [owner, server] of Object.entries({ a, b }))
      assert.equal(
        await server.kubectl(['get', 'configmap/same', '-ojsonpath={.data.owner}']),
        owner,
      );
    await assert.rejects(store.get('/tenant-b/configmaps/default/same'), {
      code: 'PermissionDenied',
    });
  });
  await report.test('an Event expires with its lease', async () => {
    const involvedObject = { kind: 'ConfigMap', namespace: 'default', name: 'same' };
    const event = { apiVersion: 'v1', kind: 'Event', metadata: { name: 'brief' }, involvedObject };
    await a.kubectl(['create', '-f', '-'], JSON.stringify(event));
    const isGone = async () =>
      (await store.get('/tenant-a/events/default/brief')) === undefined || undefined;
    await eventually('the expiry of the Event', isGone, LIMIT_MS);
  });
  await report.test('one compacts the history, and both stay ready', async () => {
    const { revision } = await store.put('/tenant-a/marker', '');
    const isCompacted = () =>
      store.get('/tenant-a/marker', { revision }).then(
        () => undefined,
        (error: unknown) => String(error).includes('compacted') || undefined,
      );
    await eventually('a compaction', isCompacted, LIMIT_MS);
    for (const server of [a, b]) {
      await eventually('readiness', () => server.kubectl(['get', '--raw', '/readyz']), LIMIT_MS);
      await server.kubectl(['delete', 'configmap', 'same']);
    }
  });
  await report.test('neither was denied a request', () => {
    for (const tenant of ['tenant-a', 'tenant-b']) {
      const log = readFileSync(join(directory, tenant, 'kube-apiserver.log'), 'utf8');
      assert.deepEqual(log.match(/.*etcdserver: (permission denied|user name is empty).*/g), null);
    }
    return Promise.resolve();
  });
}
