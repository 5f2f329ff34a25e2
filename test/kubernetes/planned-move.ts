/**
 * Moves the store of a kube-apiserver to its standby, as docs/tasks/standby-clients.md describes.
 *
 * KUBERNETES_CACHE names the directory that has bin/kube-apiserver. The last line is
 * `N passed, N failed`.
 */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { eventually, sleep } from '../../node/src/foundation/platform/testing/waiting.ts';
import { ApiServer, exitWithoutApiServer } from '../support/api-server.ts';
import { removeScratchDirectories } from '../support/paths.ts';
import { Report } from '../support/report.ts';
import { createSites, move, startSites } from '../support/sites.ts';

const CONFIG_MAPS = '/api/v1/namespaces/default/configmaps';
/** By then, gRPC would wait half a minute between attempts at a standby that refused them. */
const FOLLOWING_MS = 75_000;

interface Named {
  readonly metadata: { readonly name: string; readonly resourceVersion: string };
}

exitWithoutApiServer();
const report = new Report();
await report.part('An API server in a planned move', async () => {
  const settings = { clients: { kubernetes: { kubernetesApiServer: {} } } };
  await using sites = await createSites({ members: 3, mode: 'mutual', settings });
  const { east, west, endpoints } = sites;
  await startSites(sites);
  const files = east.path('clients/kubernetes');
  await using server = await ApiServer.start(join(east.directory, 'apiserver'), [
    `--etcd-servers=${endpoints.join()}`,
    `--etcd-cafile=${files}/ca.crt`,
    `--etcd-certfile=${files}/tls.crt`,
    `--etcd-keyfile=${files}/tls.key`,
  ]);
  await server.untilServed('/readyz');
  const seen: string[] = [];
  let watchEnd: unknown;
  const onLine = (line: string) => {
    const { type, object } = JSON.parse(line) as { type: string; object: Named };
    seen.push(type === 'ADDED' ? object.metadata.name : line);
  };
  void server.send({ method: 'GET', path: `${CONFIG_MAPS}?watch=true`, onLine }).then(
    () => (watchEnd = 'the API server ended the watch'),
    (error: unknown) => (watchEnd = error),
  );
  const writer = startWriter(server);
  await sleep(FOLLOWING_MS);
  const before = await cacheInitializations(server);

  await move(east, west);
  await report.test('writes continue', async () => {
    const count = writer.created.length;
    await eventually('more writes', () => writer.created.length > count + 20);
  });
  await writer.stop();
  console.log(`       longest pause: ${writer.longestPauseMs} ms; ${writer.failed} writes failed`);
  const { items } = JSON.parse(await server.untilServed(CONFIG_MAPS)) as { items: Named[] };
  const stored = items.map(({ metadata }) => metadata.name);
  await report.test('no acknowledged write is lost', async () => {
    assert.deepEqual(
      writer.created.filter((name) => !stored.includes(name)),
      [],
    );
  });
  await report.test('a watch from before the move has every event once', async () => {
    await eventually('the events', () => seen.length >= stored.length || watchEnd !== undefined);
    assert.equal(watchEnd, undefined);
    assert.deepEqual(seen.toSorted(), stored.toSorted());
  });
  await report.test(
    'no watch cache lists again, also once the former primary is gone',
    async () => {
      await east.binnacle('stop');
      await server.untilServed('/readyz');
      await sleep(10_000);
      assert.notEqual(before.length, 0);
      assert.deepEqual(await cacheInitializations(server), before);
    },
  );
});
const code = report.finish();
if (code === 0) removeScratchDirectories();
process.exit(code);

async function cacheInitializations(server: ApiServer): Promise<string[]> {
  const metrics = await server.untilServed('/metrics');
  return metrics.match(/^apiserver_watch_cache_initializations_total\{.*/gm) ?? [];
}

function startWriter(server: ApiServer) {
  let isStopped = false;
  const writer = {
    created: new Array<string>(),
    failed: 0,
    longestPauseMs: 0,
    stop: () => ((isStopped = true), ended),
  };
  const ended = (async () => {
    for (let count = 0, lastMs = Date.now(); !isStopped; count++, await sleep(100)) {
      const name = `written-${count}`;
      try {
        await server.send({ method: 'POST', path: CONFIG_MAPS, body: { metadata: { name } } });
        writer.created.push(name);
        writer.longestPauseMs = Math.max(writer.longestPauseMs, Date.now() - lastMs);
        lastMs = Date.now();
      } catch {
        writer.failed++;
      }
    }
  })();
  return writer;
}
